package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Session;
import io.moorage.cli.TerminalText;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.cli.rest.RequestBody;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "kv",
        description = {
            "Reads and writes keys with values of at most 1 MiB.",
            "",
            "A key is the same as a file of that name, with compare-and-swap, transactions, locks and a change feed."
        },
        subcommands = {
            KvCommands.Put.class,
            KvCommands.Get.class,
            KvCommands.Cas.class,
            KvCommands.Del.class,
            KvCommands.Ls.class,
            KvCommands.Watch.class,
            KvCommands.Txn.class,
            KvLockCommand.class
        })
public final class KvCommands extends CliCommand.Group {
    private static final String BASE64_PREFIX = "base64:";
    private static final int MAX_TRANSACTION_BYTES = 6 << 20;
    private static final int KEYS_PER_PAGE = 1000;
    private static final int CHANGES_PER_PAGE = 500;

    /** Parses VOLUME:KEY. */
    static RemotePath parseKey(String place) {
        return requireKey(RemotePath.parse(place));
    }

    private static RemotePath requireKey(RemotePath path) {
        if (path.isVolume()) {
            throw Failure.usage("'" + path + "' does not name a key; write VOLUME:KEY");
        }
        return path;
    }

    static String url(RemotePath path) {
        return "/kv/" + PercentCoding.encodePath(path.volume()) + "/" + PercentCoding.encodePath(path.key());
    }

    /** Returns the bytes of a value argument; "-" stands for standard input. */
    private static byte[] readValue(Session session, String argument) throws IOException {
        if (!argument.equals("-")) {
            return argument.getBytes(StandardCharsets.UTF_8);
        }
        byte[] bytes = session.console().in().readNBytes(StoreLimits.MAX_VALUE_BYTES + 1);
        if (bytes.length > StoreLimits.MAX_VALUE_BYTES) {
            throw Failure.usage(
                    "the value has more than " + StoreLimits.MAX_VALUE_BYTES + " bytes; store it with `moorage put`");
        }
        return bytes;
    }

    /** Formats the value in an API answer. Binary values, and text that looks like one, are shown in Base64. */
    private static String formatValue(JsonNode node) {
        if (node.has("valueBase64")) {
            return BASE64_PREFIX + node.path("valueBase64").asText();
        }
        String text = node.path("value").asText("");
        return text.startsWith(BASE64_PREFIX)
                ? BASE64_PREFIX + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8))
                : text;
    }

    @Command(name = "put", description = "Writes a value, and prints the one that it replaced.")
    static final class Put extends CliCommand {
        @Parameters(index = "0", paramLabel = "VOLUME:KEY", description = "key to write")
        private String place;

        @Parameters(index = "1", paramLabel = "VALUE", description = "the value, or - for standard input")
        private String value;

        @Option(names = "--lease", paramLabel = "ID", description = "delete the key when this lease expires")
        private String lease;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseKey(place);
            byte[] bytes = readValue(session, value);
            JsonNode answer = session.client()
                    .send(ApiRequest.of(
                                    "PUT", url(path) + (lease == null ? "" : "?lease=" + PercentCoding.encode(lease)))
                            .body(RequestBody.of(bytes)));
            session.printAnswer(
                    answer,
                    "version " + answer.path("version").asText()
                            + (answer.has("previous")
                                    ? "; the previous value was: " + formatValue(answer.path("previous"))
                                    : "; the key is new"));
            return ExitCode.DONE;
        }
    }

    @Command(name = "get", description = "Prints a value to standard output, byte for byte.")
    static final class Get extends CliCommand {
        @Parameters(paramLabel = "VOLUME:KEY", description = "key to read")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = requireKey(RemotePath.parseSource(place, session));
            ApiRequest request = ApiRequest.of("GET", url(path) + path.query());
            if (session.json()) {
                session.printJson(session.client().send(request.header("Accept", "application/json")));
            } else {
                byte[] value = session.client()
                        .call(() -> request, (response, activity) -> BodySubscribers.ofByteArray())
                        .body();
                session.console().bytes().write(value, 0, value.length);
            }
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "cas",
            description =
                    "Compare-and-swap: writes a value if the present one is as expected. Otherwise the exit code is 4.")
    static final class Cas extends CliCommand {
        @Parameters(index = "0", paramLabel = "VOLUME:KEY", description = "key to write")
        private String place;

        @Parameters(index = "1", paramLabel = "VALUE", description = "the new value, or - for standard input")
        private String value;

        @ArgGroup(multiplicity = "1")
        private Expected expected;

        static final class Expected {
            @Option(names = "--expect", paramLabel = "VALUE", description = "expected value")
            private String value;

            @Option(names = "--expect-version", paramLabel = "VERSION", description = "expected version")
            private String version;

            @Option(names = "--absent", description = "expect that the key does not exist")
            private boolean absent;
        }

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseKey(place);
            Map<String, Object> body = new LinkedHashMap<>();
            body.put("valueBase64", Base64.getEncoder().encodeToString(readValue(session, value)));
            if (expected.value != null) {
                body.put(
                        "expectedValueBase64",
                        Base64.getEncoder().encodeToString(expected.value.getBytes(StandardCharsets.UTF_8)));
            } else if (expected.version != null) {
                body.put("expectedVersion", expected.version);
            } else {
                body.put("expectedAbsent", true);
            }
            // Not idempotent: a second attempt would find the value of the first.
            JsonNode answer = session.client()
                    .send(ApiRequest.of("POST", url(path) + "?op=cas")
                            .json(body)
                            .notIdempotent());
            boolean swapped = answer.path("swapped").asBoolean();
            if (session.json()) {
                session.printJson(answer);
                return swapped ? ExitCode.DONE : ExitCode.CONFLICT;
            }
            if (!swapped) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        answer.has("current")
                                ? place + " has version "
                                        + answer.path("version").asText() + ": "
                                        + TerminalText.escape(formatValue(answer.path("current")))
                                : "there is no " + place);
            }
            session.info("version " + answer.path("version").asText());
            return ExitCode.DONE;
        }
    }

    @Command(name = "del", description = "Deletes a key, and prints its value.")
    static final class Del extends CliCommand {
        @Parameters(paramLabel = "VOLUME:KEY", description = "key to delete")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            JsonNode answer = session.client().send(ApiRequest.of("DELETE", url(parseKey(place))));
            session.printAnswer(
                    answer,
                    answer.path("existed").asBoolean()
                            ? "deleted; the value was: " + formatValue(answer.path("previous"))
                            : "there was no such key");
            return ExitCode.DONE;
        }
    }

    @Command(name = "ls", description = "Lists keys with their versions and values, separated by tabs.")
    static final class Ls extends CliCommand {
        @Parameters(paramLabel = "VOLUME[:PREFIX]", description = "list only keys that start with the prefix")
        private String place;

        @Option(names = "--keys-only", description = "do not print values")
        private boolean keysOnly;

        @Option(
                names = "--limit",
                paramLabel = "N",
                defaultValue = "1000",
                description = "maximum number of keys (default: ${DEFAULT-VALUE})")
        private int limit;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath prefix = RemotePath.parseVolumeOrPath(place, session);
            String after = "";
            int left = limit;
            do {
                JsonNode page = session.client()
                        .get("/kv/" + PercentCoding.encodePath(prefix.volume())
                                + prefix.query("prefix=" + PercentCoding.encode(prefix.key())) + "&startAfter="
                                + PercentCoding.encode(after) + "&limit=" + Math.min(left, KEYS_PER_PAGE)
                                + (keysOnly ? "&keysOnly=true" : ""));
                for (JsonNode item : page.path("items")) {
                    String key = item.path("key").asText();
                    String version = item.path("version").asText();
                    if (session.json()) {
                        session.printVerbatim(item.toString());
                    } else {
                        session.printFields(
                                keysOnly ? List.of(key, version) : List.of(key, version, formatValue(item)));
                    }
                    left--;
                }
                after = page.path("next").asText("");
            } while (!after.isEmpty() && left > 0);
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "watch",
            description =
                    "Prints changes of keys and files as they happen: id, kind, key and value, separated by tabs.")
    static final class Watch extends CliCommand {
        @Parameters(paramLabel = "VOLUME[:PREFIX]", description = "watch only keys that start with the prefix")
        private String place;

        @Option(
                names = "--since",
                paramLabel = "POSITION",
                defaultValue = "now",
                description = "where to start: now, oldest, a version, or the id of the last change that you have seen"
                        + " (default: ${DEFAULT-VALUE})")
        private String since;

        @Option(names = "--count", paramLabel = "N", description = "end after so many changes (default: never)")
        private long count = Long.MAX_VALUE;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath prefix = RemotePath.parse(place.contains(":") ? place : place + ":");
            String position = since;
            long left = count;
            while (left > 0) {
                JsonNode page = session.client()
                        .get("/changes/" + PercentCoding.encodePath(prefix.volume()) + "?since="
                                + PercentCoding.encode(position) + "&prefix=" + PercentCoding.encode(prefix.key())
                                + "&wait=20s&limit=" + Math.min(left, CHANGES_PER_PAGE));
                for (JsonNode change : page.path("items")) {
                    if (session.json()) {
                        session.printVerbatim(change.toString());
                    } else {
                        session.printFields(fields(change));
                    }
                    left--;
                }
                session.console().bytes().flush();
                position = page.path("next").asText();
            }
            return ExitCode.DONE;
        }

        private static List<String> fields(JsonNode change) {
            List<String> fields = new ArrayList<>();
            for (String name : List.of("id", "kind", "key")) {
                fields.add(change.path(name).asText());
            }
            if (change.has("otherKey")) {
                fields.add(change.path("otherKey").asText());
            }
            if (change.has("value") || change.has("valueBase64")) {
                fields.add(formatValue(change));
            }
            return fields;
        }
    }

    @Command(
            name = "txn",
            description = {
                "Executes a transaction written in JSON, and prints the results as JSON.",
                "",
                "If all comparisons hold, it executes the operations in \"then\", otherwise those in \"else\", and"
                        + " the exit"
                        + " code is 4. Example, which creates the key a:",
                "  {\"compare\":[{\"key\":\"a\",\"version\":0}],",
                "   \"then\":[{\"kind\":\"put\",\"key\":\"a\",\"value\":\"1\"}],",
                "   \"else\":[{\"kind\":\"get\",\"key\":\"a\"}]}"
            })
    static final class Txn extends CliCommand {
        @Parameters(index = "0", paramLabel = "VOLUME", description = "volume of all keys in the transaction")
        private String volume;

        @Parameters(
                index = "1",
                paramLabel = "FILE",
                defaultValue = "-",
                description = "file with the transaction, or - for standard input (default: ${DEFAULT-VALUE})")
        private String file;

        @Override
        protected ExitCode run() throws IOException {
            JsonNode transaction;
            try (InputStream in =
                    file.equals("-") ? session.console().in() : Files.newInputStream(UserText.path(file))) {
                byte[] bytes = in.readNBytes(MAX_TRANSACTION_BYTES + 1);
                if (bytes.length > MAX_TRANSACTION_BYTES) {
                    throw Failure.usage("the transaction has more than " + MAX_TRANSACTION_BYTES + " bytes; split it");
                }
                transaction = Documents.readJson(bytes, JsonNode.class, "the transaction");
            } catch (Documents.InvalidException e) {
                throw Failure.usage(e.getMessage());
            }
            if (transaction == null) {
                throw Failure.usage("the transaction is empty; see `moorage kv txn --help`");
            }
            JsonNode answer = session.client()
                    .send(ApiRequest.of("POST", "/kv/" + PercentCoding.encodePath(volume) + "?op=txn")
                            .json(transaction)
                            .notIdempotent());
            session.printJson(answer);
            return answer.path("succeeded").asBoolean() ? ExitCode.DONE : ExitCode.CONFLICT;
        }
    }
}
