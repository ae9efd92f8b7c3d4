/**
 * Mounts volumes as file systems. A {@link io.moorage.mount.MountHolder} mounts /dev/fuse and keeps the descriptors; a {@link
 * io.moorage.mount.MountDaemon} in another process serves them. Either can be replaced under open files, because the other hands the
 * descriptors to its successor. Start reading at these two. The module speaks to API servers only, never to storage nodes.
 */
package io.moorage.mount;
