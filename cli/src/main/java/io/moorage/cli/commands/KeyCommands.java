package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Session;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.protocol.DataKey;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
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

        /** Returns the Secret for a new volume, and creates it if that was asked for; empty if the volume is not to be encrypted. */
        Optional<String> prepare(Session session, String volume) throws IOException {
            if (secret == null && encrypt) {
                createSecret(session, secretOf(volume));
                return Optional.of(secretOf(volume));
            }
            return Optional.ofNullable(secret);
        }
    }

    static String secretOf(String volume) {
        return volume + "-key";
    }

    /** Creates a Secret with a random key, unless it exists. */
    static void createSecret(Session session, String name) throws IOException {
        LocalClusterClient cluster = local(session, "create a Secret with kubectl, and name it with --key-secret");
        ObjectNode secret = secret(name);
        if (cluster.find(secret).isEmpty()) {
            secret.putObject("data").put("masterKey", DataKey.random().secret().toByteArray());
            cluster.apply(secret);
            session.info("the key is in Secret " + name + "; keep a copy elsewhere: without it, the data is lost");
        }
    }

    private static ObjectNode secret(String name) {
        return RestorePlan.resource("Secret", name).put("apiVersion", "v1");
    }

    private static LocalClusterClient local(Session session, String remedy) throws IOException {
        if (session.remoteApi().isPresent()) {
            throw Failure.usage("this command reaches only the Secrets of the local cluster; " + remedy);
        }
        return new LocalClusterClient(session.cluster());
    }

    private static JsonNode encryptedVolume(Session session, String name) throws IOException {
        JsonNode volume = session.client().get(VolumeCommands.path(name));
        if (!volume.has("encryption")) {
            throw Failure.of(ExitCode.CONFLICT, "volume " + name + " is not encrypted, so it has no key");
        }
        return volume;
    }

    /** Changes the encryption of a volume, and prints its state. */
    private static ExitCode change(Session session, String name, Map<String, Object> encryption) throws IOException {
        JsonNode volume = session.client()
                .send(ApiRequest.of("PATCH", VolumeCommands.path(name)).json(Map.of("encryption", encryption)));
        session.printAnswer(
                volume,
                "volume " + name + ": " + volume.at("/encryption/message").asText()
                        + VolumeCommands.checkAgain(session, name));
        return ExitCode.DONE;
    }

    @Command(name = "encrypt", description = "Encrypts an existing volume in the background. It stays in use.")
    static final class Encrypt extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the volume")
        private String name;

        @Option(
                names = "--key-secret",
                paramLabel = "SECRET",
                description = "Secret with the key (default: a new key in the Secret NAME-key of the local cluster)")
        private String secret;

        @Override
        protected ExitCode run() throws IOException {
            if (session.client().get(VolumeCommands.path(name)).has("encryption")) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        "volume " + name + " has a key already; `moorage volume rotate-key " + name + "` replaces it");
            }
            if (secret == null) {
                createSecret(session, secretOf(name));
            }
            return change(session, name, Map.of("keySecret", secret == null ? secretOf(name) : secret));
        }
    }

    @Command(
            name = "rotate-key",
            description = "Replaces the data key of an encrypted volume, and rewrites its data in the background.")
    static final class Rotate extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the volume")
        private String name;

        @Option(
                names = "--key-secret",
                paramLabel = "SECRET",
                description =
                        "replace only the wrapping key, by the one in this Secret. In the local cluster it is created if needed")
        private String secret;

        @Override
        protected ExitCode run() throws IOException {
            int generation = encryptedVolume(session, name)
                    .at("/encryption/keyGeneration")
                    .asInt();
            if (secret != null && session.remoteApi().isEmpty()) {
                createSecret(session, secret);
            }
            return change(
                    session,
                    name,
                    secret == null ? Map.of("keyGeneration", generation + 1) : Map.of("keySecret", secret));
        }
    }

    @Command(
            name = "erase",
            description = {
                "Deletes an encrypted volume and its key, so that no copy of a disk can be read any more.",
                "",
                "It asks twice, and reads the answers from standard input. Backups and second sites have their own keys, and stay."
            })
    static final class Erase extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            LocalClusterClient cluster = local(session, "use `volume rm --force`, and delete the key with kubectl");
            JsonNode volume = encryptedVolume(session, name);
            String secret = volume.at("/encryption/keySecret").textValue();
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
            session.client().delete(ApiRequest.of("DELETE", VolumeCommands.path(name) + "?force=true"));
            if (cluster.find(secret(secret)).isPresent()) {
                cluster.delete(secret(secret));
            }
            session.printAnswer(
                    Map.of("name", name, "keySecret", secret),
                    "volume " + name + " and Secret " + secret + " are deleted; destroy your copies of the key too");
            return ExitCode.DONE;
        }

        private void checkIsOnlyUser(JsonNode volume, String secret) throws IOException {
            if (!session.client().get("/storage/nodes").findValuesAsText("error").stream()
                    .allMatch(String::isEmpty)) {
                throw Failure.of(
                        ExitCode.UNAVAILABLE,
                        "a storage node does not answer, and may have other data that needs this key; start it first");
            }
            for (String query : List.of("", "?deleted=true")) {
                for (JsonNode other :
                        session.client().get(VolumeCommands.VOLUMES + query).path("items")) {
                    boolean sharesKey = volume.hasNonNull("group")
                                    && other.path("group").equals(volume.path("group"))
                            || secret.equals(other.at("/encryption/keySecret").textValue());
                    if (sharesKey && !other.path("name").asText().equals(name)) {
                        throw Failure.of(
                                ExitCode.CONFLICT,
                                "volume " + other.path("name").asText() + " needs the key in Secret " + secret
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
