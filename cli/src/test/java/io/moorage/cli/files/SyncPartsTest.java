package io.moorage.cli.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.moorage.cli.files.SyncSide.ItemType;
import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SyncPartsTest {
    private static final Instant NOW = Instant.parse("2020-01-01T00:00:00.123456789Z");

    @TempDir
    Path scratch;

    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                "*.tmp d/a.tmp/b a.tmpl",
                "cache/ d/cache/a d/cache",
                "/a a/b d/a",
                "./a a ab",
                "d/*.o e/d/a.o d/e/a.o",
                "d/** d/e/a d/",
                "**/a a ba",
                "d/**/a d/a da",
                "{keep/,secrets/} d/secrets/a d/secrets",
                "{/keep,/secrets} keep/a d/keep",
                "{a,b{c/,[,}]}} b} bc",
                "{**/a,b} a ca",
                "*.{c,h} a.h a.o",
                "x[1] x[1] x2",
                "[!a-c]? dx ax",
                "\\[a+ [a+ [aa"
            })
    void patternCoversOnePathAndNotTheOther(String glob, String covered, String other) {
        assertThat(Stream.of(covered, other, "").filter(new Excludes(List.of(glob))::covers))
                .containsExactly(covered);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "/", "[a", "{a", "a}", "[[:digit:]]*", "[![:alpha:]_]", "{1..3}", "{a,}", "[z-a]", "a\\"})
    void malformedPatternIsRefused(String glob) {
        assertThatThrownBy(() -> new Excludes(List.of(glob))).isInstanceOf(Failure.class);
    }

    private static TreeItem local(long inode, int ageSeconds) {
        return new TreeItem("a\n", ItemType.FILE, 1, NOW, 0644, inode, NOW.minusSeconds(ageSeconds), null);
    }

    private static TreeItem remote(long version) {
        return new TreeItem("a/", ItemType.DIRECTORY, 0, null, -1, version, NOW, FileInfo.ofImpliedDirectory("a/"));
    }

    @Test
    void sortedPartsAreMergedThroughTheTemporaryFile() throws IOException {
        List<String> names =
                new Random(93).longs(70_001).mapToObj(Long::toString).toList();
        Iterator<Iterator<String>> parts = Lists.partition(names, 25_000).stream()
                .map(part -> part.stream().sorted().iterator())
                .iterator();
        try (Spool.Storage storage = new Spool.Storage(List.of(scratch))) {
            assertThat(Lists.newArrayList(Spool.merge(storage, String.class, parts, Comparator.naturalOrder())))
                    .isEqualTo(names.stream().sorted().toList());
        }
    }

    @Test
    void scratchFallsBackToTheNextDirectoryAndThenToLimitedMemory() throws IOException {
        byte[] noise = new byte[1000];
        new Random(103).nextBytes(noise);
        Path missing = scratch.resolve("missing");
        try (Scratch onDisk = new Scratch(List.of(missing, scratch), 0);
                Scratch inMemory = new Scratch(List.of(missing), 1500)) {
            assertThat(onDisk.add(noise).read()).isEqualTo(noise);
            assertThat(inMemory.add(noise).read()).isEqualTo(noise);
            assertThatThrownBy(() -> inMemory.add(noise)).hasMessageContainingAll(missing.toString(), "set TMPDIR");
        }
        assertThat(scratch).isEmptyDirectory();
    }

    @Test
    void nativeLibraryGoesToAWritableTmpdir(@TempDir Path usual) {
        Path missing = scratch.resolve("missing");
        assertThat(TransferRun.overridesJna(List.of(scratch, usual), usual)).isTrue();
        assertThat(TransferRun.overridesJna(List.of(missing, scratch), missing)).isTrue();
        assertThat(TransferRun.overridesJna(List.of(missing, usual), usual)).isFalse();
        assertThat(TransferRun.overridesJna(List.of(usual, scratch), usual)).isFalse();
    }

    @Test
    void fstabNamesTheDisksOfATree() throws IOException {
        Path fstab = Files.writeString(scratch.resolve("fstab"), """
                # /mnt/disk/old ext4
                UUID=1\t/mnt/disk\text4 nofail 0 2
                  /dev/b  /mnt/disk/my\\040photos/ ext4
                /dev/c /mnt/disk2 ext4
                /dev/d none swap

                """);
        MountPoints disk = new MountPoints(Path.of("/mnt/disk"), fstab);
        assertThat(Stream.of("", "my photos/", "my photos", "old/", "2/").filter(disk::isConfigured))
                .containsExactly("", "my photos/");
        assertThat(new MountPoints(Path.of("/"), fstab).isConfigured("mnt/disk2/"))
                .isTrue();
        assertThat(new MountPoints(Path.of("/mnt/disk"), scratch.resolve("missing")).isConfigured(""))
                .isFalse();
    }

    @Test
    void pairIsKnownUntilEitherSideIsWritten(@TempDir Path cache) throws IOException {
        EqualPairs first = new EqualPairs(Optional.of(cache), "sync", NOW);
        first.add(local(1, 10), remote(1));
        first.add(local(3, 1), remote(1));
        first.save();
        EqualPairs next = new EqualPairs(Optional.of(cache), "sync", NOW);
        assertThat(Stream.of(local(1, 10), local(1, 9), local(2, 10), local(3, 1))
                        .filter(item -> next.contains(item, remote(1))))
                .containsExactly(local(1, 10));
        assertThat(next.contains(local(1, 10), remote(2))).isFalse();
    }

    @Test
    void longPlanComesBackUnchanged() throws IOException {
        List<TreeItem> items = IntStream.range(0, 20_200)
                .mapToObj(i -> i % 2 == 0 ? local(i, i) : remote(i))
                .toList();
        try (Spool.Storage storage = new Spool.Storage(List.of(scratch))) {
            Spool<TreeItem> spool = new Spool<>(storage, TreeItem.class);
            for (TreeItem item : items) {
                spool.add(item);
            }
            for (int pass = 0; pass < 2; pass++) {
                Iterator<TreeItem> expected = items.iterator();
                spool.forEach(item -> assertThat(item).isEqualTo(expected.next()));
                assertThat(expected).isExhausted();
            }
        }
    }

    @Test
    void allPlansShareOneLimitOfMemory() throws IOException {
        try (Spool.Storage storage = new Spool.Storage(List.of(scratch))) {
            List<Spool<String>> spools = Stream.generate(() -> new Spool<>(storage, String.class))
                    .limit(10_000)
                    .toList();
            List<String> items =
                    IntStream.range(0, 10).mapToObj(i -> "line\n" + i).toList();
            for (String item : items) {
                for (Spool<String> spool : spools) {
                    spool.add(item);
                }
            }
            Set<String> originals = Sets.newIdentityHashSet();
            originals.addAll(items);
            long inMemory = 0;
            for (Spool<String> spool : spools) {
                List<String> read = new ArrayList<>();
                spool.forEach(read::add);
                assertThat(read).isEqualTo(items);
                inMemory += read.stream().filter(originals::contains).count();
            }
            assertThat(inMemory).isEqualTo(20_000);
        }
    }

    @Test
    void overwriteDuringHashingIsNotTakenForAnAppend(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("log"), "aaaa");
        FileUpload.Prefix earlier = FileUpload.Prefix.of(file, 4);
        LocalFile before = LocalFile.of(file);
        assertThat(FileUpload.wasNotOverwritten(file, before, null)).isTrue();
        Files.writeString(file, "aaaa+");
        assertThat(FileUpload.wasNotOverwritten(file, before, null)).isFalse();
        assertThat(FileUpload.wasNotOverwritten(file, before, earlier)).isTrue();
        Files.writeString(file, "aaab+");
        assertThat(FileUpload.wasNotOverwritten(file, before, earlier)).isFalse();
    }

    @Test
    void linkIsFoundDespiteAReusedInodeNumber(@TempDir Path temporary) throws IOException {
        Path directory = temporary.toRealPath();
        Path secret = Files.createFile(directory.resolve("secret"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), secret);
        Path belowLink =
                Files.createSymbolicLink(directory.resolve("d"), directory).resolve("secret");
        for (Path owner : List.of(link, secret)) {
            TreeItem planned = local((long) Files.getAttribute(owner, "unix:ino", LinkOption.NOFOLLOW_LINKS), 0);
            LocalSide.checkNotRedirected(secret, planned);
            for (Path file : List.of(link, belowLink)) {
                assertThatThrownBy(() -> LocalSide.checkNotRedirected(file, planned))
                        .hasMessageContaining("symbolic link");
            }
        }
    }
}
