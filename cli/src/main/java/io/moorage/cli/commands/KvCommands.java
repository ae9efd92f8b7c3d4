package io.moorage.cli.commands;

import com.google.common.primitives.Longs;
import io.moorage.cli.files.EmptyInput;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.config.UserText;
import io.moorage.sdk.ChangeWatch;
import io.moorage.sdk.KeysClient;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.ChangeEvent;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.KeyTransaction;
import io.moorage.sdk.model.WithValue;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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

    /** Stands for the value of a large or encrypted file, which only {@code kv get} returns. */
    private static final String OMITTED = "(omitted)";

    private static final int MAX_TRANSACTION_BYTES = 6 << 20;
    private static final int KEYS_PER_PAGE = 1000;

    /** Parses VOLUME:KEY. */
    static RemotePath parseKey(String place) {
        return requireKey(RemotePath.parse(place));
    }

    private static long number(String option, String text) {
        Long number = Longs.tryParse(text.strip());
        if (number == null || number < 0) {
            throw Failure.usage(option + " '" + text + "' must be a whole number, as the cluster has shown it");
        }
        return number;
    }

    private static RemotePath requireKey(RemotePath path) {
        if (path.isVolume()) {
            throw Failure.usage("'" + path + "' does not name a key; write VOLUME:KEY");
        }
        return path;
    }

    /** Returns the bytes of a value argument; "-" stands for standard input. */
    private static byte[] readValue(Session session, String argument, RemotePath key, EmptyInput emptyInput)
            throws IOException {
        if (!argument.equals("-")) {
            emptyInput.checkUnused();
            return argument.getBytes(StandardCharsets.UTF_8);
        }
        session.interruption().leaves(() -> "nothing was stored");
        byte[] bytes = session.console().in().readNBytes(StoreLimits.MAX_VALUE_BYTES + 1);
        session.interruption().leaves(() -> "the key has its former value or the whole new one");
        if (bytes.length > StoreLimits.MAX_VALUE_BYTES) {
            throw Failure.usage(
                    "the value has more than " + StoreLimits.MAX_VALUE_BYTES + " bytes; store it with `moorage put`");
        }
        if (bytes.length == 0) {
            emptyInput.checkReplaces(session.client(), key);
        }
        return bytes;
    }

    /** Formats the value in an API answer. Binary values, and text that looks like one or like {@link #OMITTED}, are shown in Base64. */
    private static String formatValue(WithValue node) {
        if (node == null || !node.hasValue()) {
            return OMITTED;
        }
        if (node.valueBase64() != null) {
            return BASE64_PREFIX + node.valueBase64();
        }
        String text = node.text();
        return text.startsWith(BASE64_PREFIX) || text.equals(OMITTED)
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

        @Mixin
        private EmptyInput emptyInput;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseKey(place);
            byte[] bytes = readValue(session, value, path, emptyInput);
            KeysClient keys = path.keys(session.client());
            KeyEntry.Written answer =
                    lease == null ? keys.put(path.key(), bytes) : keys.put(path.key(), bytes, number("--lease", lease));
            session.printAnswer(
                    answer,
                    "version " + answer.version()
                            + (answer.previous() != null
                                    ? "; the previous value was: " + formatValue(answer.previous())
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
            KeyEntry entry = path.keys(session.client()).require(path.key());
            if (session.json()) {
                session.printJson(entry);
            } else {
                session.console().bytes().write(entry.bytes());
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

        @Mixin
        private EmptyInput emptyInput;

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
            KeyComparison test = KeyComparison.absent(path.key());
            if (expected.value != null) {
                test = KeyComparison.hasValue(path.key(), expected.value);
            } else if (expected.version != null) {
                test = KeyComparison.hasVersion(path.key(), number("--expect-version", expected.version));
            }
            byte[] bytes = readValue(session, value, path, emptyInput);
            KeyEntry.Swapped answer = path.keys(session.client()).compareAndSwap(test, bytes);
            boolean swapped = answer.swapped();
            if (session.json()) {
                session.printJson(answer);
                return swapped ? ExitCode.DONE : ExitCode.CONFLICT;
            }
            if (!swapped) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        answer.current() != null
                                ? place + " has version "
                                        + answer.version() + ": "
                                        + TerminalText.escape(formatValue(answer.current()))
                                : "there is no " + place);
            }
            session.info("version " + answer.version());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "del",
            aliases = {"rm", "delete"},
            description = "Deletes a key, and prints its value.")
    static final class Del extends CliCommand {
        @Parameters(paramLabel = "VOLUME:KEY", description = "key to delete")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseKey(place);
            KeyEntry.Written answer = path.keys(session.client()).delete(path.key());
            session.printAnswer(
                    answer,
                    answer.existed()
                            ? "deleted; the value was: " + formatValue(answer.previous())
                            : "there was no such key");
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "ls",
            aliases = "list",
            description = "Lists keys with their versions and values, separated by tabs.")
    static final class Ls extends CliCommand {
        @Parameters(paramLabel = "VOLUME[:PREFIX]", description = "list only keys that start with the prefix")
        private String place;

        @Option(names = "--keys-only", description = "do not print values")
        private boolean keysOnly;

        @Option(names = "--limit", paramLabel = "N", description = "maximum number of keys (default: all)")
        private long limit = Long.MAX_VALUE;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath prefix = RemotePath.parseVolumeOrPath(place, session);
            if (limit < 1) {
                throw Failure.usage("--limit is " + limit + "; it must be 1 or more, or omit it for all keys");
            }
            // One more key than the limit shows whether the list is complete.
            Iterator<KeyEntry> keys = prefix.keys(session.client())
                    .list(prefix.key(), keysOnly, (int) Math.min(limit, KEYS_PER_PAGE - 1) + 1)
                    .iterator();
            for (long left = limit; left > 0 && keys.hasNext(); left--) {
                print(keys.next());
            }
            if (keys.hasNext()) {
                session.console().out().flush();
                session.warn("more keys follow; omit --limit to list all");
            }
            return ExitCode.DONE;
        }

        private void print(KeyEntry item) {
            String version = Long.toString(item.version());
            if (session.json()) {
                session.printVerbatim(Wire.JSON.valueToTree(item).toString());
            } else {
                session.printFields(
                        keysOnly ? List.of(item.key(), version) : List.of(item.key(), version, formatValue(item)));
            }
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
            ChangeWatch watch = prefix.keys(session.client()).watch(prefix.key(), since);
            for (long left = count; left > 0; left--) {
                ChangeEvent change = watch.next();
                if (session.json()) {
                    session.printVerbatim(Wire.JSON.valueToTree(change).toString());
                } else {
                    session.printFields(fields(change));
                }
                session.console().bytes().flush();
            }
            return ExitCode.DONE;
        }

        private static List<String> fields(ChangeEvent change) {
            List<String> fields = new ArrayList<>(List.of(change.id(), change.kind(), change.key()));
            if (change.otherKey() != null) {
                fields.add(change.otherKey());
            }
            if (change.hasValue()) {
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
            KeyTransaction transaction;
            if (!file.equals("-") && Files.isDirectory(UserText.path(file))) {
                throw Failure.usage(file + " is a directory; name the file with the transaction");
            }
            try (InputStream in =
                    file.equals("-") ? session.console().in() : Files.newInputStream(UserText.path(file))) {
                byte[] bytes = in.readNBytes(MAX_TRANSACTION_BYTES + 1);
                if (bytes.length > MAX_TRANSACTION_BYTES) {
                    throw Failure.usage("the transaction has more than " + MAX_TRANSACTION_BYTES + " bytes; split it");
                }
                transaction = Documents.readJson(bytes, KeyTransaction.class, "the transaction");
            } catch (Documents.InvalidException e) {
                throw Failure.usage(e.getMessage());
            }
            if (transaction == null) {
                throw Failure.usage("the transaction is empty; see `moorage kv txn --help`");
            }
            KeyTransaction.Outcome answer = session.client().keys(volume).commit(transaction);
            session.printJson(answer);
            return answer.succeeded() ? ExitCode.DONE : ExitCode.CONFLICT;
        }
    }
}
