package io.moorage.admin.lifecycle;

import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The hidden directory with the parts of an incomplete multipart upload: {@code U+0001 s3/uploads/KEY U+0001 ID/}.
 *
 * @param id 32 hex digits: 12 for the time when the upload began, so that ids sort by time, and 20 random ones
 */
@NullMarked
public record UploadDirectory(String key, String id) {
    /** Has the directories of all uploads. Below U+0001, which no other API lists, S3 keeps its own entries. */
    public static final String ROOT = StoreLimits.UPLOADS;

    /** Separates key and id. Keys that contain it cannot be uploaded in parts. */
    public static final String SEPARATOR = "\u0001";

    public static final Pattern ID = Pattern.compile("[0-9a-f]{32}");

    private static final Pattern PATH = Pattern.compile(ROOT + "([^" + SEPARATOR + "]*)" + SEPARATOR + "(" + ID + ")/");
    private static final int TIME_DIGITS = 12;
    private static final int DELETE_BATCH = 1000;
    private static final SecureRandom RANDOM = new SecureRandom();

    public static String newId(Instant now) {
        byte[] random = new byte[10];
        RANDOM.nextBytes(random);
        return String.format(Locale.ROOT, "%012x", now.toEpochMilli())
                + HexFormat.of().formatHex(random);
    }

    /** Returns the upload to which a hidden entry belongs; empty if it belongs to none. */
    public static Optional<UploadDirectory> containing(String entryKey) {
        Matcher path = PATH.matcher(entryKey);
        return path.lookingAt() ? Optional.of(new UploadDirectory(path.group(1), path.group(2))) : Optional.empty();
    }

    public String path() {
        return ROOT + key + SEPARATOR + id + "/";
    }

    public Instant initiated() {
        return Instant.ofEpochMilli(Long.parseLong(id.substring(0, TIME_DIGITS), 16));
    }

    /** Deletes the upload with its parts. A missing upload is no error. */
    public void delete(VolumeStore store, CallOptions options) {
        store.hidden().deleteWholeTree(path(), DELETE_BATCH, options);
    }
}
