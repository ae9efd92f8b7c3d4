/**
 * Requests, responses and errors of the REST API. {@link io.moorage.sdk.http.ApiClient} sends a request for which the other clients have
 * no method. This package knows no operation of the API.
 */
@NullMarked
package io.moorage.sdk.http;

import org.jspecify.annotations.NullMarked;
