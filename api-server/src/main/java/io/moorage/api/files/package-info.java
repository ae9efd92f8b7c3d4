/**
 * Files over REST, at /storage/volumes/{volume}/files/{key}. Start with {@link io.moorage.api.files.FileWrites} and {@link
 * io.moorage.api.files.FileReads}.
 *
 * <p>An upload streams through this server: Jetty's input, digests (if the client announced some), and the client library, which
 * keeps up to 64 KiB in the log entry, or sends larger bodies to the data groups in chunks of bounded memory. The volume's home group
 * commits the new version only after the last byte, once length and digests fit. A failed upload leaves nothing, and readers see the
 * old version until the commit.
 *
 * <p>A download opens a reader, which pins one version: a concurrent overwrite or deletion does not affect it. The status and the
 * headers are decided from the entry's record before the first byte. If reading fails later, {@link
 * io.moorage.api.http.RequestPipeline} closes the connection, because the status is gone already.
 *
 * <p>The package knows volumes by {@link io.moorage.client.volume.VolumeStore} only, not where their bytes are.
 */
package io.moorage.api.files;
