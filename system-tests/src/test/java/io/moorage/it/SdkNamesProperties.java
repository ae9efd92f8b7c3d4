package io.moorage.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Splitter;
import io.moorage.sdk.HeldLock;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.ChangeEvent;
import io.moorage.sdk.model.FileBatch;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.KeyOperation;
import io.moorage.sdk.model.KeyTransaction;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.jspecify.annotations.NullMarked;

/** Through nginx, each call of the Java client does what it does directly, or the client refuses to send it. */
@NullMarked
class SdkNamesProperties {
    private static final List<String> PIECES = List.of(
            "a",
            "a",
            "b",
            "/",
            "/",
            "//",
            ".",
            "..",
            "/../",
            "/./",
            "%2F",
            "%2e%2e",
            "%",
            "\\",
            ";",
            "?",
            "#",
            "+",
            " ",
            "&=",
            "ü",
            "\n",
            "*",
            "{}",
            "\"",
            "../bystander/",
            "../../bystander/files/");
    private static final List<String> FIRST_KEYS = List.of("a", "b", "a/a", "a/b", "b/a");
    private static final byte[] ONE = {'1'};
    private static final AtomicInteger VOLUMES = new AtomicInteger();

    /** Returns a result that does not depend on the volume. */
    private interface Operation {
        Object run(MoorageApi api, String volume, String name);
    }

    private static final List<Operation> OPERATIONS = List.of(
            (api, volume, name) -> api.keys(volume).put(name, "2").key(),
            (api, volume, name) -> api.keys(volume).get(name).map(KeyEntry::key),
            (api, volume, name) -> api.keys(volume).increment(name, 3),
            (api, volume, name) -> api.keys(volume)
                    .compareAndSwap(KeyComparison.hasValue(name, "5"), ONE)
                    .swapped(),
            (api, volume, name) ->
                    api.keys(volume).list(name).map(KeyEntry::key).toList(),
            (api, volume, name) ->
                    api.keys(volume).watch(name, "oldest").poll(Duration.ZERO).map(ChangeEvent::key),
            (api, volume, name) -> api.keys(volume).delete(name).existed(),
            (api, volume, name) -> api.keys(volume)
                    .commit(KeyTransaction.when(KeyComparison.absent(name)).thenDo(KeyOperation.put(name, "4")))
                    .succeeded(),
            (api, volume, name) -> new String(api.files(volume).read(name), UTF_8),
            (api, volume, name) -> api.files(volume).put(name, ONE).key(),
            (api, volume, name) -> api.files(volume)
                    .putInParts(name, new ByteArrayInputStream(ONE), WriteOptions.NONE)
                    .key(),
            (api, volume, name) -> api.files(volume)
                    .putAll(List.of(new FileBatch.Item(name, "MQ==", null, null, null, null)))
                    .get(0)
                    .status(),
            (api, volume, name) -> api.files(volume)
                    .append(name, RequestBody.of(ONE), WriteOptions.NONE)
                    .size(),
            (api, volume, name) -> api.files(volume).find(name).map(FileInfo::key),
            (api, volume, name) ->
                    api.files(volume).list(name).map(FileInfo::key).toList(),
            (api, volume, name) -> api.files(volume).copy(name, "copy", true),
            (api, volume, name) -> api.files(volume).move(name, "moved", true),
            (api, volume, name) -> api.files(volume).copy("b", name, true),
            (api, volume, name) -> api.files(volume).delete(name),
            (api, volume, name) -> api.files(volume).deleteTree(name + "/"),
            (api, volume, name) -> api.files(volume).inSnapshot(name).read("a").length,
            (api, volume, name) -> api.keys(volume + "/" + name).put("a", "6").key(),
            (api, volume, name) -> {
                // Behind a gateway, deleting a missing snapshot succeeds.
                api.snapshots(volume).delete("../files/" + name);
                return "not-found";
            },
            (api, volume, name) -> {
                api.users().delete("../volumes/" + volume + "/files/" + name);
                return "not-found";
            },
            (api, volume, name) -> {
                try (HeldLock lock = api.keys(volume).campaign(name, "me", Duration.ofMinutes(5))) {
                    return api.keys(volume).leader(name).map(KeyEntry::text);
                }
            });

    @Property(tries = 1, seed = "67", shrinking = ShrinkingMode.OFF)
    void nameArrivesUnchangedOrIsRefused(@ForAll long seed) throws Exception {
        Optional<Path> program = Splitter.on(File.pathSeparator)
                .splitToStream(System.getenv("PATH") + File.pathSeparator + "/usr/sbin")
                .map(each -> Path.of(each, "nginx"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(program.isPresent(), "nginx is not installed");
        Path directory = Files.createTempDirectory("sdk-names");
        try (RestCluster cluster = new RestCluster(directory.resolve("cluster"), RestCluster.LIMITS);
                MoorageApi direct = connect(cluster.url())) {
            int rewriting = FreePorts.one();
            int faithful = FreePorts.one();
            Files.writeString(directory.resolve("nginx.conf"), """
                    daemon off; master_process off; pid pid; events {}
                    http {
                      access_log off; proxy_http_version 1.1;
                      client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
                      server { listen 127.0.0.1:%2$d; location /tools/storage/ { proxy_pass %1$s/; } location / { proxy_pass %1$s/; } }
                      server { listen 127.0.0.1:%3$d; location / { proxy_pass %1$s; } }
                    }
                    """.formatted(cluster.url(), rewriting, faithful));
            Process nginx = new ProcessBuilder(
                            program.orElseThrow().toString(),
                            "-p",
                            directory.toString(),
                            "-c",
                            "nginx.conf",
                            "-e",
                            "log")
                    .start();
            try {
                await().until(() -> Files.exists(directory.resolve("pid")));
                List<String> untouched = contents(direct, filled(direct, "bystander"));
                Random random = new Random(seed);
                assertThat(compare(direct, "http://127.0.0.1:" + rewriting + "/tools/storage", random))
                        .isPositive();
                assertThat(compare(direct, "http://127.0.0.1:" + rewriting, random))
                        .isPositive();
                assertThat(compare(direct, "http://127.0.0.1:" + faithful, random))
                        .isZero();
                assertThat(contents(direct, "bystander")).isEqualTo(untouched);
            } finally {
                nginx.destroyForcibly().waitFor();
            }
        } finally {
            DiskDamage.deleteTree(directory);
        }
    }

    /** Runs all operations on one volume through the gateway, and on its twin directly. Counts the calls that the client refuses. */
    private static int compare(MoorageApi direct, String gateway, Random random) {
        String volume = filled(direct, "v" + VOLUMES.incrementAndGet());
        String twin = filled(direct, "v" + VOLUMES.incrementAndGet());
        List<String> names = new ArrayList<>(List.of("a/", "a//b", "../../bystander/files/a", "a;b?c#d+e %2F\\ü"));
        while (names.size() < 10) {
            names.add(String.join(
                    "",
                    random.ints(1 + random.nextInt(4), 0, PIECES.size())
                            .mapToObj(PIECES::get)
                            .toList()));
        }
        int refused = 0;
        try (MoorageApi relayed = connect(gateway)) {
            for (String name : names) {
                for (Operation operation : OPERATIONS) {
                    Object result = outcome(() -> operation.run(relayed, volume, name));
                    if (result.equals("not sent")) {
                        refused++;
                    } else if (!result.equals("http-400")) {
                        // That is the answer of nginx to dots that lead above its root.
                        assertThat(result)
                                .as("operation %d on '%s' at %s", OPERATIONS.indexOf(operation), name, gateway)
                                .isEqualTo(outcome(() -> operation.run(direct, twin, name)));
                    }
                }
                assertThat(contents(direct, volume))
                        .as("after '%s' at %s", name, gateway)
                        .isEqualTo(contents(direct, twin));
            }
        }
        return refused;
    }

    private static Object outcome(Supplier<Object> call) {
        try {
            return call.get();
        } catch (ApiException e) {
            return e.getMessage().contains("would change the slashes") ? "not sent" : e.code();
        }
    }

    private static String filled(MoorageApi direct, String volume) {
        direct.volumes().create(volume);
        FIRST_KEYS.forEach(key -> direct.keys(volume).put(key, "0"));
        return volume;
    }

    private static List<String> contents(MoorageApi direct, String volume) {
        return direct.keys(volume)
                .list("")
                .map(entry -> entry.key() + "=" + entry.value())
                .toList();
    }

    private static MoorageApi connect(String url) {
        return MoorageApi.connect(url, TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
    }
}
