package io.moorage.node.extent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import io.moorage.node.kv.RocksKeyValueStore;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class DiskTest {
    @ParameterizedTest
    @ValueSource(strings = {"No space left on device", "Disk quota exceeded", "Disc quota exceeded", "Quota exceeded"})
    void theTextsOfEveryCLibraryMeanFullAlsoInACause(String text) {
        assertThat(Disk.isFull(new CompletionException("append failed", new FileSystemException("f", null, text))))
                .isTrue();
    }

    @Test
    void rocksDbsStatusCountsWhateverItsText() {
        assertThat(Disk.isFull(rocksDb(Status.SubCode.NoSpace))).isTrue();
        assertThat(Disk.isFull(rocksDb(Status.SubCode.None))).isFalse();
    }

    private static IOException rocksDb(Status.SubCode code) {
        return new IOException("cannot flush", new RocksDBException("?", new Status(Status.Code.IOError, code, "?")));
    }

    /** The texts are translated where the C library's translations are installed; Debian has them in libc-l10n. */
    @ParameterizedTest
    @ValueSource(strings = {"de", "ja"})
    @EnabledOnOs(OS.LINUX)
    void aFullDiskOrAMissingFileIsRecognizedInTheLanguageOfTheProcess(String language) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Dfile.encoding=UTF-8",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Errors.class.getName())
                .redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C.UTF-8");
        builder.environment().put("LANGUAGE", language);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output)
                .contains(
                        "write true",
                        "ENOSPC true",
                        "EDQUOT true",
                        "EIO false",
                        "ENOENT is damage: true",
                        "EMFILE is damage: false");
    }

    /** Prints how errors of the system are classified. */
    static final class Errors {
        private Errors() {}

        public static void main(String[] arguments) {
            try {
                Files.write(Path.of("/dev/full"), new byte[1]);
            } catch (IOException e) {
                print("write", e);
            }
            print("ENOSPC", error(28));
            print("EDQUOT", error(122));
            print("EIO", error(5));
            System.out.println(
                    "ENOENT is damage: " + RocksKeyValueStore.isDamage(new RocksDBException(error(2).getMessage())));
            System.out.println("EMFILE is damage: "
                    + RocksKeyValueStore.isDamage(new RocksDBException(error(24).getMessage())));
        }

        private static IOException error(int number) {
            String text = NativeLibrary.getInstance(Platform.C_LIBRARY_NAME)
                    .getFunction("strerror")
                    .invokeString(new Object[] {number}, false);
            return new IOException("While appending to file: 1.sst: " + text);
        }

        private static void print(String name, IOException error) {
            System.out.println(name + " " + Disk.isFull(error) + " " + error.getMessage());
        }
    }
}
