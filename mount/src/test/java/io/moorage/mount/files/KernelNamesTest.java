package io.moorage.mount.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.files.KernelNames.Name;
import io.moorage.mount.remote.MountClock;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class KernelNamesTest {
    private final KernelNames names = new KernelNames(MountClock.SYSTEM);

    @Test
    void tellsKeysWithTheSameHashCodeApart() {
        names.named(new Name(5, "file"), "Aa/file", false);
        assertThat(names.hasKey("BB/file")).isFalse();
        assertThat(names.expectedKey(Long.MIN_VALUE)).accepts("Aa/file").rejects("BB/file");
    }

    @Test
    void theLookupOfAContendedNameEndsItsCaching() {
        Name name = new Name(5, "file");
        names.named(name, "file", false);
        names.lookedUp(name);
        assertThat(names.isCached()).isFalse();
        assertThat(names.isLookedUpSince(Long.MIN_VALUE)).isTrue();
        assertThat(names.expectedKey(Long.MIN_VALUE)).accepts("renamed");
    }
}
