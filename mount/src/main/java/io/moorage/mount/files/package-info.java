/**
 * The file system of one mount: names, attributes, reads, writes and locks, by file id. Start at {@link
 * io.moorage.mount.files.VolumeFiles}. The package knows how the kernel caches, but not the format of its messages.
 */
package io.moorage.mount.files;
