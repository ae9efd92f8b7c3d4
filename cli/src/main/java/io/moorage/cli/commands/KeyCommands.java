package io.moorage.cli.commands;

import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.VolumesClient;
import io.moorage.sdk.http.ApiClient.Answer;
import io.moorage.sdk.model.NodeStatus;
import io.moorage.sdk.model.VolumeChanges;
import io.moorage.sdk.model.VolumeChangesBuilder;
import io.moorage.sdk.model.VolumeInfo;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for the keys of encrypted volumes. Those that change Secrets need the local cluster, because API servers have no access to keys. */
final class KeyCommands {
    private KeyCommands() {}

    /** Options of {@code volume create}. */
    static final class KeyOptions {
        @Option(
                names = "--encrypt",
                description = "encrypt the volume with a new key in the Secret NAME-key of the local cluster")
        private boolean encrypt;

        @Option(
                names = "--key-secret",
                paramLabel = "SECRET",
                description = "encrypt the volume with the key in this Secret")
        private String secret;

        /** Returns the Secret for a new volume; empty if the volume is not to be encrypted. */
        Optional<WrappingKeySecret> secret(Session session, String volume) throws IOException {
            return secret == null && !encrypt ? Optional.empty() : Optional.of(choose(session, volume, secret));
        }
    }

    /** @param given value of --key-secret; null for a new key */
    private static WrappingKeySecret choose(Session session, String volume, String given) throws IOException {
        return given == null
                ? WrappingKeySecret.createdIfMissing(session, secretOf(volume))
                : WrappingKeySecret.existing(session, given);
    }

    static String secretOf(String volume) {
        return volume + "-key";
    }

    /** Creates a Secret with a random key, unless it exists. */
    static void createSecret(Session session, String name) throws IOException {
        WrappingKeySecret.createdIfMissing(session, name).create();
    }

    private static VolumeInfo encryptedVolume(Session session, String name) throws IOException {
        VolumeInfo volume = session.client().volumes().get(name);
        if (volume.encryption() == null) {
            throw Failure.of(ExitCode.CONFLICT, "volume " + name + " is not encrypted, so it has no key");
        }
        return volume;
    }

    private static Function<VolumesClient, Answer<VolumeInfo>> change(String name, String secret, Integer generation) {
        VolumeChanges changes = VolumeChangesBuilder.builder()
                .encryption(new VolumeChanges.KeyChoice(secret, generation))
                .build();
        return volumes -> volumes.update(name, changes, Duration.ZERO);
    }

    /** A command that changes the encryption of a volume. */
    abstract static class KeyChange extends CliCommand {
        @Mixin
        private WaitOption wait;

        /**
         * Waits for the change, and prints the volume's state.
         *
         * @param isWanted tells the requested state of the encryption from the one before
         */
        final ExitCode finish(VolumeInfo accepted, Predicate<VolumeInfo.Encryption> isWanted) throws IOException {
            String name = accepted.name();
            if (!wait.isWanted()) {
                session.printAnswer(
                        accepted,
                        "the change of volume " + name + " is recorded" + VolumeCommands.checkAgain(session, name));
                return ExitCode.DONE;
            }
            VolumeInfo volume = new EncryptionWait(session, name, timeout()).await(accepted, isWanted);
            session.printAnswer(
                    volume, "volume " + name + ": " + volume.encryption().message());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "encrypt",
            description = "Encrypts an existing volume, which stays in use, and waits until all its data is encrypted.")
    static final class Encrypt extends KeyChange {
        @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
        private String name;

        @Option(
                names = "--key-secret",
                paramLabel = "SECRET",
                description = "Secret with the key (default: a new key in the Secret NAME-key of the local cluster)")
        private String secret;

        @Override
        protected ExitCode run() throws IOException {
            VolumeInfo volume = session.client().volumes().get(name);
            if (volume.encryption() != null) {
                VolumeInfo.Encryption present = volume.encryption();
                if (present.ready() || secret != null && !secret.equals(present.keySecret())) {
                    throw Failure.of(
                            ExitCode.CONFLICT,
                            "volume " + name + " has a key already; `" + session.moorage() + " volume rotate-key "
                                    + name + (secret == null ? "" : " --key-secret " + secret) + "` replaces it");
                }
                // An earlier command has begun the work.
                return finish(volume, state -> true);
            }
            WrappingKeySecret key = choose(session, name, secret);
            return finish(key.send(change(name, key.name(), null)).body(), state -> true);
        }
    }

    @Command(
            name = "rotate-key",
            description = "Replaces the data key of an encrypted volume, and waits until all its data is rewritten.")
    static final class Rotate extends KeyChange {
        @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
        private String name;

        @Option(
                names = "--key-secret",
                paramLabel = "SECRET",
                description =
                        "replace only the wrapping key, by the one in this Secret. In the local cluster it is created if needed")
        private String secret;

        @Override
        protected ExitCode run() throws IOException {
            int generation = encryptedVolume(session, name).encryption().keyGeneration();
            if (secret == null) {
                return finish(
                        change(name, null, generation + 1)
                                .apply(session.client().volumes())
                                .body(),
                        state -> state.keyGeneration() > generation);
            }
            WrappingKeySecret key = session.remoteApi().isEmpty()
                    ? WrappingKeySecret.createdIfMissing(session, secret)
                    : WrappingKeySecret.existing(session, secret);
            return finish(key.send(change(name, secret, null)).body(), state -> secret.equals(state.keySecret()));
        }
    }

    @Command(
            name = "erase",
            description = {
                "Deletes an encrypted volume of the local cluster and its key, so that no copy of a disk"
                        + " can be read any more.",
                "",
                "It asks twice, and reads the answers from standard input. Backups and second sites have their own keys, and stay."
            })
    static final class Erase extends CliCommand {
        @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            LocalClusterClient cluster =
                    WrappingKeySecret.localCluster(session, "use `volume rm --force`, and delete the key with kubectl");
            VolumeInfo volume = encryptedVolume(session, name);
            String secret = volume.encryption().keySecret();
            if (secret == null) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        "the key of volume " + name
                                + " is in Vault; use `volume rm --force`, and delete the key there");
            }
            checkIsOnlyUser(volume, secret);
            BufferedReader answers =
                    new BufferedReader(new InputStreamReader(session.console().in(), StandardCharsets.UTF_8));
            confirm(
                    answers,
                    "This deletes volume " + name + " with its snapshots, and its key in Secret " + secret
                            + ". Type the name of the volume:",
                    name);
            confirm(answers, "Without the key, the data is lost permanently. Type 'erase':", "erase");
            // The answers may have taken long.
            checkIsOnlyUser(volume, secret);
            // The volume first, because Object Lock may forbid its deletion.
            session.client().volumes().delete(name, true);
            if (cluster.find(WrappingKeySecret.resource(secret)).isPresent()) {
                cluster.delete(WrappingKeySecret.resource(secret));
            }
            session.printAnswer(
                    Map.of("name", name, "keySecret", secret),
                    "volume " + name + " and Secret " + secret + " are deleted; destroy your copies of the key too");
            return ExitCode.DONE;
        }

        private void checkIsOnlyUser(VolumeInfo volume, String secret) throws IOException {
            if (!session.client().cluster().nodes().stream()
                    .map(NodeStatus::error)
                    .allMatch(String::isEmpty)) {
                throw Failure.of(
                        ExitCode.UNAVAILABLE,
                        "a storage node does not answer, and may have other data that needs this key; start it first");
            }
            VolumesClient volumes = session.client().volumes();
            for (List<VolumeInfo> some : List.of(volumes.list(), volumes.listDeleted())) {
                for (VolumeInfo other : some) {
                    boolean sharesKey = volume.group() != null && volume.group().equals(other.group())
                            || other.encryption() != null
                                    && secret.equals(other.encryption().keySecret());
                    if (sharesKey && !other.name().equals(name)) {
                        throw Failure.of(
                                ExitCode.CONFLICT,
                                "volume " + other.name() + " needs the key in Secret " + secret
                                        + " too; delete it first with `volume rm --force`");
                    }
                }
            }
        }

        private void confirm(BufferedReader answers, String question, String expected) throws IOException {
            session.console().err().println(question);
            if (!expected.equals(answers.readLine())) {
                throw Failure.of(ExitCode.CONFLICT, "the answer is not '" + expected + "'; nothing was deleted");
            }
        }
    }
}
