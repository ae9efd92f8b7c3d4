package io.moorage.it.copies;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.moorage.backup.replication.BucketMirror;
import io.moorage.backup.replication.BucketReader;
import io.moorage.backup.replication.ReplicationSender;
import io.moorage.client.PutOptions;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.PosixMetadata;
import io.moorage.protocol.v1.BucketScan;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A replica bucket in another cluster. It is mountable if the source is, so it shows what a recovery with an S3 tool gives. */
final class BucketCopy implements CopyKind {
    private static final String FOREIGN = "foreign";
    private static final String UNSTORABLE = "text/x-unstorable";

    private final CopyScene scene;
    private final String name = CopyScene.newName();
    private final VolumeStore bucket = S3Fixture.volume(name);
    private final BucketMirror mirror;
    private final BucketReader reader;

    /** The number of further files, with which a comparison needs several pages. */
    private final int crowd;

    private Instant now = Instant.now();

    BucketCopy(CopyScene scene, long seed) throws IOException {
        this.scene = scene;
        TestControlPlane.changeSettings(S3Fixture.client(), name, spec -> spec.setMountable(scene.isMountable));
        Map<Credential, String> key = Map.of(
                Credential.ACCESS_KEY_ID,
                S3Fixture.alice().id(),
                Credential.SECRET_ACCESS_KEY,
                S3Fixture.alice().secret());
        TargetLocation location = new TargetLocation(
                "s3://" + name, Optional.of(S3Fixture.endpoint().toString()), Optional.empty(), key);
        this.mirror = new BucketMirror(location.openS3(), name);
        this.reader = new BucketReader(location.openS3(), name, Pace.UNLIMITED);
        scene.source.replication().update(own -> RoleChanges.declarePrimary(own, "", 0));
        this.crowd = seed % 101 == 100 ? 990 + scene.random.nextInt(200) : 0;
        for (int number = 0; number < crowd; number++) {
            scene.put(scene.source, "crowd" + number, 1);
        }
    }

    @Override
    public void disturb() throws IOException {
        for (int number = 0; number < crowd; number += 1 + scene.random.nextInt(10)) {
            if (bucket.stat("crowd" + number, CopyScene.CALL).isPresent()) {
                bucket.delete("crowd" + number, CopyScene.ALWAYS, CopyScene.CALL);
            }
        }
        String key = scene.anyKey();
        Optional<Entry> object = bucket.stat(key, CopyScene.CALL);
        switch (scene.random.nextInt(object.isPresent() ? 9 : 3)) {
            case 0 ->
                scene.source
                        .replication()
                        .update(own -> own.toBuilder().clearBase().build());
            case 1 -> scene.damage();
            case 2 -> putUnstorable(key);
            case 3 -> scene.put(bucket, FOREIGN, 1);
            case 4, 5 -> bucket.delete(key, CopyScene.ALWAYS, CopyScene.CALL);
            default -> overwriteBytes(object.orElseThrow());
        }
    }

    private void putUnstorable(String key) throws IOException {
        MetadataItem tooLong = MetadataItem.newBuilder()
                .setName("long")
                .setValue("x".repeat(2040))
                .build();
        scene.source.put(
                new PutOptions(key, UNSTORABLE, List.of(tooLong), CopyScene.ALWAYS, List::of),
                InputStream.nullInputStream(),
                0,
                CopyScene.CALL);
    }

    private void overwriteBytes(Entry object) throws IOException {
        PutOptions same = new PutOptions(
                object.getKey(), object.getContentType(), object.getMetadataList(), CopyScene.ALWAYS, List::of);
        int size = (int) Math.max(1, object.getSize());
        bucket.put(same, new ByteArrayInputStream(new byte[size]), size, CopyScene.CALL);
    }

    @Override
    public void heal() throws IOException {
        scene.isDamaged = false;
        Map<String, Entry> entries = CopyScene.read(scene.source);
        for (Entry entry : entries.values()) {
            if (entry.getContentType().equals(UNSTORABLE)) {
                scene.put(scene.source, entry.getKey(), 1);
            }
        }
        if (lastComparison().getForeign() > 0) {
            read().keySet().stream()
                    .filter(key -> !entries.containsKey(key) && !key.endsWith("/"))
                    .forEach(key -> bucket.delete(key, CopyScene.ALWAYS, CopyScene.CALL));
        }
    }

    /** Runs a round, and the comparison of the next day. */
    @Override
    public boolean update() throws Exception {
        Set<String> copied =
                Sets.intersection(read().keySet(), CopyScene.read(scene.source).keySet());
        ReplicationSender sender = new ReplicationSender(scene.client, scene.source.volume());
        boolean isSent = scene.send(sender, mirror);
        now = now.plus(Duration.ofDays(1));
        while (sender.comparison().isDue(now)) {
            sender.comparison().step(reader, () -> now);
            isSent = scene.send(sender, mirror);
        }
        assertThat(Sets.difference(copied, read().keySet()))
                .as("files that have lost their copies")
                .isEmpty();
        return isSent && lastComparison().getForeign() == 0;
    }

    private BucketScan lastComparison() {
        return scene.source.replication().read().getReplication().getBucket().getLast();
    }

    @Override
    public Map<String, Entry> read() throws IOException {
        return Maps.filterKeys(CopyScene.read(bucket), key -> !key.equals(".moorage-replication"));
    }

    /** Also leaves out what an S3 server adds to an object: checksums, an owner, the id of an upload, and a default content type. */
    @Override
    public Entry.Builder withoutExceptions(Entry.Builder entry) {
        Entry all = entry.build();
        return entry.clearCreatedAtMs()
                .clearModifiedAtMs()
                .clearLock()
                .clearVersioned()
                .clearVersionId()
                .setPosix(PosixFields.newBuilder().setMode(FileModes.type(all.getPosix())))
                .setContentType(all.getContentType().replace("application/octet-stream", ""))
                .clearDigests()
                .addDigests(Iterables.getLast(all.getDigestsList()))
                .clearMetadata()
                .addAllMetadata(Iterables.filter(
                        all.getMetadataList(), item -> !item.getName().equals(PosixMetadata.SYMLINK)))
                .clearAttributes()
                .addAllAttributes(Iterables.filter(
                        all.getAttributesList(), item -> !item.getName().matches("digest.*|s3.(owner|acl|upload)")));
    }

    @Override
    public void close() {
        mirror.close();
        reader.close();
    }
}
