package io.moorage.it.sweep;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.it.sweep.Site.Layout;
import io.moorage.sdk.model.VolumeInfo;
import io.moorage.testkit.DiskDamage;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * A filled and stopped store, from which each round gets a copy. Ids in file names differ from fill to fill, so a seed repeats its damage
 * exactly only with the same template. A directory that has one is therefore not filled again.
 */
@NullMarked
final class Template implements AutoCloseable {
    /** What the fill has chosen and stored. {@code groups} has the home group of each volume. */
    record Manifest(int port, List<Item> items, Map<String, String> groups) {}

    final Site site;
    final Manifest manifest;

    /** The site's directory after the first generation of contents. */
    final Path earlier;

    final Path filled;

    Template(Layout layout, Path launcher, Path directory, IntSupplier freePorts) throws IOException {
        earlier = directory.resolve("earlier");
        filled = directory.resolve("filled");
        ObjectMapper json = new ObjectMapper();
        File file = directory.resolve("manifest.json").toFile();
        Manifest known = file.exists() ? json.readValue(file, Manifest.class) : null;
        int port = known == null ? freePorts.getAsInt() : known.port();
        site = new Site(layout, launcher, directory.resolve("live"), port);
        Runtime.getRuntime().addShutdownHook(new Thread(site::kill));
        manifest = known == null ? fill(port) : known;
        json.writeValue(file, manifest);
    }

    private Manifest fill(int port) throws IOException {
        DiskDamage.deleteTree(site.root);
        Files.createDirectories(site.root);
        try {
            Filling filling = new Filling(site);
            start();
            filling.writeFirstGeneration();
            site.stop();
            copy(site.root, earlier);
            start();
            List<Item> items = filling.writeSecondGeneration();
            Map<String, String> groups =
                    site.api().volumes().list().stream().collect(Collectors.toMap(VolumeInfo::name, VolumeInfo::group));
            site.stop();
            Files.delete(site.root.resolve("transcript"));
            copy(site.root, filled);
            return new Manifest(port, items, groups);
        } finally {
            site.kill();
        }
    }

    private void start() throws IOException {
        Site.Answer answer = site.start();
        Finding.unless(answer.exitCode() == 0, "fill", answer.text());
        site.must("status", "--wait", "3m");
    }

    /** Replaces a directory by a copy of another. `cp` keeps holes and the hard links of RocksDB's checkpoints. */
    static void copy(Path from, Path to) throws IOException {
        DiskDamage.deleteTree(to);
        Process cp = new ProcessBuilder("cp", "-a", from.toString(), to.toString())
                .redirectErrorStream(true)
                .start();
        String printed = new String(cp.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (cp.onExit().join().exitValue() != 0) {
            throw new IOException("cannot copy " + from + ": " + printed);
        }
    }

    @Override
    public void close() {
        site.close();
    }
}
