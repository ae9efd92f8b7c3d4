package io.moorage.cli.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.admin.jobs.JobText;
import io.moorage.admin.jobs.TimeLeft;
import io.moorage.cli.TestSession;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.JobInfo;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What commands print while they wait for a job, and what they take for progress. */
class ProgressLineTest {
    private static final long GIB = 1L << 30;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final Session pipe = TestSession.writingTo(output, false);
    private long seconds;

    private static String figures(long doneBytes, long rate) {
        return JobText.progress(JobStatus.newBuilder()
                .setDoneBytes(doneBytes)
                .setLeftBytes(4 * GIB - doneBytes)
                .setBytesPerSecond(rate)
                .setSecondsLeft((4 * GIB - doneBytes) / rate)
                .build());
    }

    private static ObjectNode job(long doneBytes, long rate) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("id", "j")
                .put("state", "running")
                .put("doneBytes", doneBytes)
                .put("bytesPerSecond", rate);
    }

    @Test
    void terminalGetsALineForEachStepAndRedrawsTheFigures() {
        try (ProgressLine line = new ProgressLine(TestSession.writingTo(output, true))) {
            line.show("copying to s3://b", figures(GIB, 30 << 20));
            line.show("copying to s3://b", figures(GIB, 30 << 20));
            line.show("copying to s3://b", figures(2 * GIB, 50 << 20));
            line.show("waiting\u001b[2J", "");
            line.show("copying to s3://b", figures(3 * GIB, 50 << 20));
        }
        assertThat(output.toString(UTF_8).replace("\r\033[K", "<")).isEqualTo("""
                copying to s3://b
                <  1.0 GiB of 4.0 GiB, 30.0 MiB/s, 2 min left<  2.0 GiB of 4.0 GiB, 50.0 MiB/s, 40 s left<waiting\\u001b[2J
                copying to s3://b
                <  3.0 GiB of 4.0 GiB, 50.0 MiB/s, 20 s left<""");
    }

    @Test
    void pipeGetsALineEvery30SecondsAlsoWhenUnitsChange() {
        try (ProgressLine line = new ProgressLine(pipe, () -> TimeUnit.SECONDS.toNanos(seconds))) {
            for (; seconds < 100; seconds += 2) {
                line.show("copying to s3://b", figures(seconds * GIB / 25, seconds % 4 == 0 ? 900 : 50 << 20));
            }
        }
        assertThat(output.toString(UTF_8).lines())
                .hasSize(4)
                .allMatch(line -> line.matches("copying to s3://b: .*/s, .* left"));
    }

    @Test
    void checkShowsOnlyTheFiguresThatAreKnown() {
        assertThat(TimeLeft.seconds(0, Duration.ofHours(1), 1)).isEmpty();
        assertThat(TimeLeft.seconds(0.25, Duration.ofMillis(500), 0.75)).isEmpty();
        try (ProgressLine line = new ProgressLine(TestSession.writingTo(output, true))) {
            line.show("reading", TimeLeft.figures(0, null));
            line.show(
                    "reading",
                    TimeLeft.figures(
                            25,
                            TimeLeft.seconds(0.25, Duration.ofHours(1), 0.75).orElseThrow()));
            line.show("searching", TimeLeft.figures(null, null));
        }
        assertThat(output.toString(UTF_8).replace("\r\033[K", "<"))
                .isEqualTo("reading\n<  0%<  25%, 3 h left<searching\n");
    }

    @Test
    void copyShowsTheFiguresOfItsOwnJobAndOtherwiseItsCondition() {
        ObjectNode backup = RestorePlan.resource("Backup", "b");
        ObjectNode ready = backup.putObject("status")
                .putArray("conditions")
                .addObject()
                .put("type", "Ready")
                .put("message", "queued: 1 B");
        ObjectNode job = job(GIB, 0).put("kind", "backup").put("volume", "photos");
        ObjectNode owner = job.putObject("owner").put("kind", "Backup").put("name", "other");
        Session terminal = TestSession.writingTo(output, true);
        try (ProgressLine line = new ProgressLine(terminal)) {
            CopyWait wait = new CopyWait(terminal, line);
            wait.show(backup, ListedJob.allOf(list(job)));
            owner.put("name", "b");
            wait.show(backup, ListedJob.allOf(list(job)));
            wait.show(backup, List.of());
            ready.put("message", "no mover");
            wait.show(backup, List.of());
        }
        assertThat(output.toString(UTF_8).replace("\r\033[K", "<"))
                .isEqualTo("queued: 1 B\nbackup of photos\n<  1.0 GiB<no mover\n");
    }

    @Test
    void statusNamesRunningBackups() {
        ObjectNode backup = job(GIB, 1 << 20)
                .put("kind", "backup")
                .put("volume", "photos")
                .put("leftBytes", GIB)
                .put("secondsLeft", 1024);
        assertThat(StatusCommand.running(list(backup)))
                .containsExactly("backup of photos: 1.0 GiB of 2.0 GiB, 1.0 MiB/s, 18 min left");
        assertThat(StatusCommand.running(list(backup.put("state", "done")))).isEmpty();
    }

    @Test
    void changingRateIsNoProgress() {
        assertStalls(poll -> state(false, "rewriting", job(GIB, poll << 20)));
    }

    @Test
    void attemptsOfAFailingJobAreNoProgress() {
        assertStalls(poll -> state(
                false, "rewriting", job(poll * GIB, 1).put("failures", poll).put("lastError", "disk is full")));
        assertThat(output.toString(UTF_8)).contains("rewriting; its job has failed 1 time: disk is full");
    }

    @Test
    void eachByteOfAJobIsProgress() {
        assertThat(await(poll -> state(poll == 3, "rewriting", job(GIB + poll, 1))))
                .isEqualTo(3);
    }

    @Test
    void watchPrintsNewStatesAtOnceAndProgressSeldom() {
        JobChanges changes = new JobChanges(pipe, () -> Instant.ofEpochSecond(seconds));
        for (; seconds < 40; seconds++) {
            changes.print(list(job(seconds, 0)));
        }
        changes.print(list(job(40, 0).put("state", "waiting").put("waitsFor", "a leader")));
        changes.print(new JobInfo.Listing(0, 0, List.of()));
        assertThat(output.toString(UTF_8).lines())
                .containsExactly(
                        "1970-01-01T00:00:00Z\tj\t\trunning\t\t\t",
                        "1970-01-01T00:00:30Z\tj\t\trunning\t30 B\t\t",
                        "1970-01-01T00:00:40Z\tj\t\twaiting\t40 B\t\twaits: a leader",
                        "1970-01-01T00:00:40Z\tj\t\tgone\t\t\t");
    }

    private static JobInfo.Listing list(JsonNode job) {
        return new JobInfo.Listing(0, 1, List.of(Wire.JSON.convertValue(job, JobInfo.class)));
    }

    /** The patience is shorter than the time between two polls, so the first poll without progress ends the wait. */
    private static ProgressWait.State state(boolean isDone, String text, @Nullable JsonNode job) {
        return new ProgressWait.State(
                isDone,
                text,
                Duration.ofMillis(450),
                ExitCode.UNAVAILABLE,
                Optional.ofNullable(job).map(json -> new ListedJob(Wire.JSON.convertValue(json, JobInfo.class))));
    }

    private void assertStalls(LongFunction<ProgressWait.State> byPoll) {
        assertThatThrownBy(() -> await(poll -> poll > 3 ? state(true, "", null) : byPoll.apply(poll)))
                .hasMessageContaining("nothing has changed");
    }

    /** Returns the number of polls. */
    private long await(LongFunction<ProgressWait.State> byPoll) {
        AtomicLong polls = new AtomicLong();
        JsonNode none = JsonNodeFactory.instance.objectNode();
        ProgressWait.await(pipe, "not done", "", none, () -> none, any -> byPoll.apply(polls.incrementAndGet()));
        return polls.get();
    }
}
