package io.moorage.cli.files;

import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.PointInTime;
import io.moorage.protocol.SnapshotNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Clock;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which earlier state the text after the @ of a path names. A snapshot of that name comes first, because 2026-12-26 is a valid
 * name. A time becomes absolute, so that all requests of a command read the same state.
 */
@NullMarked
public final class StateNames {
    private static final DateTimeFormatter MOMENT = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss xx", Locale.ROOT);

    private final BiPredicate<String, String> hasSnapshot;
    private final Supplier<Clock> clock;
    private final Consumer<String> notes;

    /**
     * Creates an instance that reads times without a zone in the zone of the clock.
     *
     * @param hasSnapshot takes a volume and a name; called only for names that are also times
     * @param clock called only for times, because loading the time zones delays a command
     * @param notes receives the moment that a time without a zone was taken for
     */
    StateNames(BiPredicate<String, String> hasSnapshot, Supplier<Clock> clock, Consumer<String> notes) {
        this.hasSnapshot = hasSnapshot;
        this.clock = clock;
        this.notes = notes;
    }

    /** Returns an instance that asks the session's cluster for snapshots. */
    public static StateNames of(Session session) {
        return new StateNames(
                (volume, name) -> hasSnapshot(session, volume, name), StateNames::localClock, session::info);
    }

    /** Returns an instance that takes every valid name for a snapshot, as the commands that create and delete them must. */
    static StateNames offline() {
        return new StateNames((volume, name) -> true, StateNames::localClock, note -> {});
    }

    @SuppressWarnings("JavaTimeDefaultTimeZone") // Users type times in their own zone, in which `ls` prints them.
    private static Clock localClock() {
        return Clock.systemDefaultZone();
    }

    private static boolean hasSnapshot(Session session, String volume, String name) {
        try {
            return session.client().snapshots(volume).list().stream()
                    .anyMatch(snapshot -> snapshot.name().equals(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the length of the state in STATE[:PATH]. The colons of a time belong to the state. */
    int length(String volume, String text) {
        int colon = text.indexOf(':');
        String name = colon < 0 ? text : text.substring(0, colon);
        int time = PointInTime.lengthBeforeColon(text);
        boolean isTime = time > name.length() && !(SnapshotNames.isValid(name) && hasSnapshot.test(volume, name));
        return isTime ? time : name.length();
    }

    /** Returns the name of a snapshot, or a time in UTC. */
    public String resolve(String volume, String text) {
        if (PointInTime.isTime(text)) {
            return time(text).toString();
        }
        if (PointInTime.isTimeOrName(text) && !hasSnapshot.test(volume, text)) {
            return time(text, " (" + volume + " has no snapshot of that name)").toString();
        }
        return text;
    }

    /**
     * Reads a time, and tells the user the moment if it has no zone.
     *
     * @throws Failure if the text is not a time, or is ambiguous
     */
    public Instant time(String text) {
        return time(text, "");
    }

    private Instant time(String text, String remark) {
        try {
            Clock local = clock.get();
            Instant time = PointInTime.parse(text, local.instant().truncatedTo(ChronoUnit.MILLIS), local.getZone());
            if (PointInTime.lacksZone(text)) {
                notes.accept("taking " + text + " as " + MOMENT.format(time.atZone(local.getZone())) + remark);
            }
            return time;
        } catch (IllegalArgumentException e) {
            throw Failure.usage(String.valueOf(e.getMessage()));
        }
    }
}
