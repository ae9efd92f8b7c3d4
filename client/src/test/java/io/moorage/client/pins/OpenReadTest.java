package io.moorage.client.pins;

import static io.moorage.protocol.v1.Command.OperationCase.CREATE_PIN;
import static io.moorage.protocol.v1.Command.OperationCase.RELEASE_PIN;
import static io.moorage.protocol.v1.Command.OperationCase.RENEW_PIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Command.OperationCase;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Drives reads and their pins by a fake clock, against a group that has one entry. */
@NullMarked
class OpenReadTest {
    private static final VolumeRef VOLUME =
            new VolumeRef("v", new GroupId(new UUID(1, 1)), 1, Consistency.CONSISTENCY_QUORUM);
    private static final long STEP_NANOS = Duration.ofMillis(250).toNanos();

    private final List<OperationCase> commands = new ArrayList<>();
    private final List<GraceRenewals.Content> graces = new ArrayList<>();
    private final List<OpenRead> reads = new ArrayList<>();
    private final Deque<Runnable> threads = new ArrayDeque<>();
    private final ReaderPins pins = new ReaderPins(this::submit, threads::add, this::nanos);
    private long nanos = Long.MAX_VALUE - 5;
    private long version = 1;
    private Entry current = Entry.newBuilder().setVersion(version).build();
    private @Nullable ErrorCode failure;

    private long nanos() {
        return nanos;
    }

    private PinResult submit(VolumeRef volume, Command.Builder command, CallOptions options) {
        if (failure != null) {
            throw new MoorageException(failure, "refused in " + volume.name() + " within " + options.deadline());
        }
        commands.add(command.getOperationCase());
        return PinResult.newBuilder()
                .setPin(Pin.newBuilder().setVersion(++version))
                .build();
    }

    private OpenRead open() {
        OpenRead read = new OpenRead(VOLUME, current, 0, null, (selector, asOf, brief) -> current, pins, reads::remove);
        reads.add(read);
        return read;
    }

    private void replace() {
        current = Entry.newBuilder().setVersion(++version).build();
    }

    private void step() {
        nanos += STEP_NANOS;
        pins.step();
        reads.forEach(read -> read.step(threads::add, GraceRenewals.MAX_INTERVAL_NANOS, graces::add));
    }

    private void passMs(long millis) {
        for (long left = Duration.ofMillis(millis).toNanos(); left > 0; left -= STEP_NANOS) {
            step();
            while (!threads.isEmpty()) {
                threads.remove().run();
            }
        }
    }

    @Test
    void aQuickReadSendsNoRequest() {
        OpenRead read = open();
        passMs(750);
        read.close();
        passMs(60_000);
        assertThat(commands).isEmpty();
        assertThat(graces).isEmpty();
    }

    @Test
    void aCrowdOfLongReadsSharesOnePinUntilTheLastOneEnds() {
        OpenRead last = open();
        for (int i = 0; i < 1300; i++) {
            open();
            passMs(i % 100 == 0 ? 1000 : 0);
        }
        passMs(2000);
        List.copyOf(reads).stream().skip(1).forEach(OpenRead::close);
        passMs(40_000);
        assertThat(commands).containsExactly(CREATE_PIN, RENEW_PIN, RENEW_PIN);
        last.close();
        passMs(60_000);
        assertThat(commands).containsExactly(CREATE_PIN, RENEW_PIN, RENEW_PIN, RELEASE_PIN);
        assertThat(graces).isEmpty();
    }

    @Test
    void aReadJoinsNeitherAnOldPinNorOneFromBeforeItsEntry() {
        open();
        passMs(2000);
        replace();
        open();
        passMs(32_000);
        open();
        passMs(2000);
        assertThat(commands).filteredOn(CREATE_PIN::equals).hasSize(3);
    }

    @Test
    void aReadWhoseEntryWasReplacedBeforeItsPinRenewsTheGraceUntilItEnds() {
        OpenRead read = open();
        replace();
        passMs(1500);
        assertThat(graces).hasSize(1);
        passMs(60_000);
        read.close();
        passMs(60_000);
        assertThat(graces).hasSize(5);
        assertThat(commands).containsExactly(CREATE_PIN, RELEASE_PIN);
    }

    @Test
    void aReadRenewsTheGraceWhileItsGroupHasNoLeader() {
        failure = ErrorCode.ERROR_CODE_UNAVAILABLE;
        open();
        passMs(20_000);
        failure = null;
        passMs(60_000);
        assertThat(graces).hasSize(2);
        assertThat(commands).startsWith(CREATE_PIN, RENEW_PIN);

        failure = ErrorCode.ERROR_CODE_UNAVAILABLE;
        passMs(60_000);
        assertThat(graces).as("renewals before the pin can expire").hasSizeGreaterThan(2);
    }

    @Test
    void aLostPinIsReplaced() {
        open();
        passMs(2000);
        failure = ErrorCode.ERROR_CODE_NOT_FOUND;
        passMs(25_000);
        failure = null;
        passMs(6000);
        assertThat(commands).containsExactly(CREATE_PIN, CREATE_PIN);
    }

    @Test
    void callsThatHangDelayNoOthersAndDoNotPileUp() {
        open();
        pins.create(VOLUME, 0, CallOptions.DEFAULT);
        for (int i = 0; i < 400; i++) {
            step();
        }
        assertThat(threads).as("one creation and one renewal").hasSize(2);
        assertThat(graces).isNotEmpty();
        threads.clear();

        pins.create(VOLUME, 0, CallOptions.DEFAULT);
        passMs(26_000);
        assertThat(commands).containsExactly(CREATE_PIN, CREATE_PIN, RENEW_PIN);
    }

    @Test
    void aReadThatEndsWhileItTakesItsPinReleasesIt() {
        OpenRead read = open();
        passMs(750);
        step();
        read.close();
        passMs(3000);
        assertThat(commands).containsExactly(CREATE_PIN, RELEASE_PIN);
    }
}
