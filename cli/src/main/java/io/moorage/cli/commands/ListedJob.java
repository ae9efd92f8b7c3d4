package io.moorage.cli.commands;

import com.google.common.base.Strings;
import io.moorage.admin.jobs.JobText;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.sdk.model.JobInfo;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A job, as GET /storage/jobs describes it. Its texts are not escaped. */
@NullMarked
record ListedJob(JobInfo json) {

    /** Returns the jobs in an answer. */
    static List<ListedJob> allOf(JobInfo.Listing answer) {
        return answer.items().stream().map(ListedJob::new).toList();
    }

    /** Returns a name such as "backup of photos". */
    String title() {
        return json.kind() + (volume().isEmpty() ? "" : " of " + volume());
    }

    /** Returns the name of the job's volume; "" if it has none. */
    String volume() {
        return Strings.nullToEmpty(json.volume());
    }

    long doneBytes() {
        return json.doneBytes();
    }

    boolean isFailing() {
        return json.failures() > 0;
    }

    /** Returns bytes, rate and time left; "" if the job has no bytes to show. */
    String progress() {
        JobStatus.Builder status =
                JobStatus.newBuilder().setDoneBytes(doneBytes()).setBytesPerSecond(json.bytesPerSecond());
        if (json.leftBytes() != null) {
            status.setLeftBytes(json.leftBytes());
        }
        if (json.secondsLeft() != null) {
            status.setSecondsLeft(json.secondsLeft());
        }
        boolean isBlank = status.getDoneBytes() == 0 && status.getLeftBytes() == 0 && status.getBytesPerSecond() == 0;
        return isBlank ? "" : JobText.progress(status.build());
    }

    /** Says why the job does not advance; empty if it neither fails nor waits. */
    Optional<String> obstacle() {
        if (isFailing()) {
            return Optional.of("has failed " + Units.count(json.failures(), "time", "times")
                    + failingSince()
                            .map(time -> " since " + time.truncatedTo(ChronoUnit.SECONDS))
                            .orElse("") + ": " + Strings.nullToEmpty(json.lastError()));
        }
        return Optional.ofNullable(json.waitsFor()).map(cause -> "waits: " + cause);
    }

    Optional<Instant> failingSince() {
        return Optional.ofNullable(json.failingSince());
    }
}
