package io.moorage.sdk.model;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One operation of a {@link KeyTransaction}, or a command for the log.
 *
 * @param kind put, get, delete, range or increment; in the log also cas
 * @param expectedValue for cas, which needs exactly one of the four expected fields
 */
@NullMarked
public record KeyOperation(
        @Omitted @Nullable String kind,
        @Omitted @Nullable String key,
        @Omitted @Nullable String value,
        @Omitted @Nullable String valueBase64,
        @Omitted @Nullable String contentType,
        @Omitted @AsText @Nullable Long lease,
        @Omitted @Nullable Long by,
        @Omitted @Nullable String prefix,
        @Omitted @Nullable String startAfter,
        @Omitted @Nullable Integer limit,
        @Omitted @Nullable Boolean keysOnly,
        @Omitted @Nullable String expectedValue,
        @Omitted @Nullable String expectedValueBase64,
        @Omitted @AsText @Nullable Long expectedVersion,
        @Omitted @Nullable Boolean expectedAbsent) {
    public static KeyOperation put(String key, String value) {
        return put(key, WithValue.utf8(value));
    }

    public static KeyOperation put(String key, byte[] value) {
        return of("put", key, WithValue.base64(value), null);
    }

    public static KeyOperation get(String key) {
        return of("get", key, null, null);
    }

    public static KeyOperation delete(String key) {
        return of("delete", key, null, null);
    }

    public static KeyOperation increment(String key, long by) {
        return of("increment", key, null, by);
    }

    /** Reads up to 1000 keys that begin with a prefix. */
    public static KeyOperation range(String prefix, int limit) {
        return new KeyOperation(
                "range", null, null, null, null, null, null, prefix, null, limit, null, null, null, null, null);
    }

    private static KeyOperation of(String kind, String key, @Nullable String valueBase64, @Nullable Long by) {
        return new KeyOperation(
                kind, key, null, valueBase64, null, null, by, null, null, null, null, null, null, null, null);
    }

    /** Makes a put attach its key to a lease. */
    public KeyOperation withLease(long id) {
        return new KeyOperation(
                kind,
                key,
                value,
                valueBase64,
                contentType,
                id,
                by,
                prefix,
                startAfter,
                limit,
                keysOnly,
                expectedValue,
                expectedValueBase64,
                expectedVersion,
                expectedAbsent);
    }

    public KeyOperation withKey(String name) {
        return new KeyOperation(
                kind,
                name,
                value,
                valueBase64,
                contentType,
                lease,
                by,
                prefix,
                startAfter,
                limit,
                keysOnly,
                expectedValue,
                expectedValueBase64,
                expectedVersion,
                expectedAbsent);
    }

    /** Turns a put into a compare-and-swap. The comparison tests the equality of a value, a version or the existence. */
    public KeyOperation expecting(KeyComparison test) {
        boolean isEquality = test.relation() == null || test.relation().equals("equal");
        if (!isEquality || test.size() != null || test.lease() != null) {
            throw new IllegalArgumentException("a compare-and-swap cannot test " + test + "; use a transaction");
        }
        if ("cas".equals(kind)) {
            throw new IllegalArgumentException(
                    "a compare-and-swap has one comparison, and cannot also test " + test + "; use a transaction");
        }
        Boolean exists = test.exists();
        return new KeyOperation(
                "cas",
                key,
                value,
                valueBase64,
                contentType,
                lease,
                null,
                null,
                null,
                null,
                null,
                test.value(),
                test.valueBase64(),
                test.version(),
                exists == null ? null : !exists);
    }
}
