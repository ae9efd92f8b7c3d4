package io.moorage.mover.importing;

import com.google.common.base.Ascii;
import io.moorage.admin.jobs.Skips;
import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.admin.lifecycle.LifecycleEvaluation.Version;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ImportPass;
import io.moorage.protocol.v1.ImportPass.Obstacle;
import io.moorage.protocol.v1.ImportPass.Obstacles;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/** Counts what a pass finds, or one page of it. Thread-safe. */
@NullMarked
final class PassTally {
    /** Begins the ids of the obstacles that are failures to read. */
    static final String UNREADABLE = "unreadable";

    private static final int MAX_LISTED = 100;
    private static final int MAX_REASON_CHARS = 500;

    private final Skips skips;
    private final LongConsumer onSent;
    private final ImportPass.Builder pass = ImportPass.newBuilder();

    /** @param onSent takes the number of bytes that were copied */
    PassTally(Skips skips, LongConsumer onSent) {
        this.skips = skips;
        this.onSent = onSent;
    }

    /** Returns an empty tally, whose counts matter only if they are {@linkplain #addAll added}. */
    PassTally newPart() {
        return new PassTally(skips, onSent);
    }

    boolean skips(String obstacle) {
        return skips.covers(obstacle);
    }

    void countSent(long bytes) {
        onSent.accept(bytes);
    }

    synchronized void countChange(boolean hasChanged) {
        pass.setChanges(pass.getChanges() + (hasChanged ? 1 : 0));
    }

    /** Notes that another pass must follow. */
    synchronized void markUnfinished() {
        pass.setUnfinished(true).setChanges(pass.getChanges() + 1);
    }

    /** @param versions of one key, oldest first */
    synchronized void countKey(List<SourceVersion> versions) {
        pass.setObjects(pass.getObjects() + (versions.getLast().isMarker() ? 0 : 1))
                .setVersions(pass.getVersions() + versions.size())
                .setBytes(pass.getBytes()
                        + versions.stream().mapToLong(SourceVersion::size).sum());
    }

    /** Counts the versions of a key that the rules would expire now. */
    synchronized void countExpiring(
            String key,
            List<SourceVersion> versions,
            Function<SourceVersion, Map<String, String>> tags,
            LifecycleEvaluation rules,
            Instant now) {
        int keptNoncurrent = 0;
        for (int i = versions.size() - 1; i >= 0; i--) {
            SourceVersion listed = versions.get(i);
            boolean isCurrent = i == versions.size() - 1;
            Version version = new Version(
                    key,
                    listed.size(),
                    tags.apply(listed),
                    Instant.ofEpochMilli(versions.get(isCurrent ? i : i + 1).modifiedMs()));
            boolean expires = (isCurrent
                            ? rules.expiredBy(version, now)
                            : rules.noncurrentExpiredBy(version, keptNoncurrent, now))
                    .isPresent();
            if (expires && !listed.isMarker()) {
                pass.setExpiringVersions(pass.getExpiringVersions() + 1)
                        .setExpiringBytes(pass.getExpiringBytes() + listed.size());
            }
            keptNoncurrent += expires || isCurrent ? 0 : 1;
        }
    }

    synchronized void add(String id, String reason) {
        boolean isSkipped = skips(id);
        Obstacle obstacle = Obstacle.newBuilder()
                .setId(id)
                .setReason(Ascii.truncate(Reasons.foreign(reason), MAX_REASON_CHARS, "..."))
                .build();
        merge(
                isSkipped ? pass.getSkippedBuilder() : pass.getBlockingBuilder(),
                Obstacles.newBuilder().setCount(1).addFirst(obstacle).build());
        pass.setFailures(pass.getFailures() + (!isSkipped && id.startsWith(UNREADABLE) ? 1 : 0));
    }

    private static void merge(Obstacles.Builder into, Obstacles more) {
        into.setCount(into.getCount() + more.getCount());
        more.getFirstList().stream().limit(MAX_LISTED - into.getFirstCount()).forEach(into::addFirst);
    }

    synchronized void addAll(ImportPass part) {
        pass.setObjects(pass.getObjects() + part.getObjects())
                .setVersions(pass.getVersions() + part.getVersions())
                .setBytes(pass.getBytes() + part.getBytes())
                .setChanges(pass.getChanges() + part.getChanges())
                .setExpiringVersions(pass.getExpiringVersions() + part.getExpiringVersions())
                .setExpiringBytes(pass.getExpiringBytes() + part.getExpiringBytes())
                .setFailures(pass.getFailures() + part.getFailures())
                .setUnfinished(pass.getUnfinished() || part.getUnfinished());
        merge(pass.getBlockingBuilder(), part.getBlocking());
        merge(pass.getSkippedBuilder(), part.getSkipped());
    }

    synchronized ImportPass result() {
        return pass.build();
    }
}
