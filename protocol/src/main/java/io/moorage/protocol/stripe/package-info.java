/**
 * The erasure code of striped groups, for the storage nodes that make shards and the clients that read them. Start with {@link
 * io.moorage.protocol.stripe.ErasureCode}, which has the format. This package knows nothing of Raft or of disks.
 */
package io.moorage.protocol.stripe;
