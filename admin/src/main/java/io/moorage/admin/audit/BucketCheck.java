package io.moorage.admin.audit;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.volume.VolumeReplication;
import io.moorage.protocol.text.Plurals;
import io.moorage.protocol.v1.BucketState;
import io.moorage.protocol.v1.ReplicationState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The last stage of a {@link VolumeCheck} of a volume with a replica bucket. Only the mover has the bucket's credentials. So this stage
 * asks for a comparison in the volume's replication state, and waits for the result there. Its findings name no keys.
 */
@NullMarked
final class BucketCheck {
    /** The number of the request, and its time. */
    private static final Pattern POSITION = Pattern.compile("bucket:(\\d{1,18}):(\\d{1,18})");

    private static final String STAGE = "comparing the replica bucket";
    private static final String DETAILS = "; the condition Replicating of the Volume has the details";
    private static final Duration POLL = Duration.ofMillis(500);

    /** Replication that works commits a checkpoint every minute, or says that it is busy. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(90);

    private BucketCheck() {}

    /** Makes a part of this stage, or of the earlier stages if they have not ended. */
    static VolumeCheck.Part after(
            Supplier<VolumeCheck.Part> earlierStages, VolumeReplication volume, VolumeCheck.Request request) {
        Matcher position = POSITION.matcher(request.startAfter());
        if (position.matches()) {
            return await(
                    VolumeCheck.NOTHING,
                    volume,
                    Long.parseLong(position.group(1)),
                    Long.parseLong(position.group(2)),
                    request);
        }
        VolumeCheck.Part part = earlierStages.get();
        if (!part.next().isEmpty()) {
            return part;
        }
        ReplicationState asked = volume.update(own -> own.hasBucket() && own.hasBase()
                ? own.toBuilder()
                        .setBucket(own.getBucket().toBuilder()
                                .setRequests(own.getBucket().getRequests() + 1))
                        .build()
                : own);
        return asked.hasBucket()
                ? await(part.found(), volume, asked.getBucket().getRequests(), System.currentTimeMillis(), request)
                : part;
    }

    private static VolumeCheck.Part await(
            VolumeCheck found, VolumeReplication volume, long number, long askedMs, VolumeCheck.Request request) {
        Stopwatch time = Stopwatch.createStarted();
        do {
            Optional<List<String>> faults =
                    result(volume.read().getReplication(), number, askedMs, System.currentTimeMillis());
            if (faults.isPresent()) {
                return new VolumeCheck.Part(found.withFaults(faults.get()), "", STAGE, OptionalDouble.empty(), false);
            }
            Uninterruptibles.sleepUninterruptibly(POLL);
        } while (time.elapsed().compareTo(request.time()) < 0);
        return new VolumeCheck.Part(found, "bucket:" + number + ":" + askedMs, STAGE, OptionalDouble.empty(), false);
    }

    /** Returns the faults that a request has found; empty while it is worth waiting. */
    static Optional<List<String>> result(ReplicationState state, long number, long askedMs, long nowMs) {
        BucketState bucket = state.getBucket();
        if (!state.hasBase() || bucket.getRequests() < number) {
            return notCompared("a full copy was under way");
        }
        if (bucket.getLast().getRequest() >= number) {
            List<String> faults = new ArrayList<>();
            if (UnsentKeys.count(state.getBase()) > 0) {
                faults.add("the replica bucket lacks at least " + UnsentKeys.count(state.getBase()) + " of the entries"
                        + DETAILS);
            }
            if (bucket.getLast().getForeign() > 0) {
                faults.add("the volume lacks " + bucket.getLast().getForeign() + " of the objects in its replica bucket"
                        + DETAILS);
            }
            if (bucket.getLast().getUnverified() > 0) {
                faults.add(
                        "the content of up to "
                                + Plurals.count(bucket.getLast().getUnverified(), "archived object")
                                + " in the replica bucket is not verified, because the store does not serve it. Size and time match."
                                + " These objects were written from "
                                + Instant.ofEpochMilli(bucket.getLast().getOldestUnverifiedMs())
                                + " to " + Instant.ofEpochMilli(bucket.getLast().getNewestUnverifiedMs())
                                + ". Let the bucket's lifecycle rules archive objects after two days or later. Only if a full check finds"
                                + " no damaged file in the volume, delete the archived objects of that period to have them sent again");
            }
            return Optional.of(faults);
        }
        if (!bucket.getRunning().getFailure().isEmpty() && nowMs - askedMs > MAX_SILENCE.toMillis()) {
            return notCompared("it cannot be read");
        }
        long aliveMs = Math.max(state.getBase().getTimeMs(), bucket.getBusyUntilMs());
        return nowMs - Math.max(askedMs, aliveMs) > MAX_SILENCE.toMillis()
                ? notCompared("no round of replication has ended for " + MAX_SILENCE.toSeconds() + " s")
                : Optional.empty();
    }

    private static Optional<List<String>> notCompared(String why) {
        return Optional.of(List.of("the replica bucket was not compared, because " + why + DETAILS));
    }
}
