/**
 * Reads and writes the JSON, the headers and the streams of the REST API, for clients and servers. Applications must not use this
 * package. It opens no connection, and knows only {@code io.moorage.sdk.model}.
 */
@NullMarked
package io.moorage.sdk.internal.wire;

import org.jspecify.annotations.NullMarked;
