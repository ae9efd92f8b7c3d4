/**
 * The contract of the REST API: a record for each request and answer. API servers write them, and clients read them through
 * {@code Wire}. A test holds {@code openapi.yaml} against them. This package knows nothing of HTTP.
 */
@NullMarked
package io.moorage.sdk.model;

import org.jspecify.annotations.NullMarked;
