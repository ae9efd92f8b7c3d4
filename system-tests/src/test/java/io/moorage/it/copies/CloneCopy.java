package io.moorage.it.copies;

import static org.awaitility.Awaitility.await;

import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.TestControlPlane;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** Clones, whose source changes before they are read. */
final class CloneCopy implements CopyKind {
    private final CopyScene scene;
    private VolumeStore clone;

    CloneCopy(CopyScene scene) {
        this.scene = scene;
    }

    /** Continues with the clone, so that the next one borrows from several volumes. */
    @Override
    public void disturb() {
        if (clone != null) {
            scene.source = clone;
        }
    }

    @Override
    public boolean update() {
        // A source that is itself a clone can be cloned only when the node has copied its records.
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .until(() -> !scene.source.replication().read().hasCopying());
        String name = CopyScene.newName();
        VolumeSpec.Builder spec =
                scene.source.replication().read().getSpec().toBuilder().setName(name);
        scene.client
                .calls()
                .submit(
                        scene.source.volume(),
                        Command.newBuilder()
                                .setStartClone(StartClone.newBuilder().setSpec(spec)),
                        CopyScene.CALL);
        clone = scene.client.store(TestControlPlane.reference(
                TestControlPlane.findVolume(scene.client, name).orElseThrow()));
        return true;
    }

    @Override
    public Map<String, Entry> read() throws IOException {
        scene.change(scene.source);
        return CopyScene.read(clone);
    }

    @Override
    public Entry.Builder withoutExceptions(Entry.Builder entry) {
        return entry.clearLock();
    }
}
