package io.moorage.mount.exclusive;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.protobuf.TextFormat;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the changes that an exclusive mount could not commit, in {@code refused/} of the state directory. Nothing applies them: other
 * writers may have changed the files since. Only the 20 newest logs stay.
 */
@NullMarked
final class RefusedLogs {
    private static final Logger LOG = LoggerFactory.getLogger(RefusedLogs.class);
    private static final int MAX_LOGS = 20;
    private static final String LIST = "changes.txt";

    private RefusedLogs() {}

    /** Moves and closes a log, unless a former daemon has kept it. Returns the end of a sentence about its changes. */
    static String keep(Path mountDirectory, ChangeLog log, String reason) {
        Path all = mountDirectory.resolve("../../refused").normalize();
        Path target = all.resolve(mountDirectory.getFileName());
        try (log) {
            if (Files.notExists(target)) {
                Files.createDirectories(all);
                Files.move(mountDirectory.resolve(ChangeLog.DIRECTORY), target);
                describe(log, reason, target.resolve(LIST));
                deleteOldest(all);
            }
        } catch (IOException e) {
            LOG.error("Cannot keep the log of {} in {}", mountDirectory, target, e);
        }
        if (!Files.isDirectory(target)) {
            return "cannot be kept in " + target;
        }
        boolean hasList = target.resolve(LIST).toFile().length() > 0;
        return "are kept in " + target + (hasList ? "" : ", but their list could not be written there");
    }

    private static void describe(ChangeLog log, String reason, Path file) throws IOException {
        TextFormat.Printer printer = TextFormat.printer().emittingSingleLine(true);
        try (Writer out = Files.newBufferedWriter(file)) {
            out.write("# " + reason.replaceAll("\\p{Cntrl}", "?") + "\n");
            out.write(
                    "# The volume has all changes before these, and perhaps the first of these. Ids are inode numbers.\n");
            out.write("# Columns: number, time, call, and for a write the file, offset and length of its bytes.\n");
            for (LogRecord record : log.records()) {
                out.write(record.sequence() + "\t"
                        + Instant.ofEpochMilli(record.step().getTimeMs()) + "\t"
                        + printer.printToString(record.step().toBuilder().clearTimeMs())
                                .strip());
                if (record.dataBytes > 0) {
                    out.write("\t" + record.file.path().getFileName() + "\t" + record.dataPosition + "\t"
                            + record.dataBytes);
                }
                out.write("\n");
            }
            if (log.isDamaged()) {
                out.write("# The log is damaged after change " + log.last() + ". Its files may have later ones.\n");
            }
        }
    }

    private static void deleteOldest(Path all) throws IOException {
        try (Stream<Path> logs = Files.list(all)) {
            Comparator<Path> byAge =
                    Comparator.comparingLong(path -> -path.toFile().lastModified());
            for (Path old : logs.sorted(byAge).skip(MAX_LOGS).toList()) {
                LOG.warn("Deleting {}: only the {} newest refused logs are kept", old, MAX_LOGS);
                MoreFiles.deleteRecursively(old, RecursiveDeleteOption.ALLOW_INSECURE);
            }
        }
    }
}
