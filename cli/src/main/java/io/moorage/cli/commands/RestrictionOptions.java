package io.moorage.cli.commands;

import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that restrict a user. Each getter returns null if its option is not given, and "" for the value none. */
@NullMarked
final class RestrictionOptions {
    private static final String NONE = "none";

    @Option(
            names = "--policy",
            paramLabel = "FILE",
            description =
                    "the user's own policy in JSON, or none; the user may do only what it allows, and needs no grant")
    private @Nullable String policy;

    @Option(
            names = "--permissions-boundary",
            paramLabel = "FILE",
            description = "a second policy that must also allow each request, or none")
    private @Nullable String boundary;

    @Option(
            names = "--expiration-time",
            paramLabel = "TIME",
            description = "time from which the user counts as suspended, such as 2030-12-31T23:00:00Z, or none")
    private @Nullable String expirationTime;

    boolean isEmpty() {
        return policy == null && boundary == null && expirationTime == null;
    }

    @Nullable
    String policy() throws IOException {
        return read("--policy", policy);
    }

    @Nullable
    String boundary() throws IOException {
        return read("--permissions-boundary", boundary);
    }

    @Nullable
    String expirationTime() {
        if (expirationTime == null) {
            return null;
        }
        try {
            return expirationTime.equals(NONE)
                    ? ""
                    : Instant.parse(expirationTime).toString();
        } catch (DateTimeParseException e) {
            throw Failure.usage("--expiration-time is '" + expirationTime
                    + "'; write a time with its zone, such as 2030-12-31T23:00:00Z, or none");
        }
    }

    private static @Nullable String read(String option, @Nullable String file) throws IOException {
        if (file == null) {
            return null;
        }
        if (file.equals(NONE)) {
            return "";
        }
        String json = UserText.read(UserText.path(file));
        // An empty text would remove the policy.
        if (json.isBlank()) {
            throw Failure.usage(option + " names the empty file " + file + "; write a policy into it");
        }
        return json;
    }
}
