package io.moorage.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.common.collect.Range;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.moorage.protocol.PosixMetadata;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import java.math.BigInteger;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A file or directory in a tree of a repository.
 *
 * @param name as {@link KeyNames} writes it
 * @param mode kind and permissions, as Go's os.FileMode
 * @param mtime the time that {@code moorage put} stored; otherwise equal to {@code ctime}
 * @param ctime when the entry was written
 * @param uid unsigned 32 bits in restic, as is {@code gid}
 * @param inode unsigned 64 bits, or null, in nodes of restic. In ours the version of the entry: tells whether the file has changed
 *     since an earlier backup of the same volume
 * @param attributes extended attributes; one has what is no property of a file
 * @param content blobs of a file, in order
 * @param subtree blob of a directory
 * @param hasBlobDigest true if the entry's last digest is omitted, because it is the SHA-256 that names its only blob; else null. Hashes
 *     do not compress, and every change of a file stores the nodes of all its neighbours again
 * @param exactName the part of the key; null if {@link KeyNames#decode} derives it from the name
 */
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
record TreeNode(
        String name,
        String type,
        long mode,
        String mtime,
        String atime,
        String ctime,
        long uid,
        long gid,
        BigInteger inode,
        long size,
        @JsonProperty("extended_attributes") List<Attribute> attributes,
        List<String> content,
        String subtree,
        @JsonProperty("moorage_blob_digest") Boolean hasBlobDigest,
        @JsonProperty("moorage_name") String exactName) {
    private static final String FILE = "file";
    private static final String DIRECTORY = "dir";
    private static final int DEFAULT_FILE_MODE = 0644;
    private static final int DEFAULT_DIRECTORY_MODE = 0755;
    private static final long GO_DIRECTORY = 1L << 31;
    private static final long GO_SETUID = 1L << 23;
    private static final long GO_SETGID = 1L << 22;
    private static final long GO_STICKY = 1L << 20;
    /** Restic cannot read a tree with a year that does not have four digits. */
    private static final Range<Instant> TIMES =
            Range.closedOpen(Instant.parse("0000-01-01T00:00:00Z"), Instant.parse("+10000-01-01T00:00:00Z"));

    private static final String ENTRY = "user.moorage.entry";

    record Attribute(String name, byte[] value) {}

    static TreeNode file(String name, Entry entry, List<String> content) {
        Map<String, String> metadata = metadata(entry);
        Instant written = Instant.ofEpochMilli(entry.getModifiedAtMs());
        String time = mtime(metadata, written);
        int last = entry.getDigestsCount() - 1;
        boolean hasBlobDigest =
                last >= 0 && content.size() == 1 && entry.getDigests(last).equals(digestOf(content.get(0)));
        return new TreeNode(
                name,
                FILE,
                PosixMetadata.mode(metadata, false).orElse(DEFAULT_FILE_MODE),
                time,
                time,
                written.toString(),
                0,
                0,
                BigInteger.valueOf(entry.getVersion()),
                entry.getSize(),
                attributes(hasBlobDigest ? entry.toBuilder().removeDigests(last).build() : entry),
                content,
                null,
                hasBlobDigest ? true : null,
                null);
    }

    private static Map<String, String> metadata(Entry entry) {
        Map<String, String> metadata = new HashMap<>();
        entry.getMetadataList().forEach(item -> metadata.put(item.getName(), item.getValue()));
        return metadata;
    }

    private static String mtime(Map<String, String> metadata, Instant written) {
        return PosixMetadata.mtime(metadata)
                .filter(TIMES::contains)
                .orElse(written)
                .toString();
    }

    private static long directoryMode(int unixMode) {
        return GO_DIRECTORY
                | ((unixMode & 04000) == 0 ? 0 : GO_SETUID)
                | ((unixMode & 02000) == 0 ? 0 : GO_SETGID)
                | ((unixMode & 01000) == 0 ? 0 : GO_STICKY)
                | (unixMode & 0777);
    }

    private static Digest digestOf(String blob) {
        return Digest.newBuilder()
                .setAlgorithm("sha-256")
                .setValue(ByteString.fromHex(blob))
                .build();
    }

    /** @param entry of the directory; null if only entries below it exist */
    static TreeNode directory(String name, Entry entry, String subtree) {
        Map<String, String> metadata = entry == null ? Map.of() : metadata(entry);
        Instant written = Instant.ofEpochMilli(entry == null ? 0 : entry.getModifiedAtMs());
        String time = mtime(metadata, written);
        return new TreeNode(
                name,
                DIRECTORY,
                directoryMode(PosixMetadata.mode(metadata, true).orElse(DEFAULT_DIRECTORY_MODE)),
                time,
                time,
                written.toString(),
                0,
                0,
                BigInteger.ZERO,
                0,
                entry == null ? null : attributes(entry),
                null,
                subtree,
                null,
                null);
    }

    private static List<Attribute> attributes(Entry entry) {
        Entry described = Entry.newBuilder()
                .setKind(entry.getKind())
                .setContentType(entry.getContentType())
                .addAllMetadata(entry.getMetadataList())
                .addAllDigests(entry.getDigestsList())
                .addAllAttributes(entry.getAttributesList())
                .setLock(entry.getLock())
                .build();
        return List.of(new Attribute(ENTRY, described.toByteArray()));
    }

    @JsonIgnore
    boolean isDirectory() {
        return type.equals(DIRECTORY);
    }

    /** Whether this holds a portion of a long directory, and is no part of a key. */
    @JsonIgnore
    boolean isPortion() {
        return exactName == null && name.startsWith(KeyNames.PORTION);
    }

    /** Returns the part of a key that the node stands for. */
    String keyPart() {
        return exactName == null ? KeyNames.decode(name) : exactName;
    }

    /** Metadata of the entry; the default instance if the node is not one, such as a directory of which only entries below it exist. */
    @JsonIgnore
    Entry entry() {
        if (attributes != null) {
            for (Attribute attribute : attributes) {
                if (attribute.name().equals(ENTRY)) {
                    try {
                        Entry entry = Entry.parseFrom(attribute.value());
                        return Boolean.TRUE.equals(hasBlobDigest)
                                ? entry.toBuilder()
                                        .addDigests(digestOf(content.get(0)))
                                        .build()
                                : entry;
                    } catch (InvalidProtocolBufferException e) {
                        throw new IllegalArgumentException("the metadata of '" + name + "' cannot be read", e);
                    }
                }
            }
        }
        return Entry.getDefaultInstance();
    }

    /** Whether this is the same state of a file. The time tells apart equal versions of a group that was recovered or created anew. */
    boolean hasVersionOf(Entry entry) {
        return BigInteger.valueOf(entry.getVersion()).equals(inode)
                && size == entry.getSize()
                && Instant.parse(ctime).toEpochMilli() == entry.getModifiedAtMs();
    }

    TreeNode withName(String other, String part) {
        return new TreeNode(
                other,
                type,
                mode,
                mtime,
                atime,
                ctime,
                uid,
                gid,
                inode,
                size,
                attributes,
                content,
                subtree,
                hasBlobDigest,
                part);
    }
}
