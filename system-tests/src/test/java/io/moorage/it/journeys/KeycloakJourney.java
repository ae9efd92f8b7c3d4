package io.moorage.it.journeys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.BrowserContext;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signs in and out at a real Keycloak on loopback. {@code bench/keycloak.sh} downloads Keycloak and runs this class. */
class KeycloakJourney {
    /** The client has the default mappers, which put roles only into the access token. */
    private static final String REALM = """
            {"realm": "staff", "enabled": true,
             "roles": {"realm": [{"name": "sales"}]},
             "users": [{"username": "ann", "enabled": true, "email": "ann@example.org", "firstName": "Ann", "lastName": "Lee",
               "realmRoles": ["sales"], "credentials": [{"type": "password", "value": "ann-password"}]}],
             "clients": [{"clientId": "console", "publicClient": true, "redirectUris": ["CONSOLE/callback"]}]}
            """;

    @TempDir
    Path directory;

    private final int port = FreePorts.one();
    private final String origin = "https://localhost:" + port;

    @Test
    void aRealmRoleSignsInAndSigningOutEndsTheSessionAtKeycloak() throws Exception {
        TestCertificates authority = new TestCertificates();
        try (JourneySite site = new JourneySite(directory)) {
            Path log = Path.of("target/keycloak.log");
            Process keycloak = start(authority, site.url() + "/console", log);
            try {
                site.startBrowser();
                site.send("POST", "/storage/users", "{\"name\": \"sales\", \"clusterRole\": \"Viewer\"}");
                site.send("PATCH", "/storage/users/sales", """
                        {"subjects": [{"kind": "Group", "name": "sales"}], "grants": [{"volume": "photos", "access": "ReadWrite"}]}""");
                await().atMost(Duration.ofMinutes(10))
                        .until(() ->
                                !keycloak.isAlive() || Files.readString(log).contains("Listening on"));
                assertThat(keycloak.isAlive()).as(Files.readString(log)).isTrue();
                site.trustIssuer(
                        origin + "/realms/staff",
                        authority,
                        "\"groupsClaim\": \"realm_access.roles\", \"usernameClaim\": \"preferred_username\"");
                try (Tab tab = site.stranger(origin)) {
                    signInAndOut(tab);
                }
            } finally {
                keycloak.descendants().forEach(ProcessHandle::destroyForcibly);
                keycloak.destroyForcibly().waitFor();
            }
        }
    }

    private void signInAndOut(Tab tab) {
        String button = "Continue with localhost:" + port;
        await().pollInSameThread()
                .atMost(Duration.ofMinutes(1))
                .until(() -> tab.open("files?volume=photos").page.content().contains(button));
        tab.press(button).shows("h1", "Sign in to your account");
        tab.fill("Username", "ann")
                .fill("Password", "ann-password")
                .press("Sign In")
                .shows("h1", "photos");
        tab.open("files?volume=photos")
                .press("New folder")
                .fill("Name", "offers")
                .press("Create")
                .reports("is created")
                .check("keycloak");
        assertThat(tab.page.locator(".account").innerHTML()).contains("ann");

        tab.follow("Overview").signOutDuringARefresh().shows("body", "You are logged out");
        tab.open("").press(button).shows("h1", "Sign in to your account");

        tab.fill("Username", "ann")
                .fill("Password", "ann-password")
                .press("Sign In")
                .shows(".account", "sales");
        tab.open("files?volume=photos")
                .page
                .context()
                .clearCookies(new BrowserContext.ClearCookiesOptions().setName(Pattern.compile("^moorage-")));
        tab.press("Sign out").shows("body", "Do you want to log out?");
    }

    private Process start(TestCertificates authority, String console, Path log) throws IOException {
        Path home = Path.of(Objects.requireNonNull(System.getenv("KEYCLOAK_HOME"), "run bench/keycloak.sh"));
        Files.writeString(
                Files.createDirectories(home.resolve("data/import")).resolve("staff-realm.json"),
                REALM.replace("CONSOLE", console));
        Path tls = authority.issue(directory, PeerRole.API);
        return new ProcessBuilder(
                        "sh",
                        home.resolve("bin/kc.sh").toString(),
                        "start",
                        "--import-realm",
                        "--db=dev-mem",
                        "--cache=local",
                        "--hostname=" + origin,
                        "--http-host=127.0.0.1",
                        "--https-port=" + port,
                        "--https-certificate-file=" + tls.resolve("tls.crt"),
                        "--https-certificate-key-file=" + tls.resolve("tls.key"))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }
}
