package io.moorage.cli.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RemotePathTest {
    @Test
    void firstColonSeparatesVolumeAndKey() {
        assertThat(RemotePath.parse("photos:a/b")).isEqualTo(new RemotePath("photos", "a/b"));
        assertThat(RemotePath.parse("photos:a:b")).isEqualTo(new RemotePath("photos", "a:b"));
        assertThat(RemotePath.parse("photos:/a").key()).isEqualTo("a");
        assertThat(RemotePath.parseVolumeOrPath("photos")).isEqualTo(new RemotePath("photos", ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"photos", "", ":a", "./a:b", "/a/b:c", "s3://", "s3:///a", "s3://photos:a"})
    void invalidPathIsExplained(String text) {
        assertThatThrownBy(() -> RemotePath.parse(text))
                .isInstanceOfSatisfying(
                        Failure.class, failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE))
                .hasMessageContaining("'" + text + "'")
                .hasMessageContaining("write VOLUME:PATH");
    }

    @Test
    void aPrintedPathNamesTheSameKey() {
        Random random = new Random(1);
        for (int i = 0; i < 5000; i++) {
            StringBuilder key = new StringBuilder();
            random.ints(random.nextInt(5), 0, 7).forEach(at -> key.append("//a:@ \n".charAt(at)));
            RemotePath path = new RemotePath(
                    random.nextBoolean() ? "s3" : "photos", random.nextBoolean() ? "" : "daily", key.toString());
            assertThat(RemotePath.parseSource(path.toString())).isEqualTo(path);
        }
    }

    @Test
    void anS3UrlNamesTheSameKey() {
        assertThat(RemotePath.parse("s3://photos/a b/%20@c:d")).isEqualTo(new RemotePath("photos", "a b/%20@c:d"));
        assertThat(RemotePath.parse("s3://photos"))
                .isEqualTo(RemotePath.parse("s3://photos/"))
                .isEqualTo(RemotePath.parse("S3://photos"))
                .isEqualTo(new RemotePath("photos", ""));
        assertThat(RemotePath.parse("s3:/a")).isEqualTo(new RemotePath("s3", "a"));
    }

    @Test
    void directoryEndsWithASlashOrIsTheVolume() {
        assertThat(RemotePath.parse("photos:").isVolume()).isTrue();
        assertThat(RemotePath.parse("photos:").isDirectory()).isTrue();
        assertThat(RemotePath.parse("photos:a/").isDirectory()).isTrue();
        assertThat(RemotePath.parse("photos:a").isDirectory()).isFalse();
        assertThat(RemotePath.parse("photos:a").directory()).isEqualTo(RemotePath.parse("photos:a/"));
        assertThat(RemotePath.parse("photos:a/").child("b").key()).isEqualTo("a/b");
        assertThat(RemotePath.parse("photos:").child("b").key()).isEqualTo("b");
        assertThat(RemotePath.parse("photos:a/b/").name()).isEqualTo("b");
        assertThat(RemotePath.parse("photos:").name()).isEqualTo("photos");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            v@2026-12-26                          | 2026-12-25T23:00:00Z |         | 2026-12-26 00:00:00 +0100 (v has no snapshot
            v@2026-12-26:02:30                    | 2026-12-25T23:00:00Z | 02:30   | 2026-12-26 00:00:00 +0100
            v@2026-12-26 02:30:docs               | 2026-12-26T01:30:00Z | docs    | 2026-12-26 02:30:00 +0100
            v@2026-12-26 02:30:15:docs            | 2026-12-26T01:30:15Z | docs    | 2026-12-26 02:30:15 +0100
            v@2026-12-26 02:30:15/a               | 2026-12-26T01:30:00Z | 15/a    | 2026-12-26 02:30:00 +0100
            v@2026/07/01 02:30:2026/a             | 2026-07-01T00:30:00Z | 2026/a  | 2026-07-01 02:30:00 +0200
            v@2026-12-26T02:30+0100:docs          | 2026-12-26T01:30:00Z | docs    |
            v@2026-12-26 02:30 Asia/Tokyo:/a      | 2026-12-25T17:30:00Z | a       |
            v@-1h30m:docs                         | 2026-12-26T10:30:00Z | docs    |
            v@2026-12-24:docs                     | 2026-12-24           | docs    |
            v@2026-12-24t02:30:docs               | 2026-12-24t02        | 30:docs |
            """)
    void aDateIsATimeUnlessASnapshotHasThatName(String text, String state, String key, String note) {
        List<String> notes = new ArrayList<>();
        StateNames states = new StateNames(
                (volume, name) -> name.startsWith("2026-12-24"),
                () -> Clock.fixed(Instant.parse("2026-12-26T12:00:00Z"), ZoneId.of("Europe/Berlin")),
                notes::add);
        assertThat(RemotePath.parse(text, false, states)).isEqualTo(new RemotePath("v", state, key == null ? "" : key));
        assertThat(notes).hasSize(note == null ? 0 : 1).allMatch(line -> line.contains(" as " + note));
    }

    @Test
    void stateIsASnapshotOrATime() {
        assertThat(RemotePath.parseSource("v@monday:a@b:c")).isEqualTo(new RemotePath("v", "monday", "a@b:c"));
        assertThat(RemotePath.parseSource("v@2026-12-17T10:00+01:00:12:a"))
                .isEqualTo(new RemotePath("v", "2026-12-17T09:00:00Z", "12:a"));
        assertThat(RemotePath.parseVolumeOrPath("v@2026-12-17T10:00Z").state()).isEqualTo("2026-12-17T10:00:00Z");
        assertThat(Instant.parse(RemotePath.parseSource("v@-15m:a").state()))
                .isBetween(Instant.now().minusSeconds(1000), Instant.now().minusSeconds(900));
    }
}
