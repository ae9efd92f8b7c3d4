/**
 * The kernel's FUSE protocol, as include/uapi/linux/fuse.h defines it: reading requests, decoding them, and continuing after a restart.
 * Start at {@link io.moorage.mount.fuse.ServedMount}. What the calls do is in {@code io.moorage.mount.files}.
 */
package io.moorage.mount.fuse;
