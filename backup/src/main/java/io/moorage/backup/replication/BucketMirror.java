package io.moorage.backup.replication;

import com.google.protobuf.TextFormat;
import io.moorage.backup.replication.ReplicationTarget.SharedPrefix;
import io.moorage.client.EntryReader;
import io.moorage.client.RangeInputStream;
import io.moorage.client.replication.RoleChanges;
import io.moorage.protocol.v1.BeginRound;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteRole;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A bucket of any S3 store, in which each entry is the object of the same key. One more object, {@link #MARKER}, has the replication
 * state. A bucket is claimed only while it is empty, and the marker is checked before each batch. S3 offers no way to fence single
 * writes or to roll back, so a bucket cannot be promoted. Errors of the store are thrown as the SDK's unchecked exceptions.
 */
public final class BucketMirror implements ReplicationTarget {
    static final String MARKER = ".moorage-replication";

    private static final int MAX_MARKER_BYTES = 64 << 10;

    private final S3Client s3;
    private final String bucket;

    /** Takes ownership of the client. */
    public BucketMirror(S3Client s3, String bucket) {
        this.s3 = s3;
        this.bucket = bucket;
    }

    @Override
    public ReplicationState greet(ReplicationState sender) throws IOException {
        // Ignores epoch and role: a user with write access to the bucket could forge them to fence the volume.
        return readMarker().toBuilder()
                .clearEpoch()
                .setRole(SiteRole.SITE_ROLE_STANDBY)
                .build();
    }

    private ReplicationState readMarker() throws IOException {
        try (InputStream text = s3.getObject(request -> request.bucket(bucket).key(MARKER))) {
            return TextFormat.parse(
                    new String(text.readNBytes(MAX_MARKER_BYTES), StandardCharsets.UTF_8), ReplicationState.class);
        } catch (NoSuchKeyException e) {
            return ReplicationState.getDefaultInstance();
        }
    }

    private ReplicationState writeMarker(ReplicationState.Builder state) {
        ReplicationState next = state.setRevision(state.getRevision() + 1).build();
        byte[] text = TextFormat.printer().printToString(next).getBytes(StandardCharsets.UTF_8);
        s3.putObject(
                request -> request.bucket(bucket).key(MARKER).contentMD5(Md5Utils.md5AsBase64(text)),
                RequestBody.fromBytes(text));
        return next;
    }

    @Override
    public ReplicationState begin(BeginRound begin, Predicate<String> isWanted) throws IOException {
        ReplicationState marker = readMarker();
        checkSender(marker, begin);
        ReplicationState.Builder next = marker.toBuilder()
                .setRole(SiteRole.SITE_ROLE_STANDBY)
                .setLineage(begin.getSender().getLineage())
                .setEpoch(begin.getSender().getEpoch())
                .clearCopyId()
                .setFence(RoleChanges.newId());
        ReplicationRound round = begin.getRound();
        if (RoleChanges.isSameRound(marker.getIncoming(), round)) {
            return writeMarker(next);
        }
        // After an abandoned round, the bucket equals no checkpoint.
        if (marker.getLineage() != 0 && (round.getBaseId() == 0 || marker.hasIncoming())) {
            next.clearIncoming().getBaseBuilder().clearId();
            writeMarker(next);
            deleteOthers(isWanted);
            round = ReplicationRound.newBuilder()
                    .setCheckpoint(round.getCheckpoint().toBuilder().clearSkippedEntries())
                    .build();
        }
        return writeMarker(next.setIncoming(round));
    }

    private void checkSender(ReplicationState marker, BeginRound begin) throws IOException {
        if (marker.getRevision() != begin.getExpectedRevision()
                || marker.getEpoch() > begin.getSender().getEpoch()) {
            throw anotherSender();
        }
        if (marker.getLineage() != begin.getSender().getLineage()
                && !s3.listObjectsV2(request -> request.bucket(bucket).maxKeys(1))
                        .contents()
                        .isEmpty()) {
            throw new IOException(
                    "bucket " + bucket
                            + " holds data that did not come from this volume, and stays untouched; name an empty one in spec.replicateTo.volume");
        }
    }

    private IOException anotherSender() {
        return new IOException(
                "another sender has changed " + MARKER + " in bucket " + bucket + "; give each volume its own bucket");
    }

    private void deleteOthers(Predicate<String> isWanted) {
        for (S3Object object : s3.listObjectsV2Paginator(
                        request -> request.bucket(bucket).encodingType(EncodingType.URL))
                .contents()) {
            if (MirroredObjects.isPortable(object.key()) && !isWanted.test(object.key())) {
                s3.deleteObject(request -> request.bucket(bucket).key(object.key()));
            }
        }
        s3.listMultipartUploadsPaginator(request -> request.bucket(bucket))
                .uploads()
                .forEach(this::abort);
    }

    @Override
    public boolean canStore(Entry entry) {
        return MirroredObjects.canStore(entry);
    }

    @Override
    public void put(ReplicationState session, EntryReader reader, SharedPrefix shared) throws IOException {
        Entry entry = reader.entry();
        long size = entry.getSize();
        if (size > ReplicationTarget.partBytes(size)) {
            putInParts(reader);
            return;
        }
        String md5 = Md5Utils.md5AsBase64(new RangeInputStream(reader, 0, size));
        s3.putObject(
                request -> request.bucket(bucket)
                        .key(entry.getKey())
                        .contentMD5(md5)
                        .overrideConfiguration(headers(entry)),
                body(reader, 0, size));
    }

    /** Continues an interrupted upload. A part is reused only if its ETag is the MD5 of the wanted bytes. */
    private void putInParts(EntryReader reader) throws IOException {
        String key = reader.entry().getKey();
        long size = reader.entry().getSize();
        String upload = openUpload(reader.entry());
        Map<Integer, String> present = new HashMap<>();
        s3.listPartsPaginator(request -> request.bucket(bucket).key(key).uploadId(upload))
                .parts()
                .forEach(part -> present.put(part.partNumber(), part.eTag()));
        List<CompletedPart> parts = new ArrayList<>();
        long partBytes = ReplicationTarget.partBytes(size);
        for (long offset = 0; offset < size; offset += partBytes) {
            int number = parts.size() + 1;
            long length = Math.min(partBytes, size - offset);
            byte[] md5 = Md5Utils.computeMD5Hash(new RangeInputStream(reader, offset, length));
            String etag = present.getOrDefault(number, "");
            if (!etag.contains(HexFormat.of().formatHex(md5))) {
                etag = s3.uploadPart(
                                request -> request.bucket(bucket)
                                        .key(key)
                                        .uploadId(upload)
                                        .partNumber(number)
                                        .contentMD5(Base64.getEncoder().encodeToString(md5)),
                                body(reader, offset, length))
                        .eTag();
            }
            parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
        }
        s3.completeMultipartUpload(
                request -> request.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
        // A repeated request may have opened a second upload, whose metadata must not reach a later version.
        uploadsOf(key).forEach(this::abort);
    }

    private String openUpload(Entry entry) {
        return uploadsOf(entry.getKey())
                .findFirst()
                .map(MultipartUpload::uploadId)
                .orElseGet(() -> s3.createMultipartUpload(request ->
                                request.bucket(bucket).key(entry.getKey()).overrideConfiguration(headers(entry)))
                        .uploadId());
    }

    private Stream<MultipartUpload> uploadsOf(String key) {
        return s3.listMultipartUploads(request -> request.bucket(bucket).prefix(key)).uploads().stream()
                .filter(upload -> upload.key().equals(key));
    }

    private void abort(MultipartUpload upload) {
        s3.abortMultipartUpload(
                request -> request.bucket(bucket).key(upload.key()).uploadId(upload.uploadId()));
    }

    private static AwsRequestOverrideConfiguration headers(Entry entry) {
        AwsRequestOverrideConfiguration.Builder request = AwsRequestOverrideConfiguration.builder();
        MirroredObjects.headers(entry).forEach(request::putHeader);
        return request.build();
    }

    private static RequestBody body(EntryReader reader, long offset, long length) {
        return RequestBody.fromContentProvider(
                () -> new RangeInputStream(reader, offset, length), length, "application/octet-stream");
    }

    @Override
    public void delete(ReplicationState session, String key) {
        try {
            s3.deleteObject(request -> request.bucket(bucket).key(key));
        } catch (NoSuchKeyException e) {
            // Google answers 404 if an earlier attempt has deleted the object.
        }
    }

    @Override
    public void advance(ReplicationState session, ReplicationRound round) throws IOException {
        writeMarker(ownMarker(session).setIncoming(round));
    }

    @Override
    public void commit(ReplicationState session, ReplicationRound round) throws IOException {
        writeMarker(ownMarker(session).setBase(round.getCheckpoint()).clearIncoming());
    }

    private ReplicationState.Builder ownMarker(ReplicationState session) throws IOException {
        ReplicationState marker = readMarker();
        if (marker.getFence() != session.getFence()) {
            throw anotherSender();
        }
        return marker.toBuilder();
    }

    @Override
    public void close() {
        s3.close();
    }
}
