package io.moorage.admin.lifecycle;

import com.google.common.primitives.Longs;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Takes a shortened day ({@code s3.day-seconds}) from the API servers to the mover, as a record in the system volume.
 *
 * <p>The record counts only while an API server renews it. One that is left from a test would make rules delete too early.
 */
@NullMarked
public final class LifecycleDay {
    public static final Duration DEFAULT = Duration.ofDays(1);
    public static final Duration RENEW_EVERY = Duration.ofSeconds(3);
    public static final Duration VALID_FOR = Duration.ofSeconds(20);

    private static final String KEY = "settings/lifecycle-day";
    private static final String SECONDS = "seconds";
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(3));

    private LifecycleDay() {}

    /** Writes or renews the record. */
    public static void write(VolumeStore system, Duration day) throws IOException {
        MetadataItem seconds = MetadataItem.newBuilder()
                .setName(SECONDS)
                .setValue(Long.toString(day.toSeconds()))
                .build();
        PutOptions options = new PutOptions(KEY, "", List.of(seconds), Precondition.getDefaultInstance(), List::of);
        system.put(options, InputStream.nullInputStream(), 0, CALL);
    }

    /** Returns the length of a day: that of a valid record, or else the default. */
    public static Duration read(VolumeStore system, Instant now) {
        return system.stat(KEY, CALL).stream()
                .filter(entry -> Math.abs(now.toEpochMilli() - entry.getModifiedAtMs()) < VALID_FOR.toMillis())
                .flatMap(entry -> entry.getMetadataList().stream())
                .filter(item -> item.getName().equals(SECONDS))
                .findFirst()
                .map(item -> Longs.tryParse(item.getValue()))
                .filter(seconds -> seconds > 0)
                .map(Duration::ofSeconds)
                .orElse(DEFAULT);
    }
}
