/**
 * Keeps the bulk bytes of one replica in append-only files, with a checksum for every block.
 *
 * <p>An <em>extent</em> is a run of 1 byte to 129 MiB that never changes, under a 128-bit id that its writer drew at random. Start
 * with {@link io.moorage.node.extent.ExtentStore}. This package must not know what extents are for: the state of the group
 * ({@code io.moorage.node.store}) holds the references, and {@code io.moorage.node.replica} decides what to fetch and to free.
 *
 * <h2>Files</h2>
 *
 * <p>The extents of a volume are in {@code volumes/<volume id in hex>/<number>.ext}. A file takes new extents until it has 256
 * MiB or the node restarts; then it is sealed. Each extent begins at a multiple of 4096 bytes. Numbers are big-endian.
 *
 * <table>
 * <caption>An extent in a file</caption>
 * <tr><th>part</th><th>bytes</th><th>content</th></tr>
 * <tr><td>header</td><td>4096</td><td>magic "MEX1", capacity (4 bytes), volume, extent id (16 bytes), creation time in ms, zeros,
 *     CRC32C of the 60 bytes before it; then zeros</td></tr>
 * <tr><td>data</td><td>capacity</td><td>the bytes; the rest of the capacity is a hole</td></tr>
 * <tr><td>table</td><td>4 for each 64 KiB of the capacity</td><td>CRC32C of each 64 KiB block of the data</td></tr>
 * <tr><td>footer</td><td>20</td><td>magic "MEXF", length of the data (4 bytes), CRC32C of the data, CRC32C of the table, CRC32C of
 *     the 16 bytes before it</td></tr>
 * </table>
 *
 * <h2>Index and recovery</h2>
 *
 * <p>{@code index} is a RocksDB database without a write-ahead log. Numbers have 8 bytes unless the table says otherwise.
 *
 * <table>
 * <caption>Records of the index</caption>
 * <tr><th>key</th><th>value</th></tr>
 * <tr><td>'E', volume, extent id</td><td>file, offset, capacity (4 bytes), length (4 bytes), CRC32C, creation time</td></tr>
 * <tr><td>'U', volume, file</td><td>live bytes, bytes of garbage</td></tr>
 * <tr><td>'G', volume, file, offset</td><td>bytes of garbage that wait for a hole</td></tr>
 * <tr><td>'S', volume, file</td><td>length of a sealed file, and a zero byte that releases without 'U' records do not write</td></tr>
 * <tr><td>'N'</td><td>the highest number of a file</td></tr>
 * <tr><td>'C', number of a batch</td><td>empty, see {@code IndexDatabase}</td></tr>
 * <tr><td>'X', any key</td><td>see {@code IndexNotes}</td></tr>
 * </table>
 *
 * <p>A file gets its seal when its last writer ends. A crash loses the latest changes of the index. At the next start,
 * {@code ExtentRecovery} therefore reads the files that are not sealed, from header to header, and repairs the index. A missing or
 * damaged index is rebuilt in the same way.
 *
 * <p>This works because headers are written in the order of the file, through the page cache, while data and footers are written
 * with direct I/O. The sync of any extent makes all headers before it durable, so recovery can step over extents that were never
 * finished. An extent exists once its footer is durable.
 *
 * <h2>Freeing and compaction</h2>
 *
 * <p>An extent is freed when the state has had no reference to it for a while: {@code extents.reader-grace} (10 min) after its
 * last reference was removed, because readers may still use it, or {@code extents.orphan-grace} (24 h) after its creation if it
 * never had one, because its upload may still be running. Freeing only lists it as garbage in the index. {@code ExtentCompaction} then
 * deletes files without live extents, and punches a hole into the others for each freed extent, which leaves its header.
 * If the file system cannot punch holes, it copies the live extents out of files that are mostly garbage.
 *
 * <h2>Threads and locks</h2>
 *
 * <p>Many threads write extents to the same file at a time, at offsets that were reserved for them. One sync serves all writers
 * that wait for it. Locks are taken in this order: the map of active files in {@code ExtentStore}, then an {@code ExtentFile},
 * then {@code ExtentIndex}, then {@code SpaceUsage} or {@code OpenFiles}. No lock is held while a file is written to or synced, except
 * for its headers.
 */
package io.moorage.node.extent;
