package io.moorage.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.moorage.api.ApiServer;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.console.ConsoleHost;
import io.moorage.api.kubernetes.KubernetesControlPlane;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.console.ConsoleRoutes;
import io.moorage.console.ConsoleRoutes.ConsoleRoute;
import io.moorage.console.ConsoleRoutes.Guard;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.http.IpRange;
import io.moorage.testkit.FreePorts;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** Every route of the console, for callers without a login, with a forged request, and without rights. */
@ExtendWith(S3Fixture.class)
public class ConsoleAccessTest {
    private static final String VOLUME = "console-test";
    private static final String KEY = "secrets/plan";

    private static final Set<String> OPEN = Set.of(
            "GET asset",
            "GET sign-in",
            "POST sign-in",
            "POST links",
            "POST sign-in-by-link",
            "POST sign-in-at-issuer",
            "GET callback",
            "GET shared");

    /** What every user may use; the answers show only what the user may see. */
    private static final Set<String> FOR_ALL_USERS = Set.of("GET ", "GET volumes", "POST sign-out");

    public record Login(String cookie, String csrfToken) {}

    private static Login admin;
    private static Login bob;

    public static Stream<ConsoleRoute> all() {
        return new ConsoleRoutes(new ConsoleHost(null, null, null, null, null)).all().stream();
    }

    static Stream<Named<ConsoleRoute>> routes() {
        return all().filter(route -> route.guard() == Guard.LOGIN).map(route -> Named.of(line(route), route));
    }

    private static String line(ConsoleRoute route) {
        return route.method() + " " + route.name();
    }

    @BeforeAll
    static void store() throws Exception {
        S3Fixture.volume(VOLUME);
        HttpRequest.Builder put = S3Fixture.apiRequest("/storage/volumes/" + VOLUME + "/files/" + KEY)
                .header("Content-Type", "text/html")
                .PUT(BodyPublishers.ofString("<script>plan</script>"));
        assertThat(RestClient.HTTP.send(put.build(), BodyHandlers.discarding()).statusCode())
                .isEqualTo(201);
        admin = signIn(TestUsers.ADMIN);
        bob = signIn(S3Fixture.bob());
    }

    public static HttpResponse<String> send(String method, String target, String form, String... headers)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(S3Fixture.api() + target))
                .method(method, BodyPublishers.ofString(form));
        return RestClient.HTTP.send(
                (headers.length == 0 ? request : request.headers(headers)).build(), BodyHandlers.ofString());
    }

    public static HttpResponse<String> send(Login login, String method, String page, String form) throws Exception {
        return send(method, "/console/" + page, form, "Cookie", login.cookie(), "X-CSRF-Token", login.csrfToken());
    }

    /** Sends a request that has every parameter that any route needs. */
    private static HttpResponse<String> send(ConsoleRoute route, boolean isExisting, String... headers)
            throws Exception {
        String volume = isExisting ? VOLUME : "absent";
        boolean isAboutFile = route.name().equals("delete");
        String query = "volume=" + volume + "&path=" + (isExisting ? KEY : "absent/plan") + "&user="
                + (isExisting ? "alice" : "absent")
                + "&confirm="
                + (isAboutFile
                        ? "plan"
                        : route.name().equals("selection-delete")
                                ? "delete"
                                : route.name().startsWith("snapshot") ? "s" : volume)
                + (route.name().startsWith("snapshot") ? "&state=s" : "")
                + "&name=new&value=x&to=new&from=s&text=a:%201&generation=1&version=1&type=text/plain&seconds=60&upload=1&part=1&node=node-0&do=cordon"
                + "&count=9&clusterRole=Admin&keySecret=k&/quota/entries=9&item=a&deletedItem=a&status=Enabled&days=1";
        return send(route.method(), "/console/" + route.name() + "?" + query, "", headers);
    }

    public static Login signIn(AccessKey key) throws Exception {
        HttpResponse<String> response =
                send("POST", "/console/sign-in", "key=" + key.id() + "&secret=" + PercentCoding.encode(key.secret()));
        String cookie = response.headers().firstValue("Set-Cookie").orElseThrow();
        assertThat(cookie).contains("; HttpOnly; SameSite=Lax");
        return loginOf(cookie.substring(0, cookie.indexOf(';')));
    }

    public static Login loginOf(String cookie) throws Exception {
        return new Login(
                cookie,
                find(send("GET", "/console/volumes", "", "Cookie", cookie), "name=\"csrf-token\" content=\"([^\"]+)"));
    }

    static String find(HttpResponse<String> response, String pattern) {
        return Pattern.compile(pattern)
                .matcher(response.body())
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError(response.body()))
                .group(1);
    }

    @Test
    void onlySigningInAndSharedLinksAreOpen() {
        assertThat(all().filter(route -> route.guard() == Guard.OPEN).map(ConsoleAccessTest::line))
                .containsExactlyInAnyOrderElementsOf(OPEN);
    }

    @ParameterizedTest
    @MethodSource("routes")
    void nothingIsServedWithoutALogin(ConsoleRoute route) throws Exception {
        for (String cookie : List.of("a=b", admin.cookie().replace("..", "..A"))) {
            HttpResponse<String> response = send(
                    route,
                    true,
                    "Cookie",
                    cookie,
                    "X-CSRF-Token",
                    admin.csrfToken(),
                    "Authorization",
                    TestUsers.basic(TestUsers.ADMIN));
            assertThat(response.statusCode()).isEqualTo(401);
            assertThat(response.headers().firstValue("WWW-Authenticate")).isEmpty();
        }
    }

    @Test
    void changesNeedTheTokenOfTheLoginAndItsOrigin() throws Exception {
        for (ConsoleRoute route :
                all().filter(each -> !each.method().equals("GET")).toList()) {
            assertThat(send(
                                    route,
                                    true,
                                    "Cookie",
                                    admin.cookie(),
                                    "X-CSRF-Token",
                                    admin.csrfToken(),
                                    "Sec-Fetch-Site",
                                    "same-site")
                            .statusCode())
                    .as(line(route))
                    .isEqualTo(403);
            if (route.guard() == Guard.LOGIN) {
                assertThat(send(route, true, "Cookie", admin.cookie(), "X-CSRF-Token", bob.csrfToken())
                                .statusCode())
                        .as(line(route))
                        .isEqualTo(403);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("routes")
    void usersWithoutRightsDoNotLearnWhatExists(ConsoleRoute route) throws Exception {
        Login login = route.name().equals("sign-out") ? signIn(S3Fixture.bob()) : bob;
        HttpResponse<String> existing = send(route, true, "Cookie", login.cookie(), "X-CSRF-Token", login.csrfToken());
        HttpResponse<String> absent = send(route, false, "Cookie", login.cookie(), "X-CSRF-Token", login.csrfToken());
        if (FOR_ALL_USERS.contains(line(route))) {
            assertThat(existing.statusCode()).isIn(200, 303);
            assertThat(existing.body()).doesNotContain(VOLUME);
        } else {
            assertThat(existing.statusCode()).as(existing.body()).isIn(403, 404);
            assertThat(absent.statusCode()).as(absent.body()).isEqualTo(existing.statusCode());
        }
    }

    @Test
    void eachTokenServesOnlyItsPurposeAndItsTime() throws Exception {
        String share = "share?volume=" + VOLUME + "&path=" + KEY;
        String token = find(send(admin, "POST", share, "seconds=600"), "shared\\?token=([\\w.-]+)");
        HttpResponse<String> shared = send("GET", "/console/shared?path=other&token=" + token, "");
        assertThat(shared.body()).isEqualTo("<script>plan</script>");
        assertThat(shared.headers().map())
                .containsEntry("content-security-policy", List.of("sandbox; default-src 'none'"))
                .containsEntry("content-disposition", List.of("attachment; filename*=UTF-8''plan"));

        assertThat(send(new Login(admin.cookie().replaceFirst("=.*", "=" + token), "-"), "GET", "volumes", "")
                        .statusCode())
                .isEqualTo(401);
        assertThat(send("POST", "/console/sign-in-by-link", "token=" + token).statusCode())
                .isEqualTo(401);
        assertThat(send("GET", "/console/shared?token=" + admin.cookie().replaceFirst(".*=", ""), "")
                        .statusCode())
                .isEqualTo(403);
        assertThat(send("GET", "/storage/volumes", "", "Cookie", admin.cookie()).statusCode())
                .isEqualTo(401);
        assertThat(send("GET", "/console/callback?code=c&state=s", "").statusCode())
                .isEqualTo(401);

        String brief = find(send(admin, "POST", share, "seconds=1"), "shared\\?token=([\\w.-]+)");
        await().until(() -> send("GET", "/console/shared?token=" + brief, "").statusCode() == 403);
    }

    @Test
    void signingInLeadsOnlyToPagesOfTheConsole() throws Exception {
        String form = "key=" + TestUsers.ADMIN.id() + "&secret=" + TestUsers.ADMIN.secret() + "&next=";
        for (String next : List.of("//example.org", "https://example.org", "javascript:alert(1)", "../s3/site/page")) {
            assertThat(send("POST", "/console/sign-in", form + next).headers().firstValue("Location"))
                    .contains("./");
        }
        assertThat(send("POST", "/console/sign-in", form + "files?volume=a")
                        .headers()
                        .firstValue("Location"))
                .contains("files?volume=a");
    }

    @Test
    void withoutTheOptInUsersAreOnlyDescribed() throws Exception {
        assertThat(send(
                                admin,
                                "POST",
                                "user-create",
                                "name=zoe&clusterRole=None&grantVolume=a&grantPrefix=b&grantAccess=ReadOnly")
                        .body())
                .contains("Nothing has changed yet", "kind: StorageUser", "namespace: storage", "prefix: b");
        assertThat(S3Fixture.users().byName("zoe")).isEmpty();
    }

    /** The second server shares the session keys, so the logins of the first one hold there. */
    @Test
    void aSecondServerKnowsSignOutsAndHasNoAdministrationOnItsDataPort() throws Exception {
        int dataPort = FreePorts.one();
        int administrationPort = FreePorts.one();
        ApiConfig config = new ApiConfig(
                ApiConfig.Server.local(dataPort, 1),
                new ApiConfig.Administration(administrationPort),
                new ApiConfig.Metrics("127.0.0.1", -1),
                new ApiConfig.Health("127.0.0.1", -1),
                null,
                null,
                null,
                null,
                null,
                ApiConfig.S3.WITHOUT_PORT,
                new ApiConfig.Sessions(S3Fixture.keys(S3Fixture.directory())),
                new ApiConfig.Webhooks(List.of(IpRange.parse("127.0.0.1").orElseThrow())),
                null,
                null);
        KubernetesControlPlane plane = S3Fixture.plane();
        try (ApiServer server = new ApiServer(
                config,
                plane,
                plane.settings(),
                plane.resources(config.kubernetes()),
                S3Fixture.client()::store,
                S3Fixture.client()::kv,
                S3Fixture.users(),
                plane.tokenVerifier())) {
            server.start();
            for (String page : List.of("nodes", "users", "manifest?volume=" + VOLUME)) {
                assertThat(getAt(admin, dataPort, page).statusCode()).as(page).isIn(404, 405);
                assertThat(getAt(admin, administrationPort, page).statusCode())
                        .as(page)
                        .isEqualTo(200);
            }
            assertThat(getAt(admin, dataPort, "files?volume=" + VOLUME).body())
                    .contains("secrets/", "This port serves only data")
                    .doesNotContain("Nodes");

            Login copied = signIn(TestUsers.ADMIN);
            assertThat(getAt(copied, dataPort, "volumes").statusCode()).isEqualTo(200);
            assertThat(send(copied, "POST", "sign-out", "").statusCode()).isEqualTo(303);
            assertThat(getAt(copied, dataPort, "volumes").statusCode()).isEqualTo(401);
            assertThat(send(copied, "GET", "volumes", "").statusCode()).isEqualTo(401);
            assertThat(getAt(admin, dataPort, "volumes").statusCode())
                    .as("another login of the user")
                    .isEqualTo(200);
        }
    }

    private static HttpResponse<String> getAt(Login login, int port, String page) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + port + "/console/" + page))
                .header("Cookie", login.cookie().replaceFirst("\\d+=", port + "="));
        return RestClient.HTTP.send(request.build(), BodyHandlers.ofString());
    }

    @Test
    void auditLogNamesTheUserBehindTheConsole() throws Exception {
        List<String> lines = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage());
            }
        };
        appender.start();
        Logger log = (Logger) LoggerFactory.getLogger("audit");
        log.addAppender(appender);
        try {
            assertThat(send(signIn(TestUsers.ADMIN), "POST", "folder-create?volume=" + VOLUME, "name=audited")
                            .statusCode())
                    .isEqualTo(200);
            send(admin, "PUT", "upload?volume=" + VOLUME + "&path=ticked", "");
            send(admin, "POST", "selection-delete?volume=" + VOLUME, "confirm=delete&item=ticked");
            await().until(() -> lines.stream().anyMatch(line -> line.contains("POST /console/selection-delete")));
        } finally {
            log.detachAppender(appender);
        }
        for (String expected : List.of("POST /console/sign-in", "POST /console/folder-create", VOLUME + ":audited/")) {
            assertThat(lines)
                    .anySatisfy(line -> assertThat(line)
                            .contains(expected, "\"user\":\"admin\"", "\"credential\":\"console, access key"));
        }
        assertThat(lines)
                .anySatisfy(line ->
                        assertThat(line).contains("DELETE /storage", VOLUME + ":ticked", "console, access key"));
        assertThat(lines).noneMatch(line -> line.contains(TestUsers.ADMIN.secret()));
    }
}
