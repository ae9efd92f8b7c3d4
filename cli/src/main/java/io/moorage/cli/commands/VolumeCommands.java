package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Session;
import io.moorage.cli.Table;
import io.moorage.cli.Units;
import io.moorage.cli.rest.ApiClient.Answer;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "volume",
        description = "Creates, clones, lists, shows, changes and deletes volumes.",
        subcommands = {
            VolumeCommands.Create.class,
            CloneCommand.class,
            VolumeCommands.Ls.class,
            VolumeCommands.Show.class,
            VolumeCommands.Update.class,
            AnalyzeCommand.class,
            VolumeCommands.Unreadable.class,
            MountLeaseCommands.Ls.class,
            MountLeaseCommands.End.class,
            KeyCommands.Encrypt.class,
            KeyCommands.Rotate.class,
            KeyCommands.Erase.class,
            VolumeCommands.Rm.class
        })
public final class VolumeCommands extends CliCommand.Group {
    static final String VOLUMES = "/storage/volumes";
    /** The change is recorded, and the operator has yet to carry it out. */
    private static final int ACCEPTED = 202;

    static String path(String name) {
        return VOLUMES + "/" + PercentCoding.encodePath(name);
    }

    static String reason(JsonNode volume) {
        return volume.path("status").path("reason").asText();
    }

    static String checkAgain(Session session, String name) {
        return "; check again with `" + session.moorage() + " volume show " + name + "`";
    }

    /** The query parameter that makes the API server wait for a change: for --timeout, but at most 30 s. */
    static String waitParameter(Duration timeout) {
        return "wait=" + Math.min(timeout.toSeconds(), 30) + "s";
    }

    private static String describeTree(JsonNode tree) {
        if (!tree.path("ready").asBoolean()) {
            return "soon: its keys are being arranged as a tree";
        }
        long misfits = tree.path("misfits").asLong();
        return misfits == 0
                ? "yes"
                : "yes; " + Units.count(misfits, "key", "keys") + " did not fit into the tree, see `moorage fsck`";
    }

    private static String quota(JsonNode quota) {
        long bytes = quota.path("bytes").asLong();
        long entries = quota.path("entries").asLong();
        if (bytes == 0 && entries == 0) {
            return "-";
        }
        return (bytes == 0 ? "" : ByteSize.format(bytes))
                + (bytes != 0 && entries != 0 ? ", " : "")
                + (entries == 0 ? "" : Units.count(entries, "entry", "entries"));
    }

    /** Settings that can be given when a volume is created, and changed later. */
    static final class Settings {
        @Option(
                names = "--quota",
                paramLabel = "SIZE",
                description = "maximum size of all files together, such as 10GiB; 0 for no limit")
        private String quota;

        @Option(
                names = "--quota-entries",
                paramLabel = "N",
                description = "maximum number of files and keys; 0 for no limit")
        private Long quotaEntries;

        @Option(
                names = "--consistency",
                paramLabel = "LEVEL",
                description = "consistency of reads: strong, quorum or eventual")
        private String consistency;

        @Option(
                names = "--compression",
                paramLabel = "CODEC",
                description = "none, lz4 (the default of new volumes) or zstd")
        private String compression;

        @Option(names = "--deduplication", negatable = true, description = "store equal pieces of data only once")
        private Boolean deduplication;

        @Option(
                names = "--erasure-coding",
                paramLabel = "CODE",
                description = "replace the copies of older data by shards: auto, k+m such as 4+2, or off")
        private String erasureCoding;

        @Option(names = "--mountable", description = "arrange the keys as a tree that can be mounted; cannot be undone")
        private boolean mountable;

        @Option(
                names = "--history-window",
                paramLabel = "TIME",
                description = "how long every earlier state stays readable, such as 24h; 0 discards that history")
        private Duration historyWindow;

        @Option(names = "--label", paramLabel = "NAME=VALUE", description = "label; can be repeated")
        private Map<String, String> labels;

        @Mixin
        private RateLimitOptions rateLimits;

        Map<String, Object> json() {
            Map<String, Object> json = new LinkedHashMap<>();
            Map<String, Object> quotas = new LinkedHashMap<>();
            if (quota != null) {
                quotas.put("bytes", Units.parseSize("--quota", quota));
            }
            if (quotaEntries != null) {
                quotas.put("entries", quotaEntries);
            }
            if (!quotas.isEmpty()) {
                json.put("quota", quotas);
            }
            rateLimits.addTo(json);
            if (consistency != null) {
                json.put("consistency", consistency);
            }
            if (compression != null) {
                json.put("compression", compression);
            }
            if (deduplication != null) {
                json.put("deduplication", deduplication);
            }
            if (erasureCoding != null) {
                json.put("erasureCoding", erasureCoding);
            }
            if (mountable) {
                json.put("mountable", true);
            }
            if (historyWindow != null) {
                json.put("historyWindowSeconds", historyWindow.plusMillis(999).toSeconds());
            }
            if (labels != null) {
                json.put("labels", labels);
            }
            return json;
        }
    }

    @Command(
            name = "create",
            description = "Creates a volume. Succeeds also if one with the same settings exists already.")
    static final class Create extends CliCommand {
        @Mixin
        private Settings settings;

        @Parameters(paramLabel = "NAME", description = "lower-case letters, digits and '-'")
        private String name;

        @Option(
                names = "--replicas",
                paramLabel = "N",
                description = "number of copies: 1, 3 or 5 (default: 3, or 1 in a cluster with fewer nodes)")
        private Integer replicas;

        @Mixin
        private KeyCommands.KeyOptions keys;

        @Override
        protected ExitCode run() throws IOException {
            Map<String, Object> body = new LinkedHashMap<>();
            body.put("name", name);
            if (replicas != null) {
                body.put("replicas", replicas);
            }
            body.putAll(settings.json());
            Optional<WrappingKeySecret> key = keys.secret(session, name);
            key.ifPresent(secret -> body.put("encryption", Map.of("keySecret", secret.name())));
            // An encrypted volume needs a new group.
            ApiRequest request = ApiRequest.of("POST", VOLUMES + (key.isPresent() ? "?wait=30s" : ""))
                    .json(body);
            Answer<JsonNode> answer =
                    key.isPresent() ? key.get().send(request) : session.client().exchange(request);
            JsonNode volume = answer.body();
            if (answer.status() == ACCEPTED) {
                if (key.isEmpty() || volume.at("/status/phase").asText().equals("Pending")) {
                    session.printAnswer(
                            volume,
                            "volume " + name + " is not ready yet: " + reason(volume) + checkAgain(session, name));
                    return ExitCode.UNAVAILABLE;
                }
                // It has adopted data, which is being encrypted.
                volume = new EncryptionWait(session, name, timeout()).await(volume, state -> true);
            }
            long entries = volume.at("/usage/entries").asLong();
            session.printAnswer(
                    volume,
                    answer.status() != HttpURLConnection.HTTP_OK && entries > 0
                            ? "volume " + name + " is back with " + Units.count(entries, "entry", "entries")
                                    + "; see its settings: " + session.moorage() + " volume show " + name
                            : "volume " + name + " has "
                                    + Units.count(volume.path("replicas").asLong(), "replica", "replicas")
                                    + "; store a file in it: " + session.moorage() + " put FILE " + name + ":");
            return ExitCode.DONE;
        }
    }

    @Command(name = "ls", description = "Lists volumes with their size, quota and state.")
    static final class Ls extends CliCommand {
        @Option(
                names = "--deleted",
                description = "list deleted volumes whose data is still stored. `volume create` brings one back, and"
                        + " `volume rm --force` deletes its data at once")
        private boolean deleted;

        @Override
        protected ExitCode run() throws IOException {
            JsonNode volumes = session.client()
                    .get(VOLUMES + (deleted ? "?deleted=true" : ""))
                    .path("items");
            if (session.json()) {
                session.printJson(volumes);
                return ExitCode.DONE;
            }
            if (deleted) {
                Table table = new Table().row("NAME", "ENTRIES", "SIZE", "STATUS");
                for (JsonNode volume : volumes) {
                    table.row(
                            volume.path("name").asText(),
                            volume.path("usage").path("entries").asLong(),
                            ByteSize.format(volume.path("usage").path("bytes").asLong()),
                            reason(volume));
                }
                session.print(table);
                return ExitCode.DONE;
            }
            Table table = new Table().row("NAME", "STATUS", "REPLICAS", "ENTRIES", "SIZE", "QUOTA", "CONSISTENCY");
            for (JsonNode volume : volumes) {
                table.row(
                        volume.path("name").asText(),
                        volume.path("status").path("phase").asText(),
                        volume.path("replicas").asInt(),
                        volume.path("usage").path("entries").asLong(),
                        ByteSize.format(volume.path("usage").path("bytes").asLong()),
                        quota(volume.path("quota")),
                        volume.path("consistency").asText());
            }
            session.print(table);
            if (volumes.isEmpty()) {
                session.info("No volumes yet. Create one: " + session.moorage() + " volume create NAME");
            }
            return ExitCode.DONE;
        }
    }

    @Command(name = "show", description = "Shows a volume's settings, size and replicas.")
    static final class Show extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            JsonNode volume = session.client().get(path(name));
            if (session.json()) {
                session.printJson(volume);
                return ExitCode.DONE;
            }
            JsonNode usage = volume.path("usage");
            JsonNode status = volume.path("status");
            Table table = new Table()
                    .row("name", volume.path("name").asText())
                    .row(
                            "status",
                            status.path("phase").asText() + (reason(volume).isEmpty() ? "" : ": " + reason(volume)))
                    .row("entries", usage.path("entries").asLong())
                    .row("size", ByteSize.format(usage.path("bytes").asLong()))
                    .row(
                            "stored",
                            ByteSize.format(usage.path("storedBytes").asLong())
                                    + (volume.at("/redundancy/codedBytes").asLong() > 0
                                            ? " before copies and parity"
                                            : " on each replica"))
                    .row("quota", quota(volume.path("quota")))
                    .row("rate limits", RateLimitOptions.describe(volume))
                    .row("consistency", volume.path("consistency").asText())
                    .row("versioning", volume.path("versioning").asText())
                    .row("compression", volume.path("compression").asText())
                    .row("deduplication", volume.path("deduplication").asBoolean() ? "on" : "off")
                    .row("erasure coding", RedundancyText.coding(volume))
                    .row("may lose", RedundancyText.losses(volume))
                    .row("created", volume.path("createdAt").asText())
                    .row("group", volume.path("group").asText());
            if (volume.path("mountable").asBoolean()) {
                table.row("mountable", describeTree(volume.path("tree")));
            }
            if (usage.path("coldBytes").asLong() > 0) {
                table.row("cold", ByteSize.format(usage.path("coldBytes").asLong()) + " in a cold store");
            }
            if (usage.path("outdatedExtents").asLong() > 0) {
                table.row(
                        "rewriting",
                        usage.path("outdatedExtents") + " of " + usage.path("extents") + " extents are left");
            }
            if (usage.path("borrowedBytes").asLong() > 0) {
                table.row(
                        "borrowed", ByteSize.format(usage.path("borrowedBytes").asLong()) + ", stored by its source");
            }
            if (volume.has("encryption")) {
                table.row("encryption", volume.at("/encryption/message").asText());
            }
            if (volume.hasNonNull("historySince")) {
                Duration window =
                        Duration.ofSeconds(volume.path("historyWindowSeconds").asLong());
                table.row(
                        "history",
                        Units.duration(window) + ", back to "
                                + volume.path("historySince").asText());
            }
            volume.path("labels")
                    .properties()
                    .forEach(label -> table.row(
                            "label", label.getKey() + "=" + label.getValue().asText()));
            status.path("replicas").forEach(replica -> table.row("replica", StatusCommand.describeReplica(replica)));
            session.print(table);
            return ExitCode.DONE;
        }
    }

    @Command(name = "set", description = "Changes the settings of a volume. New labels replace all present ones.")
    static final class Update extends CliCommand {
        @Mixin
        private Settings settings;

        @Parameters(paramLabel = "NAME", description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            Map<String, Object> changes = settings.json();
            if (changes.isEmpty()) {
                throw Failure.usage(
                        "nothing to change: give --quota, --quota-entries, --requests-per-second, --bytes-per-second, --consistency, --compression, --deduplication, --erasure-coding, --mountable, --history-window or --label");
            }
            Answer<JsonNode> answer = session.client()
                    .exchange(ApiRequest.of("PATCH", path(name) + "?" + waitParameter(timeout()))
                            .json(changes));
            boolean done = answer.status() != ACCEPTED;
            session.printAnswer(
                    answer.body(),
                    done
                            ? "volume " + name + " is changed"
                            : "the change of volume " + name + " is recorded, but not in effect yet: "
                                    + reason(answer.body()) + checkAgain(session, name));
            return done ? ExitCode.DONE : ExitCode.UNAVAILABLE;
        }
    }

    @Command(
            name = "unreadable",
            description = {
                "Lists files with bytes that no replica can provide, for example after a majority was lost.",
                "",
                "It checks all files of the volume, but does not read them: bytes count as readable if a replica has"
                        + " them"
                        + " and has not found them damaged."
            })
    static final class Unreadable extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            List<JsonNode> files = new ArrayList<>();
            Set<String> silent = new TreeSet<>();
            JsonNode page;
            String after = "";
            do {
                page = session.client().get(path(name) + "/unreadable?startAfter=" + PercentCoding.encode(after));
                page.path("items").forEach(files::add);
                page.path("silent").forEach(node -> silent.add(node.asText()));
                after = page.path("next").asText();
            } while (page.path("truncated").asBoolean());
            if (session.json()) {
                session.printJson(Map.of("items", files, "silent", silent));
                return ExitCode.DONE;
            }
            if (!files.isEmpty()) {
                Table table = new Table().row("LOST", "SIZE", "KEY");
                files.forEach(file -> table.row(
                        ByteSize.format(file.path("lostBytes").asLong()),
                        ByteSize.format(file.path("size").asLong()),
                        file.path("key").asText()));
                session.print(table);
            }
            session.info(Units.count(files.size(), "file", "files") + " of volume " + name + " cannot be read");
            if (!silent.isEmpty()) {
                session.info("These nodes did not answer; they may have some of the missing bytes: "
                        + String.join(", ", silent));
            }
            return ExitCode.DONE;
        }
    }

    @Command(name = "rm", description = "Deletes a volume, if it is empty.")
    static final class Rm extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the volume")
        private String name;

        @Option(names = "--force", description = "also delete the files in it")
        private boolean force;

        private record Result(String name, boolean removed) {}

        @Override
        protected ExitCode run() throws IOException {
            JsonNode remaining;
            try {
                remaining = session.client().delete(ApiRequest.of("DELETE", path(name) + "?force=" + force));
            } catch (Failure e) {
                throw e.problem().equals("not-empty")
                        ? e.withMessage(e.getMessage() + "; --force deletes the volume with everything in it")
                        : e;
            }
            boolean removed = !remaining.isObject();
            session.printAnswer(
                    new Result(name, removed),
                    "volume " + name
                            + (removed
                                    ? " is deleted"
                                    : " is being deleted: " + reason(remaining) + checkAgain(session, name)));
            return removed ? ExitCode.DONE : ExitCode.UNAVAILABLE;
        }
    }
}
