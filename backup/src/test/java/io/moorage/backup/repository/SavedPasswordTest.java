package io.moorage.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.backup.repository.Repository.Access;
import io.moorage.objectstore.TargetLocation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Passwords as editors save them open new repositories, and those of releases that took every file for plain UTF-8. */
class SavedPasswordTest {
    private static final byte[] PLAIN = "s3crät\n".getBytes(StandardCharsets.UTF_8);
    private static final byte[] WITH_MARK = "\uFEFFs3crät\r\n".getBytes(StandardCharsets.UTF_8);
    private static final byte[] UTF_16 = "\uFEFFs3crät \r\n".getBytes(StandardCharsets.UTF_16LE);

    @TempDir
    Path directory;

    @Test
    void aNewRepositoryHasThePasswordThatResticReads() throws IOException {
        TargetLocation location = location("new");
        new SavedPassword(UTF_16).open(location, Access.APPEND).close();
        Repository.open(location.open(), "s3crät", Access.READ).close();
        assertOpens(location, WITH_MARK);
        // An earlier release made the same password of UTF-16 without a mark.
        assertOpens(location, new SavedPassword("s3crät\n".getBytes(StandardCharsets.UTF_16BE)).secretValue());
        assertThat(new SavedPassword("s3crät\r\n".getBytes(StandardCharsets.UTF_16LE))
                        .isSameAs(new SavedPassword(UTF_16)))
                .isTrue();
        assertThatThrownBy(() -> new SavedPassword(new byte[] {'x'}).open(location, Access.READ))
                .hasMessageContaining("the key does not open");
    }

    @Test
    void repositoriesOfEarlierReleasesStillOpen() throws IOException {
        List<byte[]> files = List.of(WITH_MARK, UTF_16, new byte[] {(byte) 0x80, 'a', '\r', (byte) 0xff, '\n'});
        for (int i = 0; i < files.size(); i++) {
            TargetLocation location = location("old" + i);
            Repository.open(location.open(), new String(files.get(i), StandardCharsets.UTF_8).strip(), Access.APPEND)
                    .close();
            assertOpens(location, new SavedPassword(files.get(i)).secretValue());
        }
        // The user has since saved the file without the mark.
        assertOpens(location("old0"), PLAIN);
    }

    private static void assertOpens(TargetLocation location, byte[] saved) {
        assertThatCode(() ->
                        new SavedPassword(saved).open(location, Access.APPEND).close())
                .doesNotThrowAnyException();
    }

    private TargetLocation location(String name) {
        return new TargetLocation("file://" + directory.resolve(name), Optional.empty(), Optional.empty(), Map.of());
    }
}
