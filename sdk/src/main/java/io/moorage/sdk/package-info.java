/**
 * The client of Moorage for applications. Start with {@link io.moorage.sdk.MoorageApi}. All calls block, and fail with
 * {@link io.moorage.sdk.http.ApiException}. This package must not know any other module of Moorage.
 */
@NullMarked
package io.moorage.sdk;

import org.jspecify.annotations.NullMarked;
