package io.moorage.api.s3.bucket;

import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlReader.Fields;
import io.moorage.crds.BucketTypes.DefaultRetention;
import io.moorage.crds.BucketTypes.LockMode;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.protocol.v1.ObjectLock;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Object Lock of a bucket: its XML document, and the locks of new versions. Once enabled it stays enabled. */
public final class ObjectLockConfiguration {
    private static final int MAX_DAYS = 36_500;
    private static final int MAX_YEARS = 100;
    private static final int DAYS_PER_YEAR = 365;

    private static final String MODE = "x-amz-object-lock-mode";
    private static final String UNTIL = "x-amz-object-lock-retain-until-date";
    private static final String LEGAL_HOLD = "x-amz-object-lock-legal-hold";

    private ObjectLockConfiguration() {}

    /** The retention of a version that is created now. */
    static ObjectRetention retention(DefaultRetention rule, Instant now) {
        int days = rule.days() != null ? rule.days() : rule.years() * DAYS_PER_YEAR;
        return new ObjectRetention(ObjectRetention.Mode.valueOf(rule.mode().name()), now.plus(Duration.ofDays(days)));
    }

    /** @throws S3Exception MalformedXML, InvalidArgument, InvalidRetentionPeriod */
    public static ObjectLocking read(InputStream body) throws IOException {
        return XmlReader.read(body, "ObjectLockConfiguration", xml -> {
            String[] enabled = {""};
            DefaultRetention[] retention = {null};
            xml.children(name -> {
                switch (name) {
                    case "ObjectLockEnabled" -> enabled[0] = xml.text().trim();
                    case "Rule" ->
                        xml.children(child -> {
                            if (!child.equals("DefaultRetention") || retention[0] != null) {
                                throw XmlReader.unexpected(child);
                            }
                            retention[0] = readDefault(xml.fields("Mode", "Days", "Years"));
                        });
                    default -> throw XmlReader.unexpected(name);
                }
            });
            if (!enabled[0].equals("Enabled")) {
                throw XmlReader.malformed("ObjectLockEnabled '" + enabled[0] + "' must be Enabled");
            }
            return new ObjectLocking(true, retention[0]);
        });
    }

    private static DefaultRetention readDefault(Fields fields) {
        LockMode mode = fields.constant("Mode", LockMode.class)
                .orElseThrow(() -> XmlReader.malformed("DefaultRetention must have a Mode"));
        Optional<Integer> days = fields.integer("Days");
        Optional<Integer> years = fields.integer("Years");
        if (days.isPresent() == years.isPresent()) {
            throw XmlReader.malformed("DefaultRetention must have either Days or Years");
        }
        int length = days.or(() -> years).orElseThrow();
        if (length <= 0) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_RETENTION_PERIOD,
                    "Default retention period must be a positive integer value, not " + length + ".");
        }
        if (length > (days.isPresent() ? MAX_DAYS : MAX_YEARS)) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_RETENTION_PERIOD,
                    "Default retention period too large: at most " + MAX_DAYS + " days or " + MAX_YEARS + " years.");
        }
        return new DefaultRetention(mode, days.orElse(null), years.orElse(null));
    }

    static XmlDocument document(ObjectLocking lock) {
        return xml -> xml.root("ObjectLockConfiguration", () -> {
            xml.text("ObjectLockEnabled", "Enabled");
            DefaultRetention retention = lock.defaultRetention();
            if (retention != null) {
                xml.element(
                        "Rule",
                        () -> xml.element("DefaultRetention", () -> {
                            xml.text("Mode", retention.mode());
                            xml.optional("Days", Optional.ofNullable(retention.days()));
                            xml.optional("Years", Optional.ofNullable(retention.years()));
                        }));
            }
        });
    }

    /**
     * The lock of a new version: what the x-amz-object-lock-* headers ask for. The group adds the bucket's default retention,
     * because it guards its clock.
     *
     * @throws S3Exception InvalidArgument if the headers are malformed; InvalidRequest if the bucket has no Object Lock
     */
    public static ObjectLock lockOfNewVersion(Headers headers, Bucket bucket) {
        Instant now = Instant.now();
        Optional<ObjectRetention> retention = retention(headers, now);
        Optional<Boolean> legalHold = legalHold(headers);
        Optional<ObjectLocking> locking = bucket.objectLock();
        if (locking.isEmpty()) {
            if (retention.isPresent() || legalHold.isPresent()) {
                checkEnabled(bucket);
            }
            return ObjectLock.getDefaultInstance();
        }
        ObjectLock.Builder lock = ObjectLock.newBuilder().setLegalHold(legalHold.orElse(false));
        retention.ifPresent(it ->
                lock.setMode(it.mode().toProto()).setRetainUntilMs(it.until().toEpochMilli()));
        return lock.build();
    }

    /** Returns the default retention that a version would get at this time; empty if the bucket has none. */
    public static Optional<ObjectRetention> defaultRetention(Bucket bucket, Instant now) {
        return bucket.objectLock().map(ObjectLocking::defaultRetention).map(rule -> retention(rule, now));
    }

    /** @throws S3Exception InvalidRequest if the bucket has no Object Lock */
    public static void checkEnabled(Bucket bucket) {
        if (bucket.objectLock().isEmpty()) {
            throw new S3Exception(S3ErrorCode.INVALID_REQUEST, "Bucket is missing Object Lock Configuration");
        }
    }

    static Optional<ObjectRetention> retention(Headers headers, Instant now) {
        Optional<String> mode = headers.first(MODE);
        Optional<String> until = headers.first(UNTIL);
        if (mode.isPresent() != until.isPresent()) {
            throw S3Exception.invalidArgument(
                    MODE + " and " + UNTIL + " must both be supplied", mode.isPresent() ? UNTIL : MODE, "");
        }
        return mode.map(value -> {
            Instant date = HttpDates.parse(until.get())
                    .orElseThrow(() -> S3Exception.invalidArgument(
                            "The retain until date must be provided in ISO 8601 format", UNTIL, until.get()));
            ObjectRetention.checkFuture(date, now);
            return new ObjectRetention(mode(value), date);
        });
    }

    private static ObjectRetention.Mode mode(String value) {
        try {
            return ObjectRetention.Mode.valueOf(value);
        } catch (IllegalArgumentException e) {
            throw S3Exception.invalidArgument(
                    "Unknown wormMode directive: '" + value + "' must be GOVERNANCE or COMPLIANCE.", MODE, value);
        }
    }

    static Optional<Boolean> legalHold(Headers headers) {
        return headers.first(LEGAL_HOLD).map(value -> {
            if (!value.equals("ON") && !value.equals("OFF")) {
                throw S3Exception.invalidArgument("Legal Hold must be either of 'ON' or 'OFF'", LEGAL_HOLD, value);
            }
            return value.equals("ON");
        });
    }
}
