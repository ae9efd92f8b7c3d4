package io.moorage.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import java.time.Instant;
import java.util.List;

/**
 * A file or directory in a tree of a repository.
 *
 * @param name as {@link KeyNames} writes it
 * @param mode kind and permissions, as Go's os.FileMode
 * @param inode version of the entry: tells whether the file has changed since an earlier backup of the same volume
 * @param attributes extended attributes; one has what is no property of a file
 * @param content blobs of a file, in order
 * @param subtree blob of a directory
 * @param hasBlobDigest true if the entry's last digest is omitted, because it is the SHA-256 that names its only blob; else null. Hashes
 *     do not compress, and every change of a file stores the nodes of all its neighbours again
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
        int uid,
        int gid,
        long inode,
        long size,
        @JsonProperty("extended_attributes") List<Attribute> attributes,
        List<String> content,
        String subtree,
        @JsonProperty("moorage_blob_digest") Boolean hasBlobDigest) {
    private static final String FILE = "file";
    private static final String DIRECTORY = "dir";
    private static final long FILE_MODE = 0644;
    private static final long DIRECTORY_MODE = 1L << 31 | 0755;
    private static final String ENTRY = "user.moorage.entry";

    record Attribute(String name, byte[] value) {}

    static TreeNode file(String name, Entry entry, List<String> content) {
        String time = Instant.ofEpochMilli(entry.getModifiedAtMs()).toString();
        int last = entry.getDigestsCount() - 1;
        boolean hasBlobDigest =
                last >= 0 && content.size() == 1 && entry.getDigests(last).equals(digestOf(content.get(0)));
        return new TreeNode(
                name,
                FILE,
                FILE_MODE,
                time,
                time,
                time,
                0,
                0,
                entry.getVersion(),
                entry.getSize(),
                attributes(hasBlobDigest ? entry.toBuilder().removeDigests(last).build() : entry),
                content,
                null,
                hasBlobDigest ? true : null);
    }

    private static Digest digestOf(String blob) {
        return Digest.newBuilder()
                .setAlgorithm("sha-256")
                .setValue(ByteString.fromHex(blob))
                .build();
    }

    /** @param entry of the directory; null if only entries below it exist */
    static TreeNode directory(String name, Entry entry, String subtree) {
        String time = Instant.ofEpochMilli(entry == null ? 0 : entry.getModifiedAtMs())
                .toString();
        return new TreeNode(
                name,
                DIRECTORY,
                DIRECTORY_MODE,
                time,
                time,
                time,
                0,
                0,
                0,
                0,
                entry == null ? null : attributes(entry),
                null,
                subtree,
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
        return inode == entry.getVersion()
                && size == entry.getSize()
                && Instant.parse(mtime).toEpochMilli() == entry.getModifiedAtMs();
    }

    TreeNode withName(String other) {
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
                hasBlobDigest);
    }
}
