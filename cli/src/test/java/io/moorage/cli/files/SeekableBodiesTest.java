package io.moorage.cli.files;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.cli.terminal.Console;
import io.moorage.sdk.http.RequestBody;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client repeats a part by skipping backwards, also from the end of the content. */
class SeekableBodiesTest {
    private static final byte[] CONTENT = "0123456789".getBytes(US_ASCII);

    private final Progress progress =
            new Progress(new Console(InputStream.nullInputStream(), System.out, System.err, false), "put", false);

    @Test
    void aWholeFile(@TempDir Path directory) throws IOException {
        assertSeeks(new FileBody(Files.write(directory.resolve("f"), CONTENT), 10, false, () -> {}, progress));
    }

    @Test
    void theVerifiedPrefixOfAFileThatHasGrown(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("f"), "0123456789more");
        assertSeeks(new FileBody(file, 10, true, () -> {}, progress));
    }

    @Test
    void aStoredFile() throws IOException {
        assertSeeks(new RemoteBody(10, offset -> new ByteArrayInputStream(CONTENT, (int) offset, 10)));
    }

    private static void assertSeeks(RequestBody body) throws IOException {
        assertThat(body.isSeekable()).isTrue();
        try (InputStream in = body.open()) {
            assertThat(in.readNBytes(4)).asString(US_ASCII).isEqualTo("0123");
            assertThat(in.skip(-4)).isEqualTo(-4);
            assertThat(in.skip(2)).isEqualTo(2);
            assertThat(in.readAllBytes()).asString(US_ASCII).isEqualTo("23456789");
            assertThat(in.skip(-3)).isEqualTo(-3);
            assertThat(in.skip(0)).isZero();
            assertThat(in.readAllBytes()).asString(US_ASCII).isEqualTo("789");
        }
    }
}
