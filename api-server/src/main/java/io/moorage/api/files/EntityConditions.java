package io.moorage.api.files;

import io.javalin.http.Context;
import io.moorage.api.errors.Problem;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Precondition;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Conditional requests (RFC 9110 §13). An entity tag is a version. Conditions of a read are decided here; those of a write go to the
 * store, which decides them in the same step as the write.
 */
public final class EntityConditions {
    /** No entry has this version. It stands for entity tags that Moorage never issued. */
    private static final long NO_VERSION = -1;

    /** The response to a conditional read. */
    enum Outcome {
        /** 200 or 206. */
        SEND,
        /** 304. */
        NOT_MODIFIED,
        /** 412. */
        FAILED
    }

    private EntityConditions() {}

    /** If-Match and If-None-Match of a write. */
    public static Precondition ofWrite(Context context) {
        Precondition.Builder condition = Precondition.newBuilder();
        versions(context, "If-Match").ifPresent(versions -> {
            if (versions.isEmpty()) {
                condition.setMustExist(true);
            } else {
                condition.addAllVersionAnyOf(versions);
            }
        });
        versions(context, "If-None-Match").ifPresent(versions -> {
            if (versions.isEmpty()) {
                condition.setMustNotExist(true);
            } else {
                condition.addAllVersionNoneOf(versions);
            }
        });
        return condition.build();
    }

    /** Evaluates the conditions of a read in the order of RFC 9110 §13.2.2. */
    static Outcome ofRead(Context context, Entry entry) {
        Optional<List<Long>> match = versions(context, "If-Match");
        if (match.isPresent()) {
            if (!matches(match.get(), entry)) {
                return Outcome.FAILED;
            }
        } else {
            Optional<Instant> unmodified = date(context.header("If-Unmodified-Since"));
            if (unmodified.isPresent()
                    && modifiedSeconds(entry) > unmodified.get().getEpochSecond()) {
                return Outcome.FAILED;
            }
        }
        Optional<List<Long>> noneMatch = versions(context, "If-None-Match");
        boolean unchanged = noneMatch.isPresent()
                ? matches(noneMatch.get(), entry)
                : date(context.header("If-Modified-Since"))
                        .filter(date -> modifiedSeconds(entry) <= date.getEpochSecond())
                        .isPresent();
        return unchanged ? Outcome.NOT_MODIFIED : Outcome.SEND;
    }

    private static boolean matches(List<Long> versions, Entry entry) {
        return versions.isEmpty() || versions.contains(entry.getVersion());
    }

    /** Whether If-Range (RFC 9110 §13.1.5) allows to honour the Range header. */
    static boolean allowsRange(Context context, Entry entry) {
        String ifRange = context.header("If-Range");
        if (ifRange == null) {
            return true;
        }
        if (ifRange.startsWith("\"") || ifRange.startsWith("W/")) {
            return ifRange.equals(EntryJson.etag(entry));
        }
        return date(ifRange)
                .filter(date -> modifiedSeconds(entry) == date.getEpochSecond())
                .isPresent();
    }

    /** The versions that a header names: empty if there is no such header, an empty list for "*". */
    private static Optional<List<Long>> versions(Context context, String header) {
        String value = context.header(header);
        if (value == null) {
            return Optional.empty();
        }
        List<Long> versions = new ArrayList<>();
        if (value.trim().equals("*")) {
            return Optional.of(versions);
        }
        for (String part : value.split(",")) {
            String etag = part.trim();
            boolean weak = etag.startsWith("W/");
            String quoted = weak ? etag.substring(2) : etag;
            if (quoted.length() < 2 || !quoted.startsWith("\"") || !quoted.endsWith("\"")) {
                throw Problem.invalid(header + " '" + value + "' must be *, or quoted entity tags with commas between");
            }
            String version = quoted.substring(1, quoted.length() - 1);
            // Only If-None-Match compares weakly (RFC 9110 §13.1.2).
            versions.add(
                    (!weak || header.equals("If-None-Match")) && version.matches("\\d{1,18}")
                            ? Long.parseLong(version)
                            : NO_VERSION);
        }
        if (versions.isEmpty()) {
            throw Problem.invalid(header + " '" + value + "' has no entity tag; give one in quotes, or *");
        }
        return Optional.of(versions);
    }

    /** Empty if there is no date, or an invalid one, which is ignored (RFC 9110 §13.1.3). */
    private static Optional<Instant> date(String value) {
        if (value == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(ZonedDateTime.parse(value, DateTimeFormatter.RFC_1123_DATE_TIME)
                    .toInstant());
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }

    /** Dates in headers have no fractions of a second. */
    private static long modifiedSeconds(Entry entry) {
        return entry.getModifiedAtMs() / 1000;
    }
}
