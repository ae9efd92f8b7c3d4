package io.moorage.protocol;

import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Why a volume refuses a command for the time being. The group remembers such a refusal, so a retry needs a new request number.
 *
 * <p>The texts cannot change: remembered refusals are replicated state, and released clients match their words.
 */
@NullMarked
public enum BusyVolume {
    RESTORING("' is being restored to an earlier state; try again when that is complete"),
    COPYING_CLONE(
            "' is a clone whose records are still being copied, and this operation needs all of them; try again later"),
    UNFINISHED_CLONE("' is a clone that is not complete yet; try again when it is ready");

    private final String afterName;

    BusyVolume(String afterName) {
        this.afterName = afterName;
    }

    public String message(String volume) {
        return "volume '" + volume + afterName;
    }

    /** Returns the cause that the message of an UNAVAILABLE failure names. */
    public static Optional<BusyVolume> namedIn(String message) {
        return Stream.of(values())
                .filter(cause -> message.contains(cause.afterName))
                .findFirst();
    }
}
