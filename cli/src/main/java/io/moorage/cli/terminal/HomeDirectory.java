package io.moorage.cli.terminal;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Where commands keep their data by default.
 *
 * @param ofShell what ~ means in the user's shell
 * @param ofAccount the directory in the user database, which Java takes for the home
 */
@NullMarked
public record HomeDirectory(Path ofShell, Path ofAccount) {
    public static HomeDirectory of(Map<String, String> environment) {
        String ofAccount = System.getProperty("user.home");
        String ofShell = environment.getOrDefault("HOME", "");
        return new HomeDirectory(Path.of(ofShell.isEmpty() ? ofAccount : ofShell), Path.of(ofAccount));
    }

    /** Returns a path below ~, unless it exists only in the account's directory, where earlier builds have put their data. */
    public Path resolve(String relative) {
        boolean isOnlyInAccount = !Files.exists(ofShell.resolve(relative)) && Files.exists(ofAccount.resolve(relative));
        return (isOnlyInAccount ? ofAccount : ofShell).resolve(relative);
    }
}
