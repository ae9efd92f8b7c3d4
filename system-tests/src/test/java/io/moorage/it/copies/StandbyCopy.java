package io.moorage.it.copies;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationTarget;
import io.moorage.backup.replication.StandbyTarget;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.protocol.v1.StandbyResponse;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** A standby, behind a link that loses requests and answers. Files are damaged or refused, and the sites fail over and back. */
final class StandbyCopy implements CopyKind {
    private static final String LOST = "lost on the link";

    private final CopyScene scene;
    private final AtomicInteger callsUntilLoss = new AtomicInteger(-1);
    private VolumeStore standby;
    private volatile String refusedKey;

    StandbyCopy(CopyScene scene) {
        this.scene = scene;
        this.standby = scene.newVolume();
        scene.source.replication().update(own -> RoleChanges.declarePrimary(own, "", 0));
        standby.replication().update(RoleChanges::declareStandby);
    }

    @Override
    public void disturb() throws Exception {
        switch (scene.random.nextInt(4)) {
            case 0 -> callsUntilLoss.set(1 + scene.random.nextInt(16));
            case 1 -> scene.damage();
            case 2 -> refusedKey = scene.anyKey();
            default -> failOver();
        }
    }

    /** The former primary has writes that the other site never got, and becomes its standby. */
    private void failOver() throws IOException {
        ReplicationState state = standby.replication().read().getReplication();
        if (!state.hasBase() || state.getHasOwnWrites()) {
            return;
        }
        heal();
        VolumeStore promoted = standby;
        promoted.replication().update(own -> RoleChanges.declarePrimary(own, "", own.getEpoch() + 1));
        promoted.replication().rollBack(promoted.replication().read());
        standby = scene.source;
        standby.replication().update(RoleChanges::declareStandby);
        scene.source = promoted;
    }

    @Override
    public void heal() throws IOException {
        callsUntilLoss.set(-1);
        refusedKey = null;
        scene.isDamaged = false;
    }

    @Override
    public boolean update() throws Exception {
        ReplicationSender sender = new ReplicationSender(scene.client, scene.source.volume());
        try {
            return scene.send(sender, new StandbyTarget(this::call));
        } catch (IOException e) {
            assertThat(e).hasMessageContaining(LOST);
            return false;
        } finally {
            standby.replication().rollBack(standby.replication().read());
        }
    }

    private StandbyResponse call(StandbyRequest request, InputStream body) throws IOException {
        crossLink();
        if (request.getPut().getKey().equals(refusedKey) || request.getDelete().equals(refusedKey)) {
            throw new ReplicationTarget.KeyRefusedException("a policy denies it");
        }
        StandbyResponse response = standby.replication().receive(request, body);
        crossLink();
        return response;
    }

    private void crossLink() throws IOException {
        if (callsUntilLoss.decrementAndGet() == 0) {
            throw new IOException(LOST);
        }
    }

    @Override
    public Map<String, Entry> read() throws IOException {
        return CopyScene.read(standby);
    }
}
