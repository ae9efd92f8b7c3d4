/**
 * The bytes of the store's records. Start with {@link io.moorage.node.store.record.Keys}. This package knows no operation of the store.
 *
 * <h2>Records on disk</h2>
 *
 * <p>A group's state is one RocksDB database, in the directory {@code state} of the replica. The column families are those of
 * {@link io.moorage.node.kv.Family}. Keys are the parts below, one after the other; numbers are big-endian, of 8 bytes unless
 * noted, and names are UTF-8. Messages are those of the {@code .proto} files. {@code ~} is the bitwise complement, which sorts the
 * newest version first. A volume's id is the version that created it; {@link io.moorage.node.store.command.Versions} explains
 * versions.
 *
 * <table>
 * <caption>Keys and values by column family</caption>
 * <tr><th>family</th><th>key</th><th>value</th></tr>
 * <tr><td>META</td><td>"applied"</td><td>term, log index, group time in ms, state hash, lease time in ms; the offset
 *     of versions unless it is 0</td></tr>
 * <tr><td></td><td>"format"</td><td>number of the store format (4 bytes), see {@code GroupStore}</td></tr>
 * <tr><td></td><td>"volume/", volume</td><td>{@code Volume}: spec, counters, horizons of the change feed, progress
 *     of {@code CloneOperations}, {@code LargeRestore} and {@code Tombstones}</td></tr>
 * <tr><td></td><td>"versioning/", volume, directory</td><td>{@code VersioningState} of a top-level directory (1 byte), written
 *     by stores of format 2 only; absent: that of the volume</td></tr>
 * <tr><td></td><td>"feed/", volume, version</td><td>inline extents released up to this version that only the change feed still
 *     needs, of each: high half of the id, low half (4 bytes), length (4 bytes)</td></tr>
 * <tr><td></td><td>"time/", volume, ~group time</td><td>{@code HistoryHorizon}: the volume's last change at that time, see
 *     {@code HistoryWindow}</td></tr>
 * <tr><td></td><td>"uptime/", volume, ~lease time</td><td>the same</td></tr>
 * <tr><td></td><td>"chunk/", volume, hash (16 bytes)</td><td>{@code Extent} with that content, see {@code ChunkIndex}</td></tr>
 * <tr><td></td><td>"sweep"</td><td>the HISTORY key at which the next sweep continues; absent: at the first</td></tr>
 * <tr><td></td><td>"closed"</td><td>empty: the group takes nothing new, because it is to be removed</td></tr>
 * <tr><td></td><td>"redundancy"</td><td>{@code Redundancy}: copies, or the code and the slots of a striped group</td></tr>
 * <tr><td></td><td>"predecessor/", group id (16 bytes)</td><td>empty: this group replaced that one, which had lost its
 *     majority</td></tr>
 * <tr><td></td><td>"owner/", owner id</td><td>{@code ExtentOwner}: a volume of another group that owns extents here</td></tr>
 * <tr><td></td><td>"release/", group id (16 bytes), version, ordinal (4 bytes)</td><td>{@code ReleaseExtents}: what that data group
 *     can free, see {@code ExtentOutbox}</td></tr>
 * <tr><td></td><td>"loans/", volume</td><td>the volume was deleted, and has not given back all extents that it borrowed: the REFS
 *     key of the last one that it has, or empty</td></tr>
 * <tr><td></td><td>"journal/", volume, sequence number</td><td>{@code RecordChange} without a value: a record that changed during an
 *     {@code Emigration}</td></tr>
 * <tr><td></td><td>"emigrant/", volume</td><td>{@code Emigrant}: the volume has migrated to another group</td></tr>
 * <tr><td></td><td>"import"</td><td>{@code ImportProgress}: a volume is migrating to this group, see {@code VolumeImport}</td></tr>
 * <tr><td></td><td>"imported"</td><td>empty: a volume has migrated to this group</td></tr>
 * <tr><td>HEAD</td><td>volume, key</td><td>{@code Entry}: the current entry</td></tr>
 * <tr><td></td><td>volume, 0 (1 byte), key</td><td>empty: the unfinished clone has taken the key, see {@code CloneOperations}</td></tr>
 * <tr><td>VERSIONS</td><td>volume, key, 0 (1 byte), ~version</td><td>{@code Entry}: a noncurrent version, or a delete
 *     marker</td></tr>
 * <tr><td></td><td>volume, key, 0 (1 byte), ~0</td><td>which of these versions is the null version; absent: none</td></tr>
 * <tr><td></td><td>volume, key, 0 (1 byte), ~(hash of an id + 2<sup>63</sup>)</td><td>which of these versions keep an id with that hash,
 *     see {@code VersionIndex}</td></tr>
 * <tr><td>HISTORY</td><td>volume, key, 0 (1 byte), ~version</td><td>version that replaced it, {@code Entry}: what the key held
 *     from one version to the other, for a pin or the history window</td></tr>
 * <tr><td></td><td>volume, key, 0 (1 byte), ~0</td><td>version that added the key, see {@code StateComparison}</td></tr>
 * <tr><td></td><td>volume, key, 0 (1 byte), ~(version + 2<sup>62</sup>)</td><td>version that deleted it, {@code Entry}: a noncurrent
 *     version that a client is reading</td></tr>
 * <tr><td>PINS</td><td>volume, name</td><td>{@code Pin}</td></tr>
 * <tr><td>DATA</td><td>volume, extent id (16 bytes)</td><td>the bytes of an inline extent, or an {@code ExtentList}, see
 *     {@code ExtentPages}; for another extent the group time
 *     of its last read, see {@code ReadTimes}. Empty in an unfinished clone: the bytes are still in its source</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "f", file id</td><td>the keys of that file of a mountable volume, see {@code FileIndex}</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "t", tag</td><td>the id of the file with that tag, see {@code HardLinks}</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "c", file id</td><td>empty: the file may need compaction, see {@code RangeWrites}</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "l", file id</td><td>{@code RangeLockList}, see {@code RangeLocks}</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "s", lease, file id</td><td>empty: the session of a mount has locks in the file</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "v", 0</td><td>first place, next place and bytes of the queue of {@code KeptResults}</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "w", place</td><td>lease time of the result's expiry, client id (16 bytes), bytes, idempotency key (16 bytes)</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "x", client id (16 bytes)</td><td>{@code Result}</td></tr>
 * <tr><td></td><td>volume, 0 (16 bytes), "x", idempotency key (16 bytes)</td><td>hash of the content, client id (16 bytes)</td></tr>
 * <tr><td>REFS</td><td>volume, extent id (16 bytes)</td><td>references, stored length, CRC32C (4 bytes each), and where the extent is
 *     if it is in a data group, and its form, see {@code ExtentRecord}. Inline extents have a record only while two or more references share
 *     them</td></tr>
 * <tr><td></td><td>owner id, extent id (16 bytes)</td><td>the same and a time: an extent of another group's volume</td></tr>
 * <tr><td></td><td>volume + 2<sup>62</sup>, extent id (16 bytes)</td><td>references (4 bytes), volume that stores the extent for this
 *     one</td></tr>
 * <tr><td>CHANGES</td><td>volume, version, ordinal (4 bytes)</td><td>{@code Change}</td></tr>
 * <tr><td>LEASES</td><td>volume, lease</td><td>{@code Lease}</td></tr>
 * <tr><td></td><td>volume, lease, 1 (1 byte), key</td><td>empty: the key is attached to the lease</td></tr>
 * <tr><td>SESSIONS</td><td>client id (16 bytes), slot (4 bytes)</td><td>sequence number, sequence acknowledged below, version,
 *     {@code Result}</td></tr>
 * </table>
 */
package io.moorage.node.store.record;
