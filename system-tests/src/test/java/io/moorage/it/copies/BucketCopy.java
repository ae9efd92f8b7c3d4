package io.moorage.it.copies;

import io.moorage.backup.replication.BucketMirror;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.FileModes;
import java.io.IOException;
import com.google.common.collect.Iterables;
import java.util.Map;
import com.google.common.collect.Maps;
import java.util.Optional;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.PosixMetadata;
import io.moorage.backup.replication.ReplicationSender;
import io.moorage.client.replication.RoleChanges;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.ReplicationSender.SendResult;
import io.moorage.objectstore.TargetLocation;
import io.moorage.testkit.TestControlPlane;
import io.moorage.client.VolumeStore;
import io.moorage.it.S3Fixture;

/** A replica bucket in another cluster. It is mountable if the source is, so it shows what a recovery with an S3 tool gives. */
final class BucketCopy implements CopyKind {
    private final CopyScene scene;
    private final String name = CopyScene.newName();
    private final VolumeStore bucket = S3Fixture.volume(name);
    private final BucketMirror mirror;

    BucketCopy(CopyScene scene) throws IOException {
        this.scene = scene;
        TestControlPlane.changeSettings(S3Fixture.client(), name, spec -> spec.setMountable(scene.isMountable));
        Map<Credential, String> key = Map.of(Credential.ACCESS_KEY_ID, S3Fixture.alice().id(), Credential.SECRET_ACCESS_KEY, S3Fixture.alice().secret());
        this.mirror = new BucketMirror(new TargetLocation("s3://" + name, Optional.of(S3Fixture.endpoint().toString()), Optional.empty(), key).openS3(), name);
        scene.source.replication().update(own -> RoleChanges.declarePrimary(own, "", 0));
    }

    @Override
    public void disturb() throws IOException {
        scene.source.replication().update(own -> own.toBuilder().clearBase().build());
    }

    @Override
    public boolean update() throws Exception {
        return new ReplicationSender(scene.client, scene.source.volume()).send(mirror, new SendPolicy(false, 0)) == SendResult.DONE;
    }

    @Override
    public Map<String, Entry> read() throws IOException {
        return Maps.filterKeys(CopyScene.read(bucket), key -> !key.equals(".moorage-replication"));
    }

    /** Also leaves out what an S3 server adds to an object: checksums, an owner, and a default content type. */
    @Override
    public Entry.Builder withoutExceptions(Entry.Builder entry) {
        Entry all = entry.build();
        return entry.clearCreatedAtMs().clearModifiedAtMs().clearLock().clearVersioned()
                .setPosix(PosixFields.newBuilder().setMode(FileModes.type(all.getPosix())))
                .setContentType(all.getContentType().replace("application/octet-stream", ""))
                .clearDigests().addDigests(Iterables.getLast(all.getDigestsList()))
                .clearMetadata().addAllMetadata(Iterables.filter(all.getMetadataList(), item -> !item.getName().equals(PosixMetadata.SYMLINK)))
                .clearAttributes().addAllAttributes(Iterables.filter(all.getAttributesList(), item -> !item.getName().matches("digest.*|s3.(owner|acl)")));
    }

    @Override
    public void close() {
        mirror.close();
    }
}
