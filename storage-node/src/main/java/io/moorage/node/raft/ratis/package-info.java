/**
 * Apache Ratis 3.3 as this node runs it: its settings, an in-process client, and workarounds for its defects. It knows
 * no replicas.
 *
 * <p>Some workarounds are in other packages. {@code docs/development/upstream/ratis.md} lists all of them, and says
 * when each can be removed. When you update Ratis, go through that list and through
 * {@link io.moorage.node.raft.ratis.RatisSettings}.
 */
package io.moorage.node.raft.ratis;
