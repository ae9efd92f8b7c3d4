package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import io.moorage.backup.repository.SavedPassword;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.crds.Backup;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Records which passwords of a local cluster's backups the user also has elsewhere than on its disk. API servers show each other one as a
 * finding. The record is the annotation {@link Backup#COPIED_PASSWORDS}, which names the Secrets with these passwords.
 */
@NullMarked
final class PasswordCopies {
    private final LocalClusterClient cluster;
    private final Optional<String> recorded;

    PasswordCopies(LocalClusterClient cluster) throws IOException {
        this.cluster = cluster;
        this.recorded = cluster.clusterAnnotation(Backup.COPIED_PASSWORDS);
    }

    /** Creates an empty record unless there is one. API servers recognize a cluster of {@code moorage up} by it. */
    void beginRecord() throws IOException {
        write(copied());
    }

    /**
     * Records whether the password of the next backup has a copy, and returns that. Call it before the Secret is applied, which may
     * replace a password that had one.
     */
    boolean noteNext(Session session, JsonNode secret, Path keyFile) throws IOException {
        Set<String> copied = copied();
        boolean hasCopy = !isOnDataDisk(session, keyFile)
                || !secretsWith(passwordIn(secret), copied).isEmpty();
        String name = secret.at("/metadata/name").asText();
        if (hasCopy) {
            copied.add(name);
        } else {
            copied.remove(name);
        }
        write(copied);
        return hasCopy;
    }

    private Set<String> copied() {
        return new TreeSet<>(Splitter.on(',').trimResults().omitEmptyStrings().splitToList(recorded.orElse("")));
    }

    private void write(Set<String> copied) throws IOException {
        String value = String.join(",", copied);
        if (!recorded.equals(Optional.of(value))) {
            cluster.annotateCluster(Backup.COPIED_PASSWORDS, value);
        }
    }

    private Set<String> secretsWith(SavedPassword password, Collection<String> names) throws IOException {
        Set<String> found = new TreeSet<>();
        for (String name : names) {
            cluster.find(WrappingKeySecret.resource(name))
                    .filter(secret -> password.isSameAs(passwordIn(secret)))
                    .ifPresent(secret -> found.add(name));
        }
        return found;
    }

    private static SavedPassword passwordIn(JsonNode secret) {
        return new SavedPassword(
                Base64.getMimeDecoder().decode(secret.at("/data/key").asText()));
    }

    /** A pipe is on no disk. Other partitions of the disk are not recognized. */
    private static boolean isOnDataDisk(Session session, Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return false;
        }
        Path data = session.dataDirectory().toRealPath();
        return file.toRealPath().startsWith(data) || fileSystemOf(file).equals(fileSystemOf(data));
    }

    /** The file stores of two bind mounts differ, although they are on one device. */
    private static Object fileSystemOf(Path file) throws IOException {
        return file.getFileSystem().supportedFileAttributeViews().contains("unix")
                ? Files.getAttribute(file, "unix:dev")
                : Files.getFileStore(file);
    }

    @Command(
            name = "confirm-password",
            description = {
                "Checks your copy of the password of the local cluster's backups, and ends the finding PasswordNotCopied.",
                "",
                "Without such a copy, the loss of the cluster's disk makes the backups unreadable."
            })
    static final class Confirm extends CliCommand {
        private static final int MAX_PASSWORD_BYTES = 1 << 20;

        @Parameters(
                paramLabel = "FILE",
                arity = "0..1",
                description =
                        "the copy, on another disk than the cluster (default: standard input, as from a password manager)")
        private @Nullable Path file;

        @Override
        protected ExitCode run() throws IOException {
            PasswordCopies copies = new PasswordCopies(session.clusterClient());
            Map<String, String> urlsBySecret = new TreeMap<>();
            for (String kind : List.of("Backup", "ScheduledBackup")) {
                copies.cluster
                        .listKind(RestorePlan.resource(kind, "any"))
                        .forEach(each -> urlsBySecret.put(
                                each.at("/spec/repository/keySecretRef/name").asText(),
                                each.at("/spec/repository/url").asText()));
            }
            if (urlsBySecret.isEmpty()) {
                throw Failure.of(
                        ExitCode.NOT_FOUND,
                        "this cluster has no backups yet; make one with `" + session.moorage() + " backup create`");
            }
            Set<String> opened = copies.secretsWith(new SavedPassword(readCopy()), urlsBySecret.keySet());
            if (opened.isEmpty()) {
                throw Failure.of(
                        ExitCode.FAILED,
                        (file == null ? "the input" : file.toString()) + " is not the password of the backups in "
                                + String.join(" or ", new TreeSet<>(urlsBySecret.values())) + "; copy it again");
            }
            Set<String> copied = copies.copied();
            copied.addAll(opened);
            copies.write(copied);
            List<String> urls =
                    opened.stream().map(urlsBySecret::get).distinct().toList();
            session.printAnswer(
                    Map.of("repositories", urls),
                    "your copy is the password of the backups in " + String.join(" and ", urls));
            return ExitCode.DONE;
        }

        private byte[] readCopy() throws IOException {
            if (file == null) {
                if (session.console().terminal()) {
                    session.info("reading your copy from standard input; if you paste it, end with Enter and Ctrl-D");
                }
                return session.console().in().readNBytes(MAX_PASSWORD_BYTES);
            }
            if (isOnDataDisk(session, file)) {
                throw Failure.usage(
                        file + " is on the same disk as the cluster, and would be lost with it; name a copy on"
                                + " another disk, or omit the file and paste your copy");
            }
            return UserText.readBytes(file);
        }
    }
}
