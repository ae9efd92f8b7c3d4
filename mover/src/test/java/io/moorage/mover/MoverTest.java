package io.moorage.mover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.jobs.MoverClient;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JobOwner;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.JobVolume;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.ReplicationWork;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestCertificates;
import io.moorage.testkit.TestControlPlane;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Movers with certificates, on a storage node with TLS. */
class MoverTest {
    @TempDir
    static Path directory;

    private static final TestCertificates AUTHORITY = new TestCertificates();
    private static InProcessCluster nodes;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    @BeforeAll
    static void start() throws Exception {
        nodes = new InProcessCluster(directory, 1, Map.of(), AUTHORITY);
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T closedLater(T each) {
        opened.push(each);
        return each;
    }

    private TlsIdentity identity(PeerRole role) throws Exception {
        return closedLater(TlsIdentity.open(AUTHORITY.issue(directory, role)));
    }

    private Mover mover() throws Exception {
        return closedLater(Mover.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                identity(PeerRole.MOVER),
                false,
                new SimpleMeterRegistry()));
    }

    private MoverClient client(Mover mover, PeerRole role) throws Exception {
        return closedLater(new MoverClient("127.0.0.1:" + mover.port(), identity(role)));
    }

    private static MoverAssignment assignment() {
        return MoverAssignment.newBuilder()
                .setAccess(ClusterAccess.newBuilder().addAllNodes(nodes.serviceAddresses()))
                .build();
    }

    private static JobSpec replication() {
        VolumeRef volume = nodes.volume("v").volume();
        return JobSpec.newBuilder()
                .setId("replication/v")
                .setOwner(JobOwner.newBuilder().setUid("uid"))
                .setReplication(ReplicationWork.newBuilder()
                        .setVolume(JobVolume.newBuilder()
                                .setName("v")
                                .setGroupId(volume.group().toBytes())
                                .setId(volume.id())))
                .build();
    }

    @Test
    void onlyTheOperatorHandsOverJobs() throws Exception {
        Mover mover = mover();
        MoverClient api = client(mover, PeerRole.API);
        assertThatThrownBy(() -> api.list(true))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE))
                .hasMessageContaining("the jobs and their budget are not known yet");
        assertThatThrownBy(() -> api.assign(assignment())).hasMessageContaining("only for the operator");
        assertThatThrownBy(() -> api.cancel("x")).hasMessageContaining("only for the operator");
        assertThatThrownBy(() -> client(mover, PeerRole.METRICS).list(true)).hasMessageContaining("does not answer");

        MoverClient operator = client(mover, PeerRole.OPERATOR);
        assertThatThrownBy(() -> operator.want(JobSpec.getDefaultInstance())).hasMessageContaining("no assignment");
        operator.assign(assignment());
        assertThatThrownBy(
                        () -> operator.want(JobSpec.newBuilder().setId("later").build()))
                .hasMessageContaining("spec.mover.image");
    }

    @Test
    void replacedMoverDropsItsJobs() throws Exception {
        JobSpec spec = replication();
        MoverClient former = client(mover(), PeerRole.OPERATOR);
        VolumeStore system = nodes.client().store(TestControlPlane.reference(nodes.status(VolumeRef.SYSTEM)));
        Optional<Entry> before = system.stat("mover/fence", CallOptions.DEFAULT);
        former.assign(assignment());
        former.want(spec);
        await().atMost(Duration.ofMinutes(1))
                .until(() -> !system.stat("mover/fence", CallOptions.DEFAULT).equals(before));
        assertThat(former.list(true).getJobsList())
                .extracting(JobStatus::getId)
                .contains("replication/v", "replication/v/role");

        MoverClient next = client(mover(), PeerRole.OPERATOR);
        next.assign(assignment());
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThatThrownBy(() -> former.list(true)).hasMessageContaining("was replaced"));
        assertThatThrownBy(() -> former.want(spec)).hasMessageContaining("no assignment");
        assertThat(next.want(spec).getKind()).isEqualTo("replication");
    }
}
