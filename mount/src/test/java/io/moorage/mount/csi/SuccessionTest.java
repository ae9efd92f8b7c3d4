package io.moorage.mount.csi;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.csi.Succession.Role;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SuccessionTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void secondToLeaveWaitsUntilSuccessorOfFirstHasAllDescriptors(Role first) throws Exception {
        try (Succession second = started(first == Role.PLUGIN ? Role.DAEMON : Role.PLUGIN)) {
            second.stay();
            try (Succession leaving = started(first)) {
                leaving.stay();
                assertThat(leaving.tryLeave(false)).isTrue();
                assertThat(second.tryLeave(false)).isFalse();
                // A process that has decided to leave cannot take it back.
                leaving.stay();
                assertThat(second.tryLeave(false)).isFalse();
            }
            try (Succession successor = started(first)) {
                assertThat(second.tryLeave(false)).isFalse();
                successor.stay();
                assertThat(second.tryLeave(false)).isTrue();
                assertThat(successor.tryLeave(false)).isFalse();
            }
        }
    }

    @Test
    void staysAfterCrashOfOtherRoleUnlessItHasNoMount() throws Exception {
        try (Succession plugin = started(Role.PLUGIN)) {
            plugin.stay();
            try (Succession crashed = started(Role.DAEMON)) {
                crashed.stay();
            }
            assertThat(plugin.tryLeave(false)).isFalse();
            assertThat(plugin.tryLeave(true)).isTrue();
        }
    }

    private Succession started(Role role) throws Exception {
        Succession succession = new Succession(directory, role);
        succession.awaitTurn();
        return succession;
    }
}
