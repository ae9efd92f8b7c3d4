package io.moorage.mount.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.remote.MountClock;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** All versions of the file have the same size and modification time. */
class InodeTest {
    private static final int NANOS = 999_999_999;

    private final Inode inode = new Inode(7, MountClock.SYSTEM);
    private final List<Long> expired = new ArrayList<>();

    @BeforeEach
    void open() {
        observe(1);
        inode.usage.countOpens(1);
        inode.keepPages();
    }

    private void observe(long version) {
        long now = System.nanoTime();
        inode.observe(new Stat(7, version, 3, 3, Stat.REGULAR, 0, 0, 5, NANOS, 5, 0, false, 0, false), now, now);
    }

    private MountedTree.Shown read() {
        return inode.show(UnaryOperator.identity(), true);
    }

    @Test
    void eachVersionShowsReadersAnotherTime() {
        int last = NANOS;
        for (int version = 2; version < 2000; version++) {
            observe(version);
            int shown = read().stat().modifiedNanos();
            assertThat(shown).isNotIn(last, NANOS).isBetween(0, NANOS);
            last = shown;
        }
        assertThat(read().stat().modifiedNanos()).isEqualTo(NANOS);
    }

    @Test
    void aReplyThatAnExpiryMayHaveOvertakenIsRepeated() {
        observe(2);
        MountedTree.Shown overtaken = read();
        inode.expireInKernel(expired::add);
        assertThat(read()).isEqualTo(overtaken);
        assertThat(inode.keepPages()).isFalse();
    }

    @Test
    void attributesThatTheKernelCannotHaveAreNotExpired() {
        inode.outdate(System.nanoTime());
        inode.expireInKernel(expired::add);
        assertThat(read().cacheable()).isFalse();
        inode.expireInKernel(expired::add);
        assertThat(expired).hasSize(1);

        observe(1);
        assertThat(read().cacheable()).isTrue();
        inode.expireInKernel(expired::add);
        assertThat(expired).hasSize(2);
    }
}
