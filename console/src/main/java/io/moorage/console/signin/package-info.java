/**
 * Signs users in by access key, one-time link or OpenID Connect. Start with {@link io.moorage.console.signin.Logins}. No server stores a login.
 */
package io.moorage.console.signin;
