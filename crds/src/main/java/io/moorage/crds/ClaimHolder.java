package io.moorage.crds;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Who holds the exclusive mount of a claim. The CSI driver writes it into the name of the lease's holder, and the operator reads it. */
@NullMarked
public record ClaimHolder(String namespace, String machine) {
    /** The attribute of a PersistentVolume that is "true" if its pods get an exclusive mount. */
    public static final String EXCLUSIVE = "exclusive";

    /** An API server adds the user. */
    private static final Pattern STORED =
            Pattern.compile("(the pods of namespace ([-a-z0-9]+) on machine ([-.a-z0-9]+)) \\(user '.*'\\)");

    /** A former driver cuts the name off at this length, so its end may be the name of another machine. */
    private static final int CUT_LENGTH = 128;

    /** Returns the name for the lease. It has at most 350 characters. */
    public String name() {
        return "the pods of namespace " + namespace + " on machine " + machine;
    }

    /** Reads the holder's name of a lease. Returns empty unless it certainly names a machine. */
    public static Optional<ClaimHolder> parse(String holderName) {
        Matcher parts = STORED.matcher(holderName);
        return parts.matches() && parts.group(1).length() != CUT_LENGTH
                ? Optional.of(new ClaimHolder(parts.group(2), parts.group(3)))
                : Optional.empty();
    }
}
