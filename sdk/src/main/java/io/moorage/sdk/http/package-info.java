/**
 * Carries requests to API servers. {@link io.moorage.sdk.http.ApiClient} retries them and reads errors; below it,
 * {@code ConnectionPool} also serves mounts. This package knows no operation of the API.
 */
@NullMarked
package io.moorage.sdk.http;

import org.jspecify.annotations.NullMarked;
