package io.moorage.operator.common;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A schedule as in crontab(5), with five fields or a macro such as @daily, in a time zone. Immutable.
 *
 * <p>Daylight saving time is handled as in cron(8). If the schedule names its hours, a time that is skipped is due when the clock jumps,
 * and a time that repeats is due only the first time. The library cron-utils would omit the skipped time and run the repeated one twice, so
 * it gets wall clock times without a zone.
 */
public final class CronSchedule {
    private static final Map<String, String> MACROS = Map.of(
            "@hourly", "0 * * * *",
            "@daily", "0 0 * * *",
            "@midnight", "0 0 * * *",
            "@weekly", "0 0 * * 0",
            "@monthly", "0 0 1 * *",
            "@yearly", "0 0 1 1 *",
            "@annually", "0 0 1 1 *");

    private final ExecutionTime times;
    private final ZoneId zone;
    private final boolean namesHours;

    private CronSchedule(ExecutionTime times, ZoneId zone, boolean namesHours) {
        this.namesHours = namesHours;
        this.times = times;
        this.zone = zone;
    }

    /** @throws IllegalArgumentException the schedule or the time zone is invalid; the message says why */
    public static CronSchedule parse(String schedule, String timeZone) {
        ZoneId zone;
        try {
            zone = ZoneId.of(timeZone);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "time zone '" + timeZone + "' is unknown: use a name from the IANA"
                            + " database, such as Europe/Berlin",
                    e);
        }
        String text = schedule.trim();
        String fields = MACROS.getOrDefault(text.toLowerCase(Locale.ROOT), text).toUpperCase(Locale.ROOT);
        CronParser parser = new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));
        return new CronSchedule(
                ExecutionTime.forCron(parser.parse(fields).validate()), zone, !fields.split("\\s+")[1].startsWith("*"));
    }

    public ZoneId zone() {
        return zone;
    }

    /** The next time after an instant; empty if there is none. */
    public Optional<Instant> after(Instant instant) {
        return search(start(instant), times::nextExecution, time -> time.isAfter(instant));
    }

    /** The last time before or at an instant; empty if there is none. */
    public Optional<Instant> atOrBefore(Instant instant) {
        ZonedDateTime start = start(instant.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1));
        // In a repeated hour, later wall clock times have passed already.
        ZoneOffsetTransition overlap = zone.getRules().getTransition(start.toLocalDateTime());
        return search(
                namesHours && overlap != null ? start.minus(overlap.getDuration()) : start,
                times::lastExecution,
                time -> !time.isAfter(instant));
    }

    private ZonedDateTime start(Instant instant) {
        return namesHours ? instant.atZone(zone).withZoneSameLocal(ZoneOffset.UTC) : instant.atZone(zone);
    }

    private Optional<Instant> search(
            ZonedDateTime start, Function<ZonedDateTime, Optional<ZonedDateTime>> step, Predicate<Instant> isWanted) {
        return Stream.iterate(step.apply(start), Optional::isPresent, time -> time.flatMap(step))
                .map(time -> namesHours
                        ? firstInstantOf(time.get().toLocalDateTime())
                        : time.get().toInstant())
                .filter(isWanted)
                .findFirst();
    }

    private Instant firstInstantOf(LocalDateTime wallClock) {
        ZoneOffsetTransition transition = zone.getRules().getTransition(wallClock);
        return transition != null && transition.isGap()
                ? transition.getInstant()
                : wallClock.atZone(zone).toInstant();
    }

    /**
     * Finds mistakes that the schema of the custom resource cannot: an unknown time zone, a range that runs backwards,
     * a day that no year has. Empty if there is none.
     */
    public static Optional<String> findMistake(String schedule, String timeZone, Instant now) {
        try {
            return parse(schedule, timeZone).after(now).isPresent()
                    ? Optional.empty()
                    : Optional.of(
                            "schedule '" + schedule + "' is never due, because no year has such a day; change it");
        } catch (IllegalArgumentException e) {
            return Optional.of("schedule '" + schedule + "' in time zone '" + timeZone + "': " + e.getMessage());
        }
    }
}
