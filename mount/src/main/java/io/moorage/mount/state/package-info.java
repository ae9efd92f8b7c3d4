/**
 * The small files from which a daemon continues the work of one that was killed. They outlive a process, not a machine, and so are never
 * synced: a mount ends with its kernel. A new release must read the files of the one before. Start at {@link
 * io.moorage.mount.state.SlotFile}.
 */
package io.moorage.mount.state;
