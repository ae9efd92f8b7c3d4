/**
 * Carries requests to API servers. Applications must not use this package or those below it, because any release may change them.
 * Start with {@link io.moorage.sdk.internal.RetryingClient}. Below it, {@code ConnectionPool} also serves mounts.
 */
@NullMarked
package io.moorage.sdk.internal;

import org.jspecify.annotations.NullMarked;
