/**
 * Mutual TLS between Moorage's own processes. Each process has a {@link io.moorage.protocol.tls.TlsIdentity}, which it
 * rereads from files without a restart. A certificate names the role of its owner
 * ({@link io.moorage.protocol.tls.PeerRole}); servers authorize calls by that role.
 */
package io.moorage.protocol.tls;
