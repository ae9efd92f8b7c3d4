/**
 * The file system of a mount that holds its directory alone (docs/development/design/mounts.md). Start at
 * {@link io.moorage.mount.exclusive.ExclusiveFiles}. It does not know FUSE.
 *
 * <p>A change is checked against the {@code TreeCache}, appended to the {@code ChangeLog}, and applied to the cache. The {@code LogSender}
 * commits the log in batches. So the cluster has a prefix of the changes, and the cache has everything that the rest has touched.
 *
 * <p>One lock guards all of it: the monitor of the {@code LogSender}. No thread holds it during a call to the cluster.
 */
package io.moorage.mount.exclusive;
