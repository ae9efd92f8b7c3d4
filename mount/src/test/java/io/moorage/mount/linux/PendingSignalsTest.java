package io.moorage.mount.linux;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PendingSignalsTest {
    private static long pending(String ofThread, String ofProcess) {
        return PendingSignals.in("Name:\tpostgres\nSigQ:\t1/9\nSigPnd:\t" + ofThread + "\nShdPnd:\t" + ofProcess
                + "\nSigBlk:\tffffffffffffffff\n");
    }

    @Test
    void aTimerIsNeitherFatalNorARequestToStop() {
        assertThat(pending("0000000000000000", "8000000000002200")
                        & (PendingSignals.KILL | PendingSignals.STOP_REQUESTS))
                .isZero();
    }

    @Test
    void aFatalSignalShowsAsKillOfTheThread() {
        assertThat(pending("0000000000000100", "0000000000004002"))
                .isEqualTo(PendingSignals.KILL | PendingSignals.STOP_REQUESTS);
    }

    @Test
    void aSignalThatDumpsCoreIsFatalUnlessItIsCaught() {
        assertThat(PendingSignals.in("ShdPnd:\t0000000000000020\n") & PendingSignals.KILL)
                .isNotZero();
        assertThat(PendingSignals.in("ShdPnd:\t0000000008010020\nSigCgt:\t0000000000000020\n") & PendingSignals.KILL)
                .isZero();
    }
}
