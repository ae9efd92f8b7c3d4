/**
 * Turns plain bytes into the stored bytes of an extent and back, and cuts content into chunks for deduplication. Start with
 * {@link io.moorage.client.form.ExtentEncoder}. This package must not know groups, nodes or the network.
 *
 * <p>An extent is cut into frames of 64 KiB, each compressed and then encrypted by itself. So a range costs at most two frames more than
 * its own bytes. Numbers have 4 bytes and are big-endian.
 *
 * <pre>
 * encrypted:   frame 0 | frame 1 | …
 * compressed:  length | frame 0 | length | frame 1 | … | end of frame 0 | end of frame 1 | …
 * frame:       an LZ4 block or a zstd frame, or the plain bytes if that is not shorter; then the GCM tag, if encrypted
 * </pre>
 *
 * <p>The lengths let a reader of the whole extent decode it as it arrives. A reader of a range first reads the table of ends.
 */
package io.moorage.client.form;
