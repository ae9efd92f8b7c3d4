package io.moorage.it.troubles;

import static io.moorage.it.troubles.TroubledServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.admin.findings.FindingKind;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.terminal.Console;
import io.moorage.sdk.model.Finding;
import io.moorage.testkit.FiringAlerts;
import io.moorage.testkit.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Causes troubles in {@code moorage serve}, checks that all places show the same findings, follows the remedies, and sees the findings end.
 * All troubles exist together, so that one must not hide another. {@link TroubleTrials} has the slow ones, and deploy/e2e/troubles.sh
 * has those that need Kubernetes.
 */
@NullMarked
class TroublesIT {
    private static final String CLUSTER = "StorageCluster/local";
    private static final String PASSWORD = "a long password of the test's repository";
    private static final String SCHEDULE = "ScheduledBackup/yearly";

    /** A row of the table. {@code putStatus} answers the write of a new file to its volume, or else to a healthy one. */
    private record Trouble(
            String resource, String reason, FindingKind kind, int putStatus, Executable cause, Executable remedy) {
        String volume() {
            return TroubledServer.isOwnVolume(resource, reason) ? resource.substring("Volume/".length()) : "plain";
        }
    }

    @TempDir
    Path directory;

    private List<Trouble> table(TroubledServer server) {
        return List.of(
                new Trouble(
                        "Volume/bytes",
                        "VolumeFull",
                        FindingKind.VOLUME_FULL,
                        507,
                        () -> fill(server, "bytes", "--quota=1MiB", 1 << 20),
                        () -> server.process.moorage(0, "volume", "set", "bytes", "--quota=2MiB")),
                new Trouble(
                        "Volume/entries",
                        "VolumeFull",
                        FindingKind.VOLUME_FULL,
                        507,
                        () -> fill(server, "entries", "--quota-entries=1", 1),
                        () -> server.process.moorage(0, "volume", "set", "entries", "--quota-entries=9")),
                new Trouble(
                        "Volume/nearly",
                        "VolumeNearlyFull",
                        FindingKind.VOLUME_NEARLY_FULL,
                        201,
                        () -> fill(server, "nearly", "--quota=1MiB", 1_000_000),
                        () -> server.process.moorage(0, "rm", "nearly:filler")),
                new Trouble(
                        "Volume/lonely",
                        "SiteNotFound",
                        FindingKind.REPLICATION_UNHEALTHY,
                        201,
                        () -> server.patch("Volume/lonely", "{'spec':{'replicateTo':{'site':'absent'}}}"),
                        () -> server.patch("Volume/lonely", "{'spec':{'replicateTo':null}}")),
                new Trouble(
                        "Snapshot/early",
                        "VolumeNotFound",
                        FindingKind.RESOURCE_FAILING,
                        201,
                        () -> server.create("Snapshot/early", "volumeRef: {name: late}"),
                        () -> server.process.moorage(0, "volume", "create", "late")),
                withoutCluster(server, "Volume/stray"),
                withoutCluster(server, "StorageUser/stray"),
                new Trouble(
                        SCHEDULE,
                        "BackupFailing",
                        FindingKind.BACKUP_FAILING,
                        201,
                        () -> runScheduleWithoutPassword(server),
                        () -> server.putSecret("password", Map.of("key", PASSWORD))),
                new Trouble(
                        CLUSTER,
                        "CertificateExpires",
                        FindingKind.CERTIFICATE_EXPIRES_SOON,
                        201,
                        () -> server.issueCertificate(Duration.ofHours(1)),
                        () -> server.issueCertificate(Duration.ofDays(1))),
                new Trouble(
                        CLUSTER,
                        "CertificateNotUsable",
                        FindingKind.RESTART_UNSAFE,
                        201,
                        () -> {
                            eventually(() -> assertThat(server.findings())
                                    .extracting(Finding::reason)
                                    .contains("CertificateExpires"));
                            Files.delete(server.certificates.resolve("tls.key"));
                        },
                        () -> server.issueCertificate(Duration.ofDays(1))));
    }

    private static Trouble withoutCluster(TroubledServer server, String resource) {
        return new Trouble(
                resource,
                "ClusterNotFound",
                FindingKind.RESOURCE_FAILING,
                201,
                () -> server.create(resource, "clusterRef: {name: absent}"),
                () -> {
                    server.resource(resource).delete();
                    eventually(() -> assertThat(server.resource(resource).get()).isNull());
                });
    }

    private static void fill(TroubledServer server, String volume, String quota, int bytes) throws Exception {
        server.process.moorage(0, "volume", "set", volume, quota);
        assertThat(server.put(volume, "filler", bytes)).isEqualTo(201);
    }

    private void runScheduleWithoutPassword(TroubledServer server) {
        server.create(
                SCHEDULE,
                "volumes: [{name: plain}], schedule: '0 0 1 1 *', keep: {daily: 1}, repository: {keySecretRef: {name: password}, url: '"
                        + directory.resolve("repository").toUri() + "'}");
        // The schedule makes up for a run that it has missed.
        eventually(() -> {
            server.resource(SCHEDULE)
                    .subresource("status")
                    .patch(
                            PatchContext.of(PatchType.JSON_MERGE),
                            "{\"status\":{\"nextScheduleTime\":\"2020-01-01T00:00:00Z\"}}");
            assertThat(server.status(SCHEDULE).has("lastScheduleTime")).isTrue();
        });
    }

    @Test
    void everyPlaceShowsEachTroubleUntilItsRemedyIsFollowed() throws Throwable {
        FiringAlerts alerts = new FiringAlerts();
        try (TroubledServer server = new TroubledServer(directory, "bytes,entries,nearly,lonely,plain")) {
            List<Trouble> table = table(server);
            awaitFindings(server, List.of());
            for (Trouble trouble : table) {
                trouble.cause().execute();
            }
            awaitFindings(server, table);
            for (Trouble trouble : table) {
                assertThat(server.put(trouble.volume(), "during" + table.indexOf(trouble), 1))
                        .as(trouble.resource())
                        .isEqualTo(trouble.putStatus());
                eventually(() -> assertIsShown(server, trouble));
                alerts.expect(
                        server.get("/storage/metrics"),
                        trouble.reason(),
                        trouble.kind().severity());
            }
            assertThat(server.get("/console/nodes")).contains(CLUSTER + ", CertificateExpires");
            assertThat(server.get("/console/volume?volume=bytes")).contains("Volume/bytes, VolumeFull");
            assertThat(server.get("/storage/metrics"))
                    .contains(
                            "moorage_volume_used_bytes{volume=\"bytes\"} 1048576",
                            "moorage_volume_quota_bytes{volume=\"bytes\"} 1048576",
                            "moorage_volume_quota_entries{volume=\"entries\"} 1");
            server.process.moorage(0, "status", "--wait", "30s");

            for (Trouble trouble : table) {
                trouble.remedy().execute();
            }
            for (Trouble trouble : table) {
                eventually(() -> assertThat(server.status(trouble.resource()).findValuesAsText("reason"))
                        .doesNotContain(trouble.reason()));
                assertThat(server.put(trouble.volume(), "after" + table.indexOf(trouble), 1))
                        .isEqualTo(201);
            }
            awaitFinding(FindingKind.PASSWORD_NOT_COPIED, "Secret/password", "PasswordNotCopied", "", server);
            confirmPassword(server);
            awaitFindings(server, List.of());
            eventually(() -> assertThat(
                            server.get("/storage/metrics") + server.overview() + server.process.moorage(0, "status"))
                    .doesNotContain(table.stream().map(Trouble::reason).toList()));
        }
        alerts.verify(directory);
    }

    /** Neither a file on the server's disk nor another password counts as a copy. */
    private void confirmPassword(TroubledServer server) throws Exception {
        Path onSameDisk = Files.writeString(directory.resolve("copy"), PASSWORD);
        assertThat(server.process.moorage(2, "backup", "confirm-password", onSameDisk.toString()))
                .contains("on the same disk");
        assertThat(confirmPassword(server, "another password")).isEqualTo(1);
        assertThat(confirmPassword(server, PASSWORD + "\r\n")).isZero();
    }

    private static int confirmPassword(TroubledServer server, String input) {
        PrintStream ignored = new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8);
        return MoorageCommand.run(
                new Console(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), ignored, ignored, false),
                Map.of("MOORAGE_DATA", server.process.data.toString()),
                "backup",
                "confirm-password");
    }

    /** No condition shows these troubles. */
    @Test
    void everyPlaceShowsWhatHasStoppedUntilItContinues() throws Exception {
        try (TroubledServer server = new TroubledServer(directory, "plain")) {
            awaitFindings(server, List.of());
            String nobody = "127.0.0.1:" + FreePorts.one();
            String webhook = "{\"url\":\"http://" + nobody + "/token-of-the-url\",\"secret\":\"sixteen characters\"}";
            assertThat(server.send("PUT", "/changes/plain/webhooks/app", webhook)
                            .statusCode())
                    .isEqualTo(201);
            assertThat(server.put("plain", "a", 1 << 20)).isEqualTo(201);
            server.patch(
                    CLUSTER,
                    "{'spec':{'rebalancing':{'bytesPerSecond':'0'},'api':{'oidc':[{'audience':'moorage','issuer':'https://"
                            + nobody + "'}]}}}");
            server.create("StorageUser/ann", "clusterRef: {name: local}, grants: [{volume: later, access: ReadOnly}]");
            awaitFinding(FindingKind.ISSUER_UNUSABLE, "Issuer/" + nobody, "IssuerUnusable", "", server);
            server.process.moorage(0, "volume", "set", "plain", "--compression=zstd");
            awaitFinding(FindingKind.RULE_DOUBTFUL, "StorageUser/ann", "RuleDoubtful", "user?user=ann", server);
            awaitFinding(
                    FindingKind.WEBHOOK_STOPPED,
                    "Webhook/plain/app",
                    "WebhookFailing",
                    "settings?volume=plain",
                    server);
            eventually(() ->
                    assertThat(server.findings()).extracting(Finding::reason).contains("JobWaits"));
            String job = server.findings().stream()
                    .map(Finding::resource)
                    .filter(resource -> resource.startsWith("Job/rewrite/plain"))
                    .findFirst()
                    .orElseThrow();
            awaitFinding(FindingKind.JOB_WAITS, job, "JobWaits", "volume?volume=plain", server);
            assertThat(server.process.moorage(0, "status")).doesNotContain("token-of-the-url");

            server.send("DELETE", "/changes/plain/webhooks/app", "");
            server.patch(CLUSTER, "{'spec':{'rebalancing':{'bytesPerSecond':'50Mi'},'api':{'oidc':null}}}");
            server.process.moorage(0, "volume", "create", "later");
            awaitFindings(server, List.of());
        }
    }

    private static void awaitFinding(
            FindingKind kind, String resource, String reason, String page, TroubledServer server) {
        eventually(() -> {
            server.assertShows(kind, resource, reason);
            assertThat(server.get("/console/" + page)).contains(resource + ", " + reason);
        });
    }

    private static void awaitFindings(TroubledServer server, List<Trouble> troubles) {
        // The disk of this machine may really fill up.
        eventually(() -> assertThat(server.findings())
                .filteredOn(finding -> !finding.reason().equals("DisksFilling"))
                .extracting(Finding::resource, Finding::reason, Finding::severity)
                .containsExactlyInAnyOrderElementsOf(troubles.stream()
                        .map(each -> tuple(
                                each.resource(), each.reason(), each.kind().severity()))
                        .toList()));
    }

    private static void assertIsShown(TroubledServer server, Trouble trouble) throws Exception {
        JsonNode status = server.status(trouble.resource());
        assertThat(status.findValuesAsText("reason")).contains(trouble.reason());
        server.assertShows(trouble.kind(), trouble.resource(), trouble.reason());
        if (TroubledServer.isOwnVolume(trouble.resource(), trouble.reason())) {
            assertThat(status.toString().contains("reads and writes")).isEqualTo(trouble.putStatus() == 201);
            assertThat(status.findValuesAsText("reason"))
                    .as("Helm does not wait")
                    .contains("Applied");
        }
    }
}
