/**
 * Answers the calls of mounts: names, writes to ranges, locks, reads, and the logs of exclusive mounts. Start with
 * {@link io.moorage.node.store.mounts.MountOperations} for changes, and with {@code MountReads} for reads. This package must not know
 * how volumes are created, deleted or migrated.
 */
package io.moorage.node.store.mounts;
