package io.moorage.sdk.model;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A condition of a {@link KeyTransaction}. It has exactly one of value, version, exists, size and lease.
 *
 * @param relation equal, notEqual, less or greater; null means equal
 */
@NullMarked
public record KeyComparison(
        @Omitted @Nullable String key,
        @Omitted @Nullable String relation,
        @Omitted @Nullable String value,
        @Omitted @Nullable String valueBase64,
        @Omitted @AsText @Nullable Long version,
        @Omitted @Nullable Boolean exists,
        @Omitted @Nullable Long size,
        @Omitted @AsText @Nullable Long lease) {
    public static KeyComparison hasValue(String key, String value) {
        return hasValue(key, WithValue.utf8(value));
    }

    public static KeyComparison hasValue(String key, byte[] value) {
        return new KeyComparison(key, null, null, WithValue.base64(value), null, null, null, null);
    }

    public static KeyComparison hasVersion(String key, long version) {
        return new KeyComparison(key, null, null, null, version, null, null, null);
    }

    public static KeyComparison present(String key) {
        return new KeyComparison(key, null, null, null, null, true, null, null);
    }

    public static KeyComparison absent(String key) {
        return new KeyComparison(key, null, null, null, null, false, null, null);
    }

    public KeyComparison withRelation(String other) {
        return new KeyComparison(key, other, value, valueBase64, version, exists, size, lease);
    }
}
