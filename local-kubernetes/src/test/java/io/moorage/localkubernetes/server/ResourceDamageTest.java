package io.moorage.localkubernetes.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.controllers.VolumeClaims;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/** Damages the files of a {@link ResourceStore}, follows its advice, and compares the resources with a map. */
class ResourceDamageTest {
    private final Map<ResourceStore.Key, ObjectNode> model = new HashMap<>();
    private Path directory;
    private List<Path> files;

    @BeforeTry
    void create() throws IOException {
        model.clear();
        directory = Files.createTempDirectory("resources");
        files = List.of(directory.resolve("a/log"), directory.resolve("b/copy"));
    }

    @AfterTry
    void delete() throws IOException {
        VolumeClaims.deleteTree(directory);
    }

    @Property(tries = 40, seed = "15")
    void damageToOneFileLosesNothing(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        List<byte[]> older = new ArrayList<>();
        for (int round = 0; round < 4; round++) {
            boolean isRunning = random.nextBoolean();
            try (ResourceStore store = openAsAdvised()) {
                assertThat(store.all()).isEqualTo(model);
                change(store, random);
                older.add(Files.readAllBytes(files.get(0)));
                change(store, random);
                if (isRunning) {
                    damage(random, older);
                    change(store, random);
                }
                if (isRunning && random.nextBoolean()) {
                    store.scrub();
                    change(store, random);
                    damage(random, older);
                }
            }
            if (!isRunning) {
                damage(random, older);
            }
        }
        assertReopensWhole();
    }

    @Property(tries = 20, seed = "15")
    void damageToDifferentLinesOfBothFilesLosesNothing(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        for (int round = 0; round < 2; round++) {
            try (ResourceStore store = openAsAdvised()) {
                change(store, random);
            }
        }
        List<String> lines = Files.readAllLines(files.get(0));
        List<List<String>> damaged = List.of(new ArrayList<>(lines), new ArrayList<>(lines));
        for (int line = 0; line < lines.size(); line++) {
            damaged.get(random.nextInt(2)).set(line, "#" + lines.get(line));
        }
        Files.write(files.get(0), damaged.get(0));
        Files.write(files.get(1), damaged.get(1));
        assertReopensWhole();
    }

    @Example
    void anOnlyFileThatIsCutWithinItsSnapshotIsRefused() throws IOException {
        try (ResourceStore store = openAsAdvised()) {
            store.put(new ResourceStore.Key("secrets", "", "a"), JsonNodeFactory.instance.objectNode());
        }
        openAsAdvised().close();
        Files.delete(files.get(1));
        Files.write(files.get(0), Files.readAllLines(files.get(0)).subList(0, 1));
        assertThatThrownBy(() -> ResourceStore.open(files.get(0), files.get(1)))
                .hasMessageContaining("some may be missing");
    }

    @Example
    void aDeletedWrappingKeyLeavesBothFiles() throws IOException {
        ResourceStore.Key key = new ResourceStore.Key("secrets", "default", "payroll-key");
        ObjectNode secret = JsonNodeFactory.instance.objectNode();
        secret.putObject("data").put("masterKey", "c2VjcmV0");
        try (ResourceStore store = openAsAdvised()) {
            store.put(key, secret);
            files.forEach(file -> assertThat(file).content().contains("c2VjcmV0"));
            store.remove(key);
            files.forEach(file -> assertThat(file).content().doesNotContain("c2VjcmV0"));
        }
    }

    @Property(tries = 6, seed = "15")
    void aDamagedIdentityIsReplacedByOneThatNoClockPrecedes(@ForAll long seed) throws Exception {
        ServerIdentity.open(directory);
        files = List.of(directory.resolve("token"), directory.resolve("tls.p12"));
        damage(new Random(seed), List.of(new byte[0]));
        ServerIdentity identity = ServerIdentity.open(directory);
        assertThat(identity.token()).matches("[\\w-]{43}");
        ((X509Certificate) identity.keys().getCertificate("server")).checkValidity(Date.from(Instant.EPOCH));
    }

    private void assertReopensWhole() throws IOException {
        try (ResourceStore store = openAsAdvised()) {
            assertThat(store.all()).isEqualTo(model);
            assertThat(files.get(0)).hasSameBinaryContentAs(files.get(1));
        }
    }

    private ResourceStore openAsAdvised() throws IOException {
        try {
            return ResourceStore.open(files.get(0), files.get(1));
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("move it away");
            Files.delete(Path.of(e.getMessage().substring(0, e.getMessage().indexOf(" is damaged"))));
            return ResourceStore.open(files.get(0), files.get(1));
        }
    }

    private void change(ResourceStore store, Random random) {
        for (int left = random.nextInt(8); left > 0; left--) {
            ResourceStore.Key key = new ResourceStore.Key("secrets", "default", "s" + random.nextInt(6));
            if (random.nextInt(3) == 0) {
                store.remove(key);
                model.remove(key);
            } else {
                model.put(
                        key,
                        store.put(
                                key,
                                JsonNodeFactory.instance.objectNode().put("text", "é".repeat(random.nextInt(50)))));
            }
        }
    }

    private void damage(Random random, List<byte[]> older) throws IOException {
        Path file = files.get(random.nextInt(2));
        byte[] bytes = Files.readAllBytes(file);
        int at = random.nextInt(bytes.length);
        switch (random.nextInt(5)) {
            case 0 -> bytes[at] ^= (byte) (1 + random.nextInt(255));
            case 1 -> Arrays.fill(bytes, at, Math.min(bytes.length, at + 512), (byte) 0);
            case 2 -> bytes = Arrays.copyOf(bytes, at);
            case 3 -> bytes = older.get(random.nextInt(older.size()));
            default -> {
                Files.delete(file);
                return;
            }
        }
        if (random.nextBoolean()) {
            Files.write(file, bytes);
        } else {
            PrivateFiles.replace(file, bytes);
        }
    }
}
