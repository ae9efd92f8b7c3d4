/**
 * The leases of keys, the sessions of mounts, and the directories that exclusive mounts hold. Start with
 * {@link io.moorage.node.store.leases.Leases}. This package must not know file ids or the calls of mounts.
 */
package io.moorage.node.store.leases;
