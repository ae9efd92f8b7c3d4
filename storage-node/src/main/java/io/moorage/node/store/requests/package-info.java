/**
 * Makes a retried request take effect once, by keeping the result of its first attempt. Start with
 * {@link io.moorage.node.store.requests.Sessions}. This package must not know what a command does.
 */
package io.moorage.node.store.requests;
