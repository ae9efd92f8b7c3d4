package io.moorage.it.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.admin.control.NotificationHandover;
import io.moorage.api.feed.NotificationRule;
import io.moorage.api.feed.Notifications;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.it.S3Fixture;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;

/** Two API servers adopt the notification rules that the operator leaves on a Volume at the end of an import. */
@NullMarked
@ExtendWith(S3Fixture.class)
class ImportedNotificationsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String ARN = "arn:minio:sqs::IMPORTED:webhook";
    private static final Map<String, String> RULES = Map.of(
            NotificationHandover.RULES,
            "<NotificationConfiguration><QueueConfiguration><Id>all</Id><Queue>" + ARN
                    + "</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>");

    /** BUCKET/KEY of each event. */
    private static final List<String> EVENTS = new CopyOnWriteArrayList<>();

    private static HttpServer receiver;

    private final S3Client s3 = S3Clients.alice();
    private final MoorageClient client = S3Fixture.client();

    @BeforeAll
    static void registerTarget() throws Exception {
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            new ObjectMapper()
                    .readTree(new String(exchange.getRequestBody().readAllBytes(), UTF_8))
                    .path("Records")
                    .forEach(event -> EVENTS.add(event.at("/s3/bucket/name").asText() + "/"
                            + event.at("/s3/object/key").asText()));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        String target = """
                {"url": "http://127.0.0.1:%d/", "secret": "a secret of some length"}""".formatted(receiver.getAddress().getPort());
        await().atMost(PATIENCE)
                .until(() -> send("PUT", "/storage/notification-targets/imported", target)
                                .statusCode()
                        < 300);
    }

    @AfterAll
    static void stop() throws Exception {
        receiver.stop(0);
        assertThat(send("DELETE", "/storage/notification-targets/imported", "").statusCode())
                .isEqualTo(204);
    }

    private static HttpResponse<String> send(String method, String path, String body) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(
                    S3Fixture.apiRequest(path)
                            .header("Content-Type", "application/json")
                            .method(method, HttpRequest.BodyPublishers.ofString(body))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    /** Fills a new bucket, and returns the annotations that the operator would give it. */
    private Map<String, String> importInto(String bucket) {
        s3.createBucket(create -> create.bucket(bucket));
        write(bucket, "imported");
        return NotificationHandover.withStart(
                RULES, S3Fixture.resource(bucket).get().getMetadata().getUid(), client, ref(bucket));
    }

    private static VolumeRef ref(String bucket) {
        return S3Fixture.plane().resolve(bucket).orElseThrow();
    }

    private static void annotate(String bucket, Map<String, String> annotations) {
        S3Fixture.resource(bucket)
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        new ObjectMapper()
                                .valueToTree(Map.of("metadata", Map.of("annotations", annotations)))
                                .toString());
    }

    private static void awaitRemovalOfAnnotations(String bucket) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(
                                S3Fixture.resource(bucket).get().getMetadata().getAnnotations())
                        .doesNotContainKeys(NotificationHandover.RULES, NotificationHandover.START));
    }

    private void write(String bucket, String key) {
        s3.putObject(put -> put.bucket(bucket).key(key), RequestBody.fromString("x"));
    }

    private List<String> shownTargets(String bucket) {
        return s3.getBucketNotificationConfiguration(get -> get.bucket(bucket)).queueConfigurations().stream()
                .map(QueueConfiguration::queueArn)
                .toList();
    }

    private void removeRules(String bucket) {
        s3.putBucketNotificationConfiguration(put -> put.bucket(bucket).notificationConfiguration(_ -> {}));
    }

    private static List<String> events(String bucket) {
        return EVENTS.stream()
                .filter(event -> event.startsWith(bucket + "/"))
                .distinct()
                .toList();
    }

    @Test
    void eventsBeginWithTheFirstWriteAfterTheImport() {
        assertThat(NotificationHandover.targetNames(
                        client, new ClusterSnapshot(client.admin().describe(PATIENCE))))
                .contains("imported");
        Map<String, String> annotations = importInto("adopting");
        write("adopting", "before-the-adoption");

        annotate("adopting", annotations);
        awaitRemovalOfAnnotations("adopting");
        write("adopting", "later");

        await().atMost(PATIENCE).until(() -> EVENTS.contains("adopting/later"));
        assertThat(events("adopting")).containsExactly("adopting/before-the-adoption", "adopting/later");
        assertThat(shownTargets("adopting")).containsExactly(ARN);

        removeRules("adopting");
        annotate("adopting", annotations);
        awaitRemovalOfAnnotations("adopting");
        assertThat(shownTargets("adopting")).isEmpty();
    }

    @Test
    void aRequestWinsOverAnAdoptionThatHasBegun() {
        Map<String, String> annotations = importInto("replacing");
        removeRules("replacing");

        NotificationRule rule = new NotificationRule("all", "Queue", ARN, List.of("s3:ObjectCreated:*"), "", "");
        new Notifications(new VolumeAccess(S3Fixture.plane(), client::store, client::kv))
                .adopt(ref("replacing"), List.of(rule), 0);
        annotate("replacing", annotations);
        awaitRemovalOfAnnotations("replacing");

        assertThat(shownTargets("replacing")).isEmpty();
    }

    @Test
    void aCopyOfTheAnnotationsHasNoEffect() {
        s3.createBucket(create -> create.bucket("copied-marks"));
        Map<String, String> annotations = importInto("original-marks");

        annotate("copied-marks", annotations);
        annotate("original-marks", annotations);
        await().atMost(PATIENCE).until(() -> !shownTargets("original-marks").isEmpty());

        assertThat(shownTargets("copied-marks")).isEmpty();
        removeRules("original-marks");
    }

    @Test
    void aDenyOfTheBucketBindsTheReader() {
        Map<String, String> annotations = importInto("denying-reader");
        s3.putBucketPolicy(put -> put.bucket("denying-reader").policy("""
                {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::denying-reader/*"}}"""));
        write("denying-reader", "hidden");

        annotate("denying-reader", annotations);
        await().atMost(PATIENCE)
                .until(() -> send("GET", "/changes/denying-reader/webhooks", "")
                        .body()
                        .contains("policy of volume denying-reader"));
        assertThat(events("denying-reader")).isEmpty();

        s3.deleteBucketPolicy(delete -> delete.bucket("denying-reader"));
        await().atMost(PATIENCE).until(() -> EVENTS.contains("denying-reader/hidden"));
        removeRules("denying-reader");
    }
}
