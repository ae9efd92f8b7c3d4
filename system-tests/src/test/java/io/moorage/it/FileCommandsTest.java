package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.moorage.api.s3.auth.PresignedUrls;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.rest.AccessKey;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Each pair of options of a file command, and each pair of its arguments, is obeyed, or refused with nothing changed. */
@ExtendWith(S3Fixture.class)
class FileCommandsTest {
    private static final Map<String, String> VALUES =
            Map.of("--exclude", "=*.tmp", "--jobs", "=2", "--max-delete", "=100");
    private static final Map<String, String> TREE = Map.of("d/a", "1", "d/b.tmp", "2", "e/a", "3", "f", "4");
    private static final AtomicInteger CASES = new AtomicInteger();

    @TempDir
    Path home;

    private CommandPlaces places;
    /** The directories of the present case, by the letters that stand for them: L is local, and V and W are in two volumes. */
    private Map<String, String> tops;

    @BeforeEach
    void open() throws IOException {
        places = new CommandPlaces(home, S3Fixture.api().toString());
        for (String volume : List.of("commands-v", "commands-w")) {
            S3Fixture.volume(volume);
            fill(volume + ":template/");
        }
        renew();
    }

    @AfterEach
    void close() {
        places.close();
    }

    private void fill(String top) throws IOException {
        for (Map.Entry<String, String> file : TREE.entrySet()) {
            places.write(top + file.getKey(), file.getValue() + top.replaceAll("^/.*|:.*", ""));
        }
    }

    private void renew() throws IOException {
        String name = CASES.incrementAndGet() + "/";
        tops = Map.of("L/", home + "/" + name, "V/", "commands-v:" + name, "W/", "commands-w:" + name);
        fill(at("L/"));
        Stream.of("commands-v", "commands-w")
                .forEach(volume -> places.api.files(volume).copy("template/", name, false));
    }

    private String at(String word) {
        return word.matches("(?s)[LVW]/.*") ? tops.get(word.substring(0, 2)) + word.substring(2) : word;
    }

    private String expect(int exitCode, String line) {
        return places.expect(exitCode, Stream.of(line.split(" ")).map(this::at).toArray(String[]::new));
    }

    private Map<String, String> state() throws IOException {
        Map<String, String> all = new TreeMap<>();
        for (String top : tops.keySet()) {
            places.read(at(top)).forEach((path, content) -> all.put(top + path, content));
        }
        return all;
    }

    /** Runs a line, compares its effect with the model, and returns whether it was obeyed. */
    private boolean check(String line) throws IOException {
        Map<String, String> before = state();
        List<String> words = List.of(line.split(" +"));
        CommandPlaces.Said said = places.run(words.stream().map(this::at).toList());
        Map<String, String> after = state();
        if (said.exitCode() != 0 || words.contains("--dry-run")) {
            assertThat(after).as(said.text()).isEqualTo(before);
        } else {
            assertThat(files(after)).as(said.text()).isEqualTo(model(words, files(before)));
            if (words.get(0).equals("mkdir")) {
                arguments(words).forEach(name -> assertThat(after).containsKey(name.replaceFirst("/?$", "/")));
            }
        }
        if (!after.equals(before)) {
            renew();
        }
        return said.exitCode() == 0;
    }

    private static Map<String, String> files(Map<String, String> tree) {
        return Maps.filterKeys(tree, path -> !path.endsWith("/"));
    }

    private static List<String> arguments(List<String> words) {
        return words.stream().skip(1).filter(word -> !word.startsWith("-")).toList();
    }

    /** Returns the files after a command has succeeded. Fails if the command must not succeed. */
    private static Map<String, String> model(List<String> words, Map<String, String> before) {
        String command = words.get(0);
        if (command.equals("mkdir")) {
            return before;
        }
        List<String> names = arguments(words);
        String last = names.get(names.size() - 1);
        Predicate<String> isSelected = path -> !(words.contains("--exclude=*.tmp") && path.endsWith(".tmp"));
        Map<String, String> after = new TreeMap<>(before);
        Map<String, String> written = new TreeMap<>();
        for (String typed : command.equals("rm") ? names : names.subList(0, names.size() - 1)) {
            String source = typed.replaceFirst("/\\.?$", "");
            boolean isInto = last.endsWith("/")
                    || (command.equals("get") && before.containsKey(source) && before.containsKey(last + "/a"));
            String target = last.replaceFirst("/$", "")
                    + (isInto && !command.equals("sync") && !typed.endsWith(".")
                            ? source.substring(source.lastIndexOf('/'))
                            : "");
            List<String> found = before.keySet().stream()
                    .filter(path -> (path + "/").startsWith(source + "/"))
                    .toList();
            assertThat(!found.isEmpty() || (command.equals("rm") && words.contains("--force")))
                    .as("%s has a source", words)
                    .isTrue();
            for (String path : found.stream().filter(isSelected).toList()) {
                if (command.equals("rm") || command.equals("mv")) {
                    after.remove(path);
                }
                if (!command.equals("rm")) {
                    assertThat(written.put(target + path.substring(source.length()), before.get(path)))
                            .as("%s", words)
                            .isIn(null, before.get(path));
                }
            }
            if (words.contains("--delete")) {
                after.keySet().removeIf(isSelected.and(path -> path.startsWith(target + "/")));
                assertThat(after.keySet()).as("%s keeps its source", words).containsAll(found);
            }
        }
        if (Set.of("cp", "mv").contains(command) && !words.contains("--force")) {
            assertThat(written.keySet()).as("%s", words).noneMatch(after::containsKey);
        }
        after.putAll(written);
        return after;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put --recursive L/d V/",
                "put L/f V/f",
                "get --recursive V/d L/",
                "get V/f L/f",
                "sync L/e V/d",
                "sync V/d L/e",
                "sync V/e W/d",
                "cp --recursive V/d V/n",
                "cp --recursive V/d W/e",
                "cp V/f W/f",
                "mv V/f V/d/a",
                "rm --recursive V/d V/f",
                "rm V/f V/n",
                "mkdir V/n/m"
            })
    void everyPairOfOptions(String line) throws IOException {
        CommandSpec command = MoorageCommand.commandTypes().stream()
                .filter(type ->
                        line.startsWith(type.getAnnotation(Command.class).name() + " "))
                .map(type -> new CommandLine(type).getCommandSpec())
                .findFirst()
                .orElseThrow();
        List<String> options = new ArrayList<>(List.of("--json"));
        for (OptionSpec option : command.options()) {
            String name = option.longestName();
            if (!line.contains(name)) {
                options.add(
                        option.negatable()
                                ? "--no" + name.substring(1)
                                : name
                                        + (option.typeInfo().isBoolean()
                                                ? ""
                                                : Objects.requireNonNull(VALUES.get(name), name)));
            }
        }
        int obeyed = 0;
        for (Set<String> pair : Sets.combinations(new TreeSet<>(options), 2)) {
            obeyed += check(line + " " + String.join(" ", pair)) ? 1 : 0;
        }
        assertThat(obeyed).isPositive();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put --recursive L/1 L/2 V/n/",
                "put --recursive L/1/. L/2 V/n/",
                "get --recursive V/1 L/2",
                "sync --delete V/1 V/2",
                "cp --recursive --force V/1 V/2",
                "cp --recursive V/1 W/2",
                "mv --force V/1 V/2",
                "rm V/1 V/2",
                "rm --recursive V/1 V/2",
                "mkdir V/1 V/2"
            })
    void everyPairOfArguments(String form) throws IOException {
        int obeyed = 0;
        for (String first : List.of("d", "d/a")) {
            for (String second : List.of("d", "d/", "d/a", "d/n", "e", "e/a", "")) {
                // The model does not know the name of a local top directory.
                if (!(second.isEmpty() && form.matches("(put|rm|mkdir).*"))) {
                    obeyed += check(form.replace("1", first).replace("2", second)) ? 1 : 0;
                }
            }
        }
        assertThat(obeyed).isPositive();
    }

    @Test
    void fileWithTheNameOfADirectoryIsStoredWithAWarning() throws IOException {
        for (String line :
                List.of("put L/f V/d", "put - V/d", "cp V/f V/d", "cp W/f V/d", "mv V/f V/d", "put -r L/n/. V/")) {
            renew();
            places.write(at("L/n/d"), "5");
            assertThat(expect(0, line)).contains("a file and a directory");
            assertThat(expect(0, "ls V/d")).contains(at("V/d/"));
        }
    }

    @Test
    void optionsThatChangeNoContentAreObeyed() throws IOException {
        expect(0, "put L/f V/f");
        assertThat(expect(0, "get --skip-existing V/f L/f")).contains("1 was there already");
        expect(2, "put --skip-existing - V/f");
        assertThat(expect(0, "rm -f V/d V/f")).contains("is a directory and stays");
        assertThat(state()).containsKey("V/d/a").doesNotContainKey("V/f");
        assertThat(expect(0, "sync --dry-run --delete L/e V/d"))
                .contains("would write " + at("V/d/a"), "would delete " + at("V/d/b.tmp"));
        expect(0, "kv put V/n @" + at("L/f"));
        assertThat(state()).containsEntry("V/n", "@" + at("L/f"));
    }

    @Test
    void syncDeletesNothingIfAPartOfTheSourceCannotBeRead() throws IOException {
        Path link = Files.createSymbolicLink(Path.of(at("L/e/link")), Path.of("gone"));
        assertThat(expect(1, "sync --delete --follow-links L/e V/d")).contains("nothing was deleted");
        expect(3, "sync --delete L/n V/d");
        expect(3, "sync --delete W/n/ V/d");
        Files.delete(link);
        assertThat(state()).containsEntry("V/d/a", "3").containsKey("V/d/b.tmp");
    }

    @Test
    void clashCostsNoOtherFileIfItsSourceCannotFollow() throws IOException {
        places.write(at("L/n/a/line\nbreak"), "5");
        Map<String, String> before = state();
        expect(2, "sync --dry-run --delete L/n V/d");
        assertThat(expect(2, "sync --delete L/n V/d")).contains("nothing was deleted");
        assertThat(state()).isEqualTo(before);
    }

    @Test
    void maxDeleteHoldsAfterAFailureInPlanning() throws IOException {
        Path broken = Files.createSymbolicLink(Path.of(at("L/e/broken")), Path.of("nowhere"));
        Map<String, String> before = places.read(at("V/"));
        assertThat(expect(2, "sync --delete --follow-links --max-delete=1 L/e V/"))
                .contains("--max-delete is 1");
        assertThat(places.read(at("V/"))).isEqualTo(before);
        assertThat(expect(1, "sync --delete --follow-links L/e V/")).contains("nothing was deleted");
        assertThat(places.read(at("V/"))).containsAllEntriesOf(before);
        Files.delete(broken);
        assertThat(expect(0, "sync --delete --max-delete=6 L/e V/")).contains("deleted " + at("V/d/a"));
    }

    @Test
    void maxDeleteCountsAllArgumentsOfRm() throws IOException {
        Map<String, String> before = state();
        assertThat(expect(2, "rm -rf --max-delete=3 V/d V/f W/f V/none")).contains("--max-delete is 3, but ");
        assertThat(expect(2, "rm --max-delete=1 V/f W/f")).contains("--max-delete is 1, but 2 ");
        assertThat(expect(2, "rm --max-delete=-1 V/f")).contains("it must be 0 or more");
        assertThat(state()).isEqualTo(before);
        expect(0, "rm -f --max-delete=2 V/f V/f W/f V/none");
        assertThat(state()).doesNotContainKeys("V/f", "W/f").hasSize(before.size() - 2);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aReplacedFileKeepsItsAcl() throws Exception {
        for (String file : List.of("L/d/a", "L/e/a")) {
            Files.setAttribute(Path.of(at(file)), "unix:mode", 0640);
        }
        acl("setfacl", "--modify=group::---,user:4711:r--", at("L/d/a"));
        acl("setfacl", "--default", "--modify=user:4711:rw-", at("L/e"));
        String before = acl("getfacl", at("L/d/a"), at("L/e/a"));
        expect(0, "sync V/ L/");
        assertThat(places.read(at("L/"))).isEqualTo(places.read(at("V/")));
        assertThat(acl("getfacl", at("L/d/a"), at("L/e/a"))).isEqualTo(before);
    }

    private static String acl(String program, String... arguments) throws Exception {
        Path tool = Path.of("/usr/bin", program);
        assumeTrue(Files.isExecutable(tool), "there is no " + tool);
        ProcessBuilder command = new ProcessBuilder(tool.toString()).redirectErrorStream(true);
        command.command().addAll(List.of(arguments));
        Process process = command.start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(said).isZero();
        return said;
    }

    @Test
    void syncEmptiesNoVolumeAndSparesTheDataDirectory() throws IOException {
        places.write(at("L/n/lost+found/"), "");
        Map<String, String> before = state();
        assertThat(expect(2, "sync --delete L/n commands-w:")).contains("`moorage rm -rf commands-w:`");
        for (String target : List.of("L/", "L/n", "L/n/lost+found", "L/n/new/deep")) {
            assertThat(expect(2, "sync --delete --data L/n V/d " + target)).contains("own directory");
        }
        assertThat(state()).isEqualTo(before);
    }

    @Test
    void dataDirectoryIsRefusedOnlyIfItHasAStoreOrAKey() throws IOException {
        expect(0, "put -r --data L/e L/e V/n/");
        assertThat(state()).containsKey("V/n/e/a");
        places.write(at("L/e/backup.key"), "secret");
        Map<String, String> before = state();
        assertThat(expect(2, "put -r --data L/e L/e W/n/")).contains("own directory");
        assertThat(state()).isEqualTo(before);
        assertThat(expect(0, "put -r --data L/e L/d L/e W/n/")).contains("own directory");
        assertThat(state()).containsKey("W/n/d/a").doesNotContainKey("W/n/e/backup.key");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aFileThatIsLongerThanItsSizeFailsAlone() throws IOException {
        assertThat(expect(1, "put -r /proc/version L/d W/n/")).contains("more bytes than its size");
        assertThat(state()).containsKey("W/n/d/a").doesNotContainKey("W/n/version");
    }

    @Test
    void excludeByTheFullNameOfAnArgumentIsRefused() throws IOException {
        Map<String, String> before = state();
        for (String line : List.of(
                "put -r L/d L/e V/n/ --exclude L/e",
                "put -r L/d L/f V/n/ --exclude L/f",
                "rm -r V/d V/e --exclude " + at("V/e").replaceFirst(".*:", ""))) {
            assertThat(expect(2, line)).contains("matches nothing");
        }
        assertThat(state()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"d", "d/", "/d", "d/*", "d/{a,b.tmp}"})
    void excludeSeesTheNamesOfArguments(String pattern) throws IOException {
        Set<String> before = files(state()).keySet();
        for (String line : List.of("put L/d L/e V/n/", "get V/d L/n", "cp V/d W/n", "rm V/d V/e")) {
            expect(0, line + " -r --exclude " + pattern);
        }
        assertThat(Sets.symmetricDifference(before, files(state()).keySet())).containsOnly("V/n/e/a", "V/e/a");
    }

    @Test
    void copyWithoutForceKeepsAFileThatAppearsMeanwhile() throws IOException {
        S3Fixture.volume("commands-race");
        expect(0, "volume set commands-race --mountable");
        Files.createSymbolicLink(Path.of(at("L/e/link")), Path.of("a"));
        expect(0, "sync L/e commands-race:e");
        // The warning about the link comes after the check of the target, and before the first write.
        ByteArrayOutputStream rival = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                if (size() == 0) {
                    expect(0, "put L/f W/n/a");
                }
                super.write(bytes, offset, length);
            }
        };
        CommandPlaces.Said said = places.run(List.of("cp", "-r", "commands-race:e", at("W/n")), rival);
        assertThat(said.exitCode()).as(said.text()).isEqualTo(4);
        assertThat(state()).containsEntry("W/n/a", "4");
        assertThat(expect(2, "mv V/f W/f")).contains("lacks earlier versions");
    }

    @Test
    void syncDeletesNothingInAnotherFileSystem() throws Exception {
        String disk = at("L/e/disk/");
        places.write(disk, "");
        Assumptions.assumeTrue(
                new ProcessBuilder("mount", "-t", "tmpfs", "moorage-test", disk)
                                .start()
                                .waitFor()
                        == 0,
                "cannot mount a tmpfs");
        try {
            places.write(disk + "only", "5");
            assertThat(expect(2, "sync --delete V/d L/e")).contains("another file system");
            expect(0, "sync --delete --exclude /disk V/d L/e");
            assertThat(state()).containsKeys("L/e/disk/only", "L/e/b.tmp");
        } finally {
            new ProcessBuilder("umount", disk).start().waitFor();
        }
    }

    @Test
    void userWithOneDirectoryCanNameItAndRemovesNothingBesideAForbiddenName() throws IOException {
        AccessGrant grant =
                new AccessGrant("commands-v", at("V/d").replace("commands-v:", ""), AccessGrant.Access.READ_WRITE);
        var key = S3Fixture.users().create("commands-narrow", ClusterRole.NONE, List.of(grant));
        try {
            new AccessKey(key.id(), key.secret()).write(home.resolve("key"));
            assertThat(check("rm V/d/a V/f")).isFalse();
            assertThat(check("get -r V/d L/n")).isTrue();
        } finally {
            S3Fixture.users().delete("commands-narrow");
        }
    }

    @Test
    void syncCarriesLinksAndNeverWritesThroughThem() throws IOException {
        S3Fixture.volume("commands-links");
        expect(0, "volume set commands-links --mountable");
        Files.createSymbolicLink(Path.of(at("L/e/d")), Path.of("../d"));
        expect(0, "sync L/e commands-links:e");
        expect(0, "mkdir commands-links:e commands-links:new/deep");
        expect(0, "sync commands-links:e commands-links:copy");
        expect(0, "sync commands-links:copy L/n");
        assertThat(Files.readSymbolicLink(Path.of(at("L/n/d")))).hasToString("../d");
        expect(4, "sync V/ L/n");
        expect(0, "sync --delete V/ L/n");
        assertThat(places.read(at("L/n"))).isEqualTo(places.read(at("V/")));
        assertThat(Path.of(at("L/d/a"))).hasContent("1");
    }

    @Test
    void sharedLinkDownloadsTheFileWithoutCredentials() throws IOException {
        String file = at("V/a b+ü%?.txt");
        places.write(file, "shared");
        String link = places.expect(0, "share", file, "--expires", "2h")
                .lines()
                .filter(line -> line.startsWith("http"))
                .findFirst()
                .orElseThrow();
        assertThat(link).contains("X-Amz-Expires=7200&");
        assertThat(PresignedUrls.forDownload(
                        URI.create("https://user:secret@example.org"),
                        "/a",
                        "id",
                        "key",
                        Instant.EPOCH,
                        Duration.ofHours(1)))
                .startsWith("https://example.org/a?");
        try (InputStream in = URI.create(link).toURL().openStream()) {
            assertThat(in).hasContent("shared");
        }
        expect(2, "share V/f --expires 8d");
        expect(2, "share V/d");
        expect(3, "share V/n");
    }
}
