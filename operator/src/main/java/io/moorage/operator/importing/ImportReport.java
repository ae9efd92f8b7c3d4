package io.moorage.operator.importing;

import com.google.common.base.Ascii;
import io.moorage.crds.Import.ImportContents;
import io.moorage.crds.ImportObstacle;
import io.moorage.crds.ImportStatusBuilder;
import io.moorage.operator.importing.ImportPlan.PlannedBucket;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.text.Plurals;
import io.moorage.protocol.v1.ImportPass;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes what a plan and a pass have found into the status of an Import, within bounds, and puts it into words. */
@NullMarked
final class ImportReport {
    private static final int MAX_LISTED = 100;
    private static final int MAX_VOLUMES = 1000;
    private static final int MAX_CHARS = 1500;

    private ImportReport() {}

    static void setObstacles(ImportStatusBuilder status, ImportPlan plan, ImportPass pass) {
        status.obstacles(first(plan.blocking(), pass.getBlocking()))
                .obstacleCount(plan.blocking().size() + pass.getBlocking().getCount())
                .skipped(first(plan.skipped(), pass.getSkipped()))
                .skippedCount(plan.skipped().size() + pass.getSkipped().getCount())
                .notes(plan.notes().stream()
                        .distinct()
                        .limit(MAX_LISTED)
                        .map(ImportReport::shorten)
                        .toList())
                .volumes(plan.buckets().stream()
                        .filter(PlannedBucket::isPlaced)
                        .map(PlannedBucket::volume)
                        .limit(MAX_VOLUMES)
                        .toList());
    }

    private static List<ImportObstacle> first(List<ImportObstacle> ofPlan, ImportPass.Obstacles ofPass) {
        return Stream.concat(
                        ofPlan.stream(),
                        ofPass.getFirstList().stream().map(each -> new ImportObstacle(each.getId(), each.getReason())))
                .limit(MAX_LISTED)
                .map(each -> new ImportObstacle(shorten(each.id()), shorten(each.reason())))
                .toList();
    }

    private static String shorten(String text) {
        return Ascii.truncate(text, MAX_CHARS, "*");
    }

    /** @param pass over all buckets of the plan */
    static void setContents(ImportStatusBuilder status, ImportPlan plan, ImportPass pass) {
        status.contents(new ImportContents(
                plan.buckets().size(),
                pass.getObjects(),
                pass.getVersions(),
                pass.getBytes(),
                plan.users().size(),
                pass.getExpiringVersions(),
                pass.getExpiringBytes()));
    }

    /** Returns a phrase such as "2 buckets with 10 objects (12 versions, 1.0 MiB), and 3 users". */
    static String describeContents(ImportStatusBuilder status) {
        ImportContents contents =
                Objects.requireNonNullElse(status.contents(), new ImportContents(0, 0, 0, 0, 0, 0, 0));
        long skipped = Objects.requireNonNullElse(status.skippedCount(), 0L);
        return Plurals.count(contents.buckets(), "bucket") + " with " + Plurals.count(contents.objects(), "object")
                + " ("
                + Plurals.count(contents.versions(), "version") + ", " + ByteSize.format(contents.bytes()) + ") and "
                + Plurals.count(contents.users(), "user")
                + (skipped == 0 ? "" : ", except for " + skipped + " skipped");
    }

    /** Names the first obstacle, and counts the others. */
    static String describeObstacles(ImportStatusBuilder status) {
        ImportObstacle first = status.obstacles().getFirst();
        long others = Objects.requireNonNullElse(status.obstacleCount(), 1L) - 1;
        return first.id() + ": " + first.reason() + (others == 0 ? "" : "; status.obstacles has " + others + " more");
    }
}
