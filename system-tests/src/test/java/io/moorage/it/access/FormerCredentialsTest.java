package io.moorage.it.access;

import static io.moorage.it.console.ConsoleAccessTest.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.crds.ApiSpec.OidcIssuer;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/** Sessions, logins, links and a webhook that release dd89ce13 has issued. Their user, its group and the volume have the same name. */
@ExtendWith(S3Fixture.class)
class FormerCredentialsTest {
    private static final String NAME = "former";

    private final Properties issued = new Properties();
    private final RestClient admin = new RestClient(S3Fixture.api().toString());

    @BeforeEach
    void setUp() throws Exception {
        try (InputStream in = getClass().getResourceAsStream("/credentials-dd89ce13.properties")) {
            issued.load(in);
        }
        addUser();
        S3Fixture.volume(NAME);
        admin.send("PUT", "/storage/volumes/former/files/plan", "the content");
        StaffIssuer.configure(
                List.of(new OidcIssuer("https://localhost:1", "console", null, null, null, null, null, null)));
    }

    private static void addUser() {
        S3Fixture.users()
                .add(
                        NAME,
                        ClusterRole.NONE,
                        List.of(AccessGrant.EVERYTHING),
                        List.of(new Subject(Subject.Kind.GROUP, NAME)));
    }

    @AfterEach
    void cleanUp() {
        S3Fixture.users().delete(NAME);
        StaffIssuer.configure(List.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "person"})
    void sessionsLoginsAndLinksAreRefused(String origin) throws Exception {
        List<String> answers = reads(origin);
        assertThat(answers).noneMatch(answer -> answer.contains("the content"));
        assertThat(answers.get(0)).contains("the session token is outdated");
    }

    private List<String> reads(String origin) throws Exception {
        String[] session = issued.getProperty(origin + ".session").split(" ", -1);
        String cookie = "moorage-login-" + S3Fixture.api().getPort() + "=" + issued.getProperty(origin + ".login");
        return List.of(
                SecretsScene.signed(
                        AwsSessionCredentials.create(session[0], session[1], session[2]),
                        "s3",
                        "GET",
                        "former/plan",
                        ""),
                send("GET", "/console/download?volume=former&path=plan", "", "Cookie", cookie)
                        .body(),
                send("GET", "/console/shared?token=" + issued.getProperty(origin + ".link"), "")
                        .body());
    }

    @Test
    void aWebhookDeliversButNotForALaterUserOfTheSameName() throws Exception {
        Map<String, String> received = new ConcurrentHashMap<>();
        HttpServer receiver = SecretsScene.startReceiver(received);
        VolumeAccess volumes = new VolumeAccess(S3Fixture.plane(), S3Fixture.client()::store, S3Fixture.client()::kv);
        try {
            String stored = issued.getProperty("webhook")
                    .replace(
                            "RECEIVER",
                            "http://127.0.0.1:" + receiver.getAddress().getPort());
            new SystemRecords<>(volumes, "feeds/webhooks/", JsonNode.class)
                    .put(SystemRecords.prefixOf(volumes.find(NAME)) + "hook", HttpExchange.JSON.readTree(stored), 0);
            // An idle server seldom looks for webhooks, so each round sends it a request.
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> !WayOut.isPaused(admin, NAME, "hook") && received.containsKey("hook"));
            await().untilAsserted(() -> assertThat(
                            send("GET", "/storage/health", "", "Authorization", TestUsers.basic(TestUsers.ADMIN))
                                    .body())
                    .contains("webhook hook is from an earlier release"));
            S3Fixture.users().delete(NAME);
            addUser();
            await().atMost(Duration.ofSeconds(90)).until(() -> WayOut.isPaused(admin, NAME, "hook"));
        } finally {
            receiver.stop(0);
            admin.send("DELETE", "/changes/former/webhooks/hook", null);
        }
    }
}
