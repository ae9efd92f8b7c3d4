/**
 * The system calls that the JDK lacks: mounting, /dev/fuse, ACLs, and passing descriptors over Unix sockets. Start at {@link
 * io.moorage.mount.linux.KernelMounts}. The package knows nothing of volumes.
 */
package io.moorage.mount.linux;
