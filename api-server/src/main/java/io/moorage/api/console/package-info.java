/**
 * Where the console plugs into an API server. Start with {@link io.moorage.api.console.ConsoleMount}. This package must not know the module
 * {@code console}, which it finds on the class path at the first request.
 */
package io.moorage.api.console;
