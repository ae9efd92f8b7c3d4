package io.moorage.console.web;

import io.moorage.api.errors.Problem;
import io.moorage.protocol.Hashes;
import io.moorage.sdk.internal.wire.Wire;
import java.io.IOException;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Optimistic locking for forms. A form's URL has a digest of the state that the form showed, in the parameter {@code shown}, and its action
 * changes only that state. The version of a resource would not do, because it also changes with the status. A request without
 * the parameter is unconditional.
 *
 * <p>The API tests the state within its compare-and-set ({@link io.moorage.api.http.InternalRequest#onlyIf}). Tags, access keys, and deletions
 * of users, volumes and snapshots are compared just before the write instead. {@code ConsoleConflictsTest} demands a case for each new form.
 */
@NullMarked
public final class ShownState {
    /** A conditional call of an API. */
    @FunctionalInterface
    public interface ConditionalWrite<T> {
        T run() throws IOException;
    }

    private ShownState() {}

    /** Returns the digest of values. Maps must be sorted, so that all API servers agree. */
    public static String of(@Nullable Object... values) {
        return HexFormat.of()
                .formatHex(Hashes.sha256(Wire.JSON.valueToTree(values).toString()), 0, 12);
    }

    public static boolean isSent(Visit visit) {
        return visit.fields().has("shown");
    }

    public static boolean matches(Visit visit, String digest) {
        return !isSent(visit) || visit.param("shown").equals(digest);
    }

    /**
     * Compares the state that the form showed with the present one.
     *
     * @param subject for the message, such as "the policy"
     * @throws Problem 409 if they differ
     */
    public static void check(Visit visit, String subject, String digest) {
        if (!matches(visit, digest)) {
            throw conflict(subject);
        }
    }

    /** Runs a write, and reports a failed condition as {@link #check} does. */
    public static <T> T write(String subject, ConditionalWrite<T> write) throws IOException {
        try {
            return write.run();
        } catch (Problem e) {
            throw e.status() == 412 ? conflict(subject) : e;
        }
    }

    public static Problem conflict(String subject) {
        return new Problem(
                409,
                "conflict",
                "nothing was done, because " + subject
                        + " has changed since this page showed it; copy what you typed, and reload the page");
    }
}
