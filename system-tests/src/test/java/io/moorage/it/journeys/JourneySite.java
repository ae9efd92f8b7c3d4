package io.moorage.it.journeys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Splitter;
import com.google.common.collect.Lists;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Playwright;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.it.Nginx;
import io.moorage.it.ProcessCluster;
import io.moorage.protocol.PercentCoding;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.testkit.TestCertificates;
import io.moorage.testkit.TestIssuer;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A local cluster with two API servers, nginx in front of both below a path, an OpenID Connect issuer, and Chromium. */
final class JourneySite implements AutoCloseable {
    static final int MANY = 100_000;

    private static final int KEYS_PER_TRANSACTION = 125;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final ProcessCluster cluster;
    final KubernetesClient kubernetes;

    private final Path directory;
    private final Endpoint api;
    private final List<AutoCloseable> running = new ArrayList<>();

    private Nginx proxy;
    private Browser browser;
    private TestIssuer.Server issuer;

    JourneySite(Path directory) throws Exception {
        this.directory = directory;
        cluster = new ProcessCluster(directory, ProcessCluster.QUICK_COMPILER, "--volume", "photos");
        running.add(cluster);
        LocalCluster local = LocalCluster.find(cluster.data()).orElseThrow();
        api = local.api();
        kubernetes = Moorage.clientBuilder()
                .withConfig(Config.fromKubeconfig(local.kubeconfig().toFile()))
                .build();
        running.add(kubernetes);
    }

    /** Starts the rest. It is apart from the constructor, so that a failure here still stops the cluster. */
    void start() throws Exception {
        // The nodes report the disk of this machine, however full other programs have made it.
        changeSpec("{\"storage\": {\"warnUsedPercent\": 99}}");
        cluster.startOtherApiServer(256);
        startIssuer();
        startProxy();
        startBrowser();
    }

    void startBrowser() {
        Playwright playwright = Playwright.create(
                new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        running.add(playwright);
        browser = playwright
                .chromium()
                .launch(new BrowserType.LaunchOptions()
                        .setExecutablePath(program("chromium"))
                        .setArgs(List.of(
                                "--disable-gpu",
                                "--disable-quic",
                                "--no-first-run",
                                "--disable-background-networking",
                                "--disable-component-update",
                                "--disable-sync",
                                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1")));
    }

    private static Path program(String name) {
        return Splitter.on(File.pathSeparator)
                .splitToStream(System.getenv("PATH") + File.pathSeparator + "/usr/sbin")
                .map(each -> Path.of(each, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the journeys need the program " + name + " on the PATH"));
    }

    private void startIssuer() throws Exception {
        TestCertificates authority = new TestCertificates();
        issuer = new TestIssuer.Server(authority, directory);
        running.add(issuer);
        issuer.flow()
                .sendIss()
                .offerSignOut()
                .demandSecret("client_secret_basic", "s3cret")
                .limitScopes(List.of("openid", "profile", "groups"), List.of("openid", "profile"))
                .splitClaims(Map.of(), Map.of("sub", "ann", "groups", List.of("staff")));
        kubernetes
                .resource(new SecretBuilder()
                        .withNewMetadata()
                        .withName("issuer-client")
                        .endMetadata()
                        .addToData(
                                "clientSecret",
                                Base64.getEncoder().encodeToString("\uFEFFs3cret\r\n".getBytes(StandardCharsets.UTF_8)))
                        .build())
                .create();
        trustIssuer(issuer.issuer().url(), authority, "\"clientSecretRef\": {\"name\": \"issuer-client\"}");
    }

    /** Sets spec.api.oidc to one issuer with the client "console". The further fields of its entry are JSON. */
    void trustIssuer(String url, TestCertificates authority, String fields) {
        kubernetes
                .resource(new ConfigMapBuilder()
                        .withNewMetadata()
                        .withName("issuer-ca")
                        .endMetadata()
                        .addToData("ca.crt", authority.pem())
                        .build())
                .create();
        changeApi("{\"oidc\": [{\"issuer\": \"" + url
                + "\", \"audience\": \"console\", \"caConfigMap\": \"issuer-ca\","
                + fields + "}]}");
    }

    /** Merges JSON into spec.api of the StorageCluster. */
    void changeApi(String json) {
        changeSpec("{\"api\": " + json + "}");
    }

    private void changeSpec(String json) {
        kubernetes
                .resources(StorageCluster.class)
                .withName("local")
                .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\": " + json + "}");
    }

    /** Requests alternate between the two API servers. */
    private void startProxy() throws IOException {
        int first = URI.create(api.url()).getPort();
        proxy = new Nginx(List.of(first, cluster.otherApiPort()), first, Optional.empty());
        running.add(proxy);
    }

    String url() {
        return api.url();
    }

    /** Opens a browser that is not signed in. */
    Tab stranger(String... otherOrigins) {
        return new Tab(browser, api.url() + "/console/", otherOrigins);
    }

    /** Opens a browser that is signed in as the user admin, at a page. */
    Tab admin(String page) throws Exception {
        String link = new ObjectMapper()
                .readTree(send("POST", "/console/links", ""))
                .path("path")
                .asText();
        return stranger()
                .open(link.substring("/console/".length()))
                .shows(".account", "admin")
                .open(page);
    }

    /** Opens a browser at the proxy. */
    Tab behindProxy() {
        await().atMost(Duration.ofMinutes(1))
                .ignoreExceptions()
                .until(() -> HTTP.send(
                                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + cluster.otherApiPort()
                                                        + "/storage/health/ready"))
                                                .build(),
                                        HttpResponse.BodyHandlers.discarding())
                                .statusCode()
                        == 200);
        return new Tab(
                browser,
                "http://localhost:" + proxy.port() + "/tools/storage/console/",
                issuer.issuer().url());
    }

    /** Calls the REST API as the user admin, and returns the body of a successful answer. */
    String send(String method, String path, String body, String... headers) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(api.url() + path))
                .header("Authorization", api.authorization())
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        HttpResponse<String> response = HTTP.send(
                (headers.length == 0 ? request : request.headers(headers)).build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isLessThan(300);
        return response.body();
    }

    static String file(String volume, String key) {
        return "/storage/volumes/" + volume + "/files/" + PercentCoding.encodePath(key);
    }

    /** Creates the volume "logs" with {@link #MANY} files in one directory. */
    void storeMany() throws Exception {
        send("POST", "/storage/volumes", "{\"name\": \"logs\"}");
        ExecutorService writers = Executors.newFixedThreadPool(8);
        try {
            List<Callable<String>> transactions = IntStream.range(0, MANY / KEYS_PER_TRANSACTION)
                    .<Callable<String>>mapToObj(number -> () -> send(
                            "POST",
                            "/kv/logs?op=txn",
                            IntStream.range(number * KEYS_PER_TRANSACTION, (number + 1) * KEYS_PER_TRANSACTION)
                                    .mapToObj(i -> "{\"kind\": \"put\", \"key\": \"events/" + (MANY + i)
                                            + ".json\", \"value\": \"{}\"}")
                                    .collect(Collectors.joining(",", "{\"then\": [", "]}"))))
                    .toList();
            for (Future<String> done : writers.invokeAll(transactions)) {
                done.get();
            }
        } finally {
            writers.shutdownNow();
        }
    }

    @Override
    public void close() {
        assertAll(Lists.reverse(running).stream().map(each -> each::close));
    }
}
