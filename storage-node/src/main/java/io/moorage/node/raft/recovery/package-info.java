/**
 * Recovery of a group that has permanently lost its majority ({@code docs/development/design/recovery.md}). The replica of one surviving
 * member becomes a new group, with a new id and that member alone: {@link io.moorage.node.raft.recovery.QuorumLossRecovery}. The old group
 * is then <em>superseded</em> by its <em>successor</em>. Members that return with a replica of the old group must not revive it:
 * {@link io.moorage.node.raft.recovery.SupersessionCheck} asks for successors and moves such replicas away.
 */
package io.moorage.node.raft.recovery;
