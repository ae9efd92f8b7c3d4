package io.moorage.mover.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.placement.CodedSpace;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.relocation.CodingPass;
import io.moorage.node.extent.Disk;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.Upkeep;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jobs that code a volume and report its healing, on three real storage nodes, step by step with a fake clock. */
class CodingJobTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ErasureCode CODE = new ErasureCode(2, 1);
    private static final int SIZE = 1 << 20;

    private InProcessCluster nodes;
    private Healer healer;
    private AssignedCluster cluster;
    private Instant now = Instant.now();

    @Test
    void codesOldExtentsOfAHealthyClusterAndReportsHealing(@TempDir Path directory) throws Exception {
        nodes = InProcessCluster.withoutGroups(directory, "node-", 3);
        healer = new Healer(nodes.client());
        cluster = new AssignedCluster(nodes.client(), new StoreLocations(false), () -> now);
        GroupId home = TestControlPlane.createGroup(nodes.client(), GroupId.random());
        GroupId striped = TestControlPlane.createStripedGroup(nodes.client(), CODE);
        TestControlPlane.createVolume(nodes.client(), home, "photos", Consistency.CONSISTENCY_QUORUM);
        await().atMost(TIMEOUT)
                .until(() -> CodingPass.target(cluster.describe(), CODE).isPresent()
                        && volume(home).getOwnerId() != 0);
        TestControlPlane.changeSettings(nodes.client(), "photos", spec -> spec.setErasureCode("2+1"));
        VolumeStore store = nodes.client().store(TestControlPlane.reference(nodes.status("photos")));
        TestFiles.put(store, "a", TestFiles.content(SIZE), CallOptions.DEFAULT);
        nodes.awaitReady("photos");
        CodingJob job = new CodingJob(cluster, home, volume(home));

        assertThat(run(job, Upkeep.newBuilder().setCodeAfterMs(3_600_000)).state())
                .isEqualTo(JobState.JOB_STATE_IDLE);
        assertThat(run(job, Upkeep.newBuilder().setUpdating(true)).waitsFor()).contains("being restarted");
        assertThat(CodedSpace.of(volume(home), 3).codedBytes()).isZero();
        assertThat(run(job, Upkeep.newBuilder()).state()).isEqualTo(JobState.JOB_STATE_IDLE);
        long stored = volume(home).getUsage().getStoredBytes();
        assertThat(CodedSpace.of(volume(home), 3)).isEqualTo(new CodedSpace(stored, 3 * stored - 3 * stored / 2));

        // A disk that fails keeps the shard missing until its node restarts.
        nodes.stop(0);
        DiskDamage.deleteTree(nodes.directory(0, striped).resolve("extents"));
        nodes.setDisk(0, (file, channel) -> {
            throw new IOException("injected");
        });
        nodes.start(0);
        await().atMost(TIMEOUT).until(() -> HealingJob.isNeeded(cluster.describe()));
        HealingJob healing = new HealingJob(cluster);
        assertThat(run(healing, Upkeep.newBuilder()).state()).isEqualTo(JobState.JOB_STATE_RUNNING);
        assertThat(status(healing).getLeftBytes()).isEqualTo(stored / 2);
        assertThat(status(healing).getWhy()).contains("node-0");

        nodes.stop(0);
        nodes.setDisk(0, Disk.SYSTEM);
        nodes.start(0);
        await().atMost(TIMEOUT)
                .until(() -> CodingPass.target(cluster.describe(), CODE).isPresent());
        assertThat(run(healing, Upkeep.newBuilder())).isEqualTo(Job.Next.DONE);
        assertThat(status(healing).getMovedBytes()).isEqualTo(stored / 2);
        assertThat(TestFiles.get(store, "a", CallOptions.DEFAULT)).isEqualTo(TestFiles.content(SIZE));
    }

    @AfterEach
    void stop() {
        healer.close();
        nodes.close();
    }

    /** Lets 10 s pass, and makes steps until the job pauses. */
    private Job.Next run(Job job, Upkeep.Builder upkeep) throws Exception {
        now = now.plusSeconds(10);
        cluster.update(MoverAssignment.newBuilder()
                .setUpkeep(upkeep.setSettled(true))
                .setAccess(ClusterAccess.newBuilder()
                        .addAllNodes(nodes.serviceAddresses())
                        .setBytesPerSecond(1 << 30))
                .build());
        Job.Next next = job.step(Pace.UNLIMITED);
        while (next.equals(Job.Next.MORE)) {
            next = job.step(Pace.UNLIMITED);
        }
        return next;
    }

    private static JobStatus status(Job job) {
        JobStatus.Builder status = JobStatus.newBuilder();
        job.describe(status);
        return status.build();
    }

    private Volume volume(GroupId home) {
        return nodes.client().volumes(home, CallOptions.DEFAULT).get(0);
    }
}
