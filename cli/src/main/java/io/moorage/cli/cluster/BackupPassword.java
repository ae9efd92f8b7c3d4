package io.moorage.cli.cluster;

import com.google.common.hash.Hashing;
import io.moorage.localkubernetes.server.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The file with the password of a local cluster's backups, and a copy of each password that it has had in a backup.
 *
 * <p>Users may write the file, so a changed one is never replaced. A copy is named by the hash of its content: a damaged copy is recognized,
 * and no password overwrites another.
 */
@NullMarked
public final class BackupPassword {
    private static final int PASSWORD_BYTES = 32;
    private static final int NAME_DIGITS = 16;

    private final Path file;
    private final Path copies;

    public BackupPassword(Path directory) {
        file = directory.resolve(ClusterDirectory.BACKUP_KEY);
        copies = directory.resolve("config/backup-keys");
    }

    /** Writes a missing file anew from the newest copy, and returns whether it did. */
    public boolean recover() throws IOException {
        List<Path> kept = Files.exists(file) ? List.of() : wholeCopies();
        if (!kept.isEmpty()) {
            PrivateFiles.replace(file, Files.readAllBytes(kept.get(kept.size() - 1)));
        }
        return !kept.isEmpty();
    }

    /** Draws a password unless the file or a copy has one, and returns whether it did. Of two commands, only one draws. */
    public boolean create() throws IOException {
        PrivateFiles.createDirectory(copies);
        try (FileChannel lock = PrivateFiles.open(copies.resolve("lock"))) {
            lock.lock();
            if (Files.exists(file) || recover()) {
                return false;
            }
            byte[] random = new byte[PASSWORD_BYTES];
            new SecureRandom().nextBytes(random);
            PrivateFiles.replace(file, Base64.getUrlEncoder().withoutPadding().encodeToString(random) + "\n");
            keepCopy();
            return true;
        }
    }

    /** Copies the present password, with which a backup was stored. Returns whether it had no copy. */
    public boolean keepCopy() throws IOException {
        byte[] password = Files.readAllBytes(file);
        Path copy = copies.resolve(nameOf(password));
        boolean isNew = Files.notExists(copy);
        PrivateFiles.update(copy, password);
        return isNew;
    }

    /** Copies the password if there is no whole copy, as in the directory of an earlier release. */
    public void keepFirstCopy() throws IOException {
        if (Files.isRegularFile(file) && Files.isReadable(file) && wholeCopies().isEmpty()) {
            keepCopy();
        }
    }

    /** Says where other passwords of earlier backups are; empty if there are none. */
    public Optional<String> describeOthers() throws IOException {
        if (!Files.isRegularFile(file)) {
            return Optional.empty();
        }
        List<Path> others = wholeCopies();
        boolean isKnown = others.remove(copies.resolve(nameOf(Files.readAllBytes(file))));
        String remedy = isKnown
                ? "; for those, use --key-file with "
                : "; if it is damaged, move it away, and the next command restores it from ";
        return others.isEmpty()
                ? Optional.empty()
                : Optional.of(file + " is not the password of all earlier backups" + remedy
                        + others.stream().map(Path::toString).collect(Collectors.joining(" or ")));
    }

    /** Returns the copies that are not damaged, oldest first. */
    private List<Path> wholeCopies() throws IOException {
        List<Path> whole = new ArrayList<>();
        if (Files.isDirectory(copies)) {
            try (DirectoryStream<Path> all = Files.newDirectoryStream(copies, "?".repeat(NAME_DIGITS))) {
                for (Path copy : all) {
                    if (copy.endsWith(nameOf(Files.readAllBytes(copy)))) {
                        whole.add(copy);
                    }
                }
            }
        }
        whole.sort(Comparator.comparingLong(copy -> copy.toFile().lastModified()));
        return whole;
    }

    private static String nameOf(byte[] password) {
        return Hashing.sha256().hashBytes(password).toString().substring(0, NAME_DIGITS);
    }
}
