/**
 * HTTP requests to servers outside of the cluster: webhook receivers, token issuers and object stores. Start at {@link
 * io.moorage.protocol.http.BoundedClient}. This package knows neither the peers' protocols nor their libraries.
 */
package io.moorage.protocol.http;
