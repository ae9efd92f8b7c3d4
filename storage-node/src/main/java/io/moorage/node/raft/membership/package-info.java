/**
 * Which groups this node is a member of: {@link io.moorage.node.raft.membership.GroupMembership} creates, removes and reconfigures
 * them, {@link io.moorage.node.raft.membership.StoppedReplicas} keeps those that take no part for the time being, and
 * {@link io.moorage.node.raft.membership.MajorityCheck} asks the other members before data is deleted. Who <em>should</em> be a
 * member is planned elsewhere, by the module {@code admin}.
 */
package io.moorage.node.raft.membership;
