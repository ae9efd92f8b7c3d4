package io.moorage.mover;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobKind;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tasks.TimeScale;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops this mover when another one has taken over. Kubernetes starts a new pod while the old one may still run on a machine that it cannot
 * reach, and that one would replicate by its last specs for ever.
 *
 * <p>A mover that gets an assignment writes a key of the system volume, and reads it every 2 s. A newer version is another mover's. Data is
 * safe without the fence, because swaps are conditional and standbys fence their rounds. So the mover continues while it cannot read the key.
 */
@NullMarked
final class FenceJob implements Job {
    static final String ID = "fence";

    private static final Logger LOG = LoggerFactory.getLogger(FenceJob.class);
    private static final String KEY = "mover/fence";
    private static final Duration INTERVAL = TimeScale.pause(Duration.ofSeconds(10));
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(5));

    private final AssignedCluster cluster;
    private final Runnable onReplaced;
    private @Nullable VolumeStore system;

    /** The version that this mover has written; 0 until then. */
    private long version;

    FenceJob(AssignedCluster cluster, Runnable onReplaced) {
        this.cluster = cluster;
        this.onReplaced = onReplaced;
    }

    @Override
    public String id() {
        return ID;
    }

    @Override
    public JobKind kind() {
        return JobKind.SURVEY;
    }

    @Override
    public Next step(Pace pace) throws IOException {
        try {
            VolumeStore store = system == null ? findSystemVolume().orElse(null) : system;
            system = store;
            if (store != null && version == 0) {
                PutOptions options = new PutOptions(KEY, "", List.of(), Precondition.getDefaultInstance(), List::of);
                version = store.put(options, InputStream.nullInputStream(), 0, OPTIONS)
                        .getEntry()
                        .getVersion();
            } else if (store != null
                    && store.stat(KEY, OPTIONS)
                            .filter(entry -> entry.getVersion() > version)
                            .isPresent()) {
                LOG.warn("Another mover has taken over. This one drops its jobs until the operator calls it again");
                onReplaced.run();
            }
        } catch (MoorageException e) {
            LOG.debug("Cannot check whether another mover has taken over: {}", e.getMessage());
            system = null;
        }
        // No other mover can reach a node in this process.
        return Next.idle(cluster.client().admin().addresses().contains(InProcess.NODE) ? Duration.ofDays(1) : INTERVAL);
    }

    private Optional<VolumeStore> findSystemVolume() {
        MoorageClient client = cluster.client();
        return cluster.describe()
                .systemGroup()
                .map(GroupSnapshot::id)
                .flatMap(group -> client.volumes(group, OPTIONS).stream()
                        .filter(volume -> volume.getSpec().getName().equals(VolumeRef.SYSTEM))
                        .findFirst()
                        .map(volume -> client.store(VolumeRef.of(group, volume))));
    }

    @Override
    public void describe(JobStatus.Builder status) {
        status.setWhat("checking that no other mover has taken over").setWhy("a replaced pod may still run");
    }
}
