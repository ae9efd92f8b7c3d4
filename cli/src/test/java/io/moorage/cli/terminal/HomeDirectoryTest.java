package io.moorage.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HomeDirectoryTest {
    @Test
    void theVariableNamesTheHomeUnlessItIsEmpty() {
        assertThat(HomeDirectory.of(Map.of("HOME", "/elsewhere")).ofShell()).isEqualTo(Path.of("/elsewhere"));
        assertThat(HomeDirectory.of(Map.of("HOME", "")).ofShell()).isEqualTo(Path.of(System.getProperty("user.home")));
    }

    @Test
    void dataThatOnlyTheAccountHasIsStillFound(@TempDir Path ofShell, @TempDir Path ofAccount) throws IOException {
        HomeDirectory home = new HomeDirectory(ofShell, ofAccount);
        assertThat(home.resolve(".moorage")).isEqualTo(ofShell.resolve(".moorage"));
        Files.createDirectory(ofAccount.resolve(".moorage"));
        assertThat(home.resolve(".moorage")).isEqualTo(ofAccount.resolve(".moorage"));
        Files.createDirectory(ofShell.resolve(".moorage"));
        assertThat(home.resolve(".moorage")).isEqualTo(ofShell.resolve(".moorage"));
    }
}
