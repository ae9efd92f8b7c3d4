package io.moorage.api.s3.bucket;

import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlReader.Fields;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.RetentionMode;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Protects a version from removal until a date (Amazon S3 user guide, "Locking objects with Object Lock"). */
public record ObjectRetention(Mode mode, Instant until) {

    public enum Mode {
        /** Callers with s3:BypassGovernanceRetention may shorten or remove the retention. */
        GOVERNANCE,
        /** No user may shorten or remove the retention. */
        COMPLIANCE;

        RetentionMode toProto() {
            return this == COMPLIANCE
                    ? RetentionMode.RETENTION_MODE_COMPLIANCE
                    : RetentionMode.RETENTION_MODE_GOVERNANCE;
        }
    }

    /** Python's clients cannot read a later date. */
    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59.999Z");

    /** The date is cut to milliseconds, as it is when it is stored, and to the end of the year 9999. */
    public ObjectRetention {
        until = until.isAfter(LATEST) ? LATEST : until.truncatedTo(ChronoUnit.MILLIS);
    }

    /** The retention of a stored version; empty: it has none. */
    public static Optional<ObjectRetention> of(ObjectLock lock) {
        return switch (lock.getMode()) {
            case RETENTION_MODE_UNSPECIFIED -> Optional.empty();
            case RETENTION_MODE_COMPLIANCE ->
                Optional.of(new ObjectRetention(Mode.COMPLIANCE, Instant.ofEpochMilli(lock.getRetainUntilMs())));
            default -> Optional.of(new ObjectRetention(Mode.GOVERNANCE, Instant.ofEpochMilli(lock.getRetainUntilMs())));
        };
    }

    /** Returns what a version with this lock is to store. A later date than {@link #LATEST} is shown as that, and stays. */
    public Retention toProto(ObjectLock stored) {
        return Retention.newBuilder()
                .setMode(mode.toProto())
                .setRetainUntilMs(Math.max(until.toEpochMilli(), until.equals(LATEST) ? stored.getRetainUntilMs() : 0))
                .build();
    }

    /** Reads a Retention document; empty, if it removes the retention. @throws S3Exception MalformedXML */
    public static Optional<ObjectRetention> read(InputStream body) throws IOException {
        Fields fields = XmlReader.read(body, "Retention", xml -> xml.fields("Mode", "RetainUntilDate"));
        Optional<Mode> mode = fields.constant("Mode", Mode.class);
        Optional<Instant> until = fields.date("RetainUntilDate");
        if (mode.isPresent() != until.isPresent()) {
            throw XmlReader.malformed("Retention must have both Mode and RetainUntilDate, or neither");
        }
        return mode.map(present -> new ObjectRetention(present, until.get()));
    }

    /** The Retention document. */
    public XmlDocument document() {
        return xml -> xml.root("Retention", () -> {
            xml.text("Mode", mode);
            xml.text("RetainUntilDate", HttpDates.toXml(until));
        });
    }

    /**
     * Checks that a version's retention may be changed. An expired retention may be changed in any way.
     *
     * @param after empty: the retention is removed
     * @param bypassGovernance the caller may and wants to bypass GOVERNANCE
     * @throws S3Exception AccessDenied if protection would become weaker; InvalidArgument if the new date has passed
     */
    public static void checkChange(
            Optional<ObjectRetention> before, Optional<ObjectRetention> after, Instant now, boolean bypassGovernance) {
        after.ifPresent(retention -> checkFuture(retention.until(), now));
        if (before.isEmpty() || !before.get().until().isAfter(now)) {
            return;
        }
        Mode mode = before.get().mode();
        boolean notShorter =
                after.isPresent() && !after.get().until().isBefore(before.get().until());
        // Only the bypass turns GOVERNANCE into COMPLIANCE, which no user could undo.
        boolean sameMode = after.isPresent() && after.get().mode() == mode;
        boolean bypassed = mode == Mode.GOVERNANCE && bypassGovernance;
        if (!bypassed && !(notShorter && sameMode)) {
            throw S3Exception.denied(
                    RequestOutcome.OBJECT_LOCK, "Access Denied because object protected by object lock.");
        }
    }

    /** @throws S3Exception InvalidArgument */
    static void checkFuture(Instant until, Instant now) {
        if (!until.isAfter(now)) {
            throw S3Exception.invalidArgument(
                    "The retain until date must be in the future!", "RetainUntilDate", until.toString());
        }
    }
}
