package io.moorage.node.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.util.Environment;

class RocksLibraryTest {
    @Test
    void aGoodCopyIsKeptAndADamagedOneIsReplacedByAnotherFile(@TempDir Path directory) throws IOException {
        Path library = directory.resolve(Environment.getJniLibraryFileName("rocksdb"));
        RocksLibrary.unpack(directory);
        byte[] good = Files.readAllBytes(library);
        Object first = identity(library);
        RocksLibrary.unpack(directory);
        assertThat(identity(library)).isEqualTo(first);

        byte[] damaged = good.clone();
        damaged[damaged.length / 2]++;
        Files.write(library, damaged);
        RocksLibrary.unpack(directory);

        assertThat(identity(library)).isNotEqualTo(first);
        assertThat(library).hasBinaryContent(good);
        assertThat(directory.toFile().list()).hasSize(1);
    }

    private static Object identity(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }
}
