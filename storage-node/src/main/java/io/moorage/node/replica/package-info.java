/**
 * One group's data on this node. Start with {@link io.moorage.node.replica.Replica}: it joins the group's state (package
 * {@code store}) and its extents (package {@code extent}), applies committed commands and serves reads.
 *
 * <ul>
 *   <li>{@link io.moorage.node.replica.ReplicaLifecycle}: the states of a replica and their transitions
 *   <li>{@link io.moorage.node.replica.ApplyWaiters}: callers that wait for a version or a change
 *   <li>{@link io.moorage.node.replica.ExtentReconciler}: fetches missing extents and frees unreferenced ones
 *   <li>{@link io.moorage.node.replica.PeerDownloads} and {@link io.moorage.node.replica.Checkpoints}: the two ends of a state
 *       transfer
 * </ul>
 *
 * This package does not know Raft: {@code raft} calls it with log entries in order.
 */
package io.moorage.node.replica;
