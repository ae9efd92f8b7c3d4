package io.moorage.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.users.Users;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.Console;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import io.moorage.testkit.DiskDamage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Runs file commands, and reads and writes the places that they name: local paths, and VOLUME:PATH. */
final class CommandPlaces implements AutoCloseable {
    /** All local files get this time, so that only their contents tell them apart. */
    private static final FileTime TIME = FileTime.from(Instant.parse("2020-01-01T00:00:00Z"));

    record Said(int exitCode, String text) {}

    final MoorageApi api;
    private final Map<String, String> environment;

    CommandPlaces(Path home, String url) throws IOException {
        this(home, url, TestUsers.ADMIN);
    }

    CommandPlaces(Path home, String url, Users.AccessKey key) throws IOException {
        new AccessKey(key.id(), key.secret()).write(home.resolve("key"));
        api = Clients.of(Endpoint.of(url).withKey(key.id(), key.secret()), Duration.ofMinutes(1), "");
        environment = Map.of("MOORAGE_API", url, "MOORAGE_CREDENTIALS", home + "/key", "HOME", home.toString());
    }

    Said run(List<String> words) {
        return run(words, new ByteArrayOutputStream());
    }

    Said run(List<String> words, ByteArrayOutputStream text) {
        PrintStream both = new PrintStream(text, true, UTF_8);
        Console console = new Console(new ByteArrayInputStream(new byte[1]), both, both, false);
        return new Said(
                MoorageCommand.run(console, environment, words.toArray(String[]::new)),
                words + "\n" + text.toString(UTF_8));
    }

    String expect(int exitCode, String... words) {
        Said said = run(List.of(words));
        assertThat(said.exitCode).as(said.text).isEqualTo(exitCode);
        return said.text;
    }

    static boolean isLocal(String place) {
        return place.startsWith("/");
    }

    /** Writes a file, or a directory if the place ends in "/". */
    void write(String place, String content) throws IOException {
        if (!isLocal(place)) {
            RemotePath path = RemotePath.parse(place);
            path.files(api).put(path.key(), content.getBytes(UTF_8));
        } else if (place.endsWith("/")) {
            Files.createDirectories(Path.of(place));
        } else {
            Files.createDirectories(Path.of(place).getParent());
            Files.setLastModifiedTime(Files.writeString(Path.of(place), content), TIME);
        }
    }

    void remove(String place) throws IOException {
        if (!isLocal(place)) {
            expect(0, "rm", "-rf", place);
        } else if (Files.exists(Path.of(place))) {
            DiskDamage.deleteTree(Path.of(place));
        }
    }

    /** Returns the contents below a directory by relative path. Directories end in "/", and have no content. */
    Map<String, String> read(String top) throws IOException {
        Map<String, String> tree = new TreeMap<>();
        if (!isLocal(top)) {
            RemotePath path = RemotePath.parse(top);
            FileListing page = path.files(api).page(new FilesClient.Query(path.key(), true, true, "", 1000));
            assertThat(page.truncated()).isFalse();
            for (FileInfo file : page.items()) {
                byte[] bytes = file.size() == 0
                        ? new byte[0]
                        : file.content() == null
                                ? path.files(api).read(file.key())
                                : Base64.getDecoder().decode(file.content());
                add(tree, file.key().substring(path.key().length()), new String(bytes, UTF_8));
            }
        } else if (Files.exists(Path.of(top))) {
            try (Stream<Path> paths = Files.walk(Path.of(top))) {
                for (Path path : paths.skip(1).toList()) {
                    boolean isDirectory = Files.isDirectory(path);
                    add(
                            tree,
                            Path.of(top).relativize(path) + (isDirectory ? "/" : ""),
                            isDirectory ? "" : Files.readString(path));
                }
            }
        }
        tree.remove("");
        return tree;
    }

    /** Adds a path to a tree, with the directories above it. */
    static void add(Map<String, String> tree, String path, String content) {
        tree.put(path, content);
        for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
            tree.put(path.substring(0, slash + 1), "");
        }
    }

    @Override
    public void close() {
        api.close();
    }
}
