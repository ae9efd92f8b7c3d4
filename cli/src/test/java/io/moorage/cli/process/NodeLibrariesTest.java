package io.moorage.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeLibrariesTest {
    @Test
    void onlyJarsOfOthersThatANodeDoesNotNeedAreLeftOut() {
        String classPath = "/a b/s3-2.jar:/a b/guava-33.jar:/a b/moorage-cli-1.jar:/build/classes:/a b/guava-3.jar";

        assertThat(NodeLibraries.select(classPath, "lib/netty-4.jar:lib/guava-33.jar\n"))
                .isEqualTo("/a b/guava-33.jar:/a b/moorage-cli-1.jar:/build/classes");
    }

    @Test
    void nodesUnpackTheirOwnRocksDbIfNoCopyCanBeShared(@TempDir Path directory) throws Exception {
        assertThat(NodeLibraries.shareRocksDb(Files.createFile(directory.resolve("lib"))))
                .isEmpty();
    }
}
