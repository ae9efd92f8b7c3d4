package io.moorage.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessSizeTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @CsvSource({"1, 410, 1", "2, 410, 2", "64, 410, 8", "192, 410, 8", "192, 64, 2", "192, 6554, 136", "64, 6554, 64"})
    void theCoresFitTheMachineAndTheHeap(int machineCores, long heapMiB, int cores) {
        assertThat(new ProcessSize(machineCores, heapMiB * MIB, heapMiB * MIB / 2).cores())
                .isEqualTo(cores);
        assertThat(ServerRuntime.coreProperties(machineCores, heapMiB * MIB))
                .containsEntry("io.netty.availableProcessors", "" + cores)
                .containsEntry("org.apache.ratis.thirdparty.io.netty.availableProcessors", "" + cores);
    }

    @Test
    void thePodOfAnApiServerHasRoomFor64UploadsAnd256Downloads() {
        ProcessSize pod = new ProcessSize(64, 371 * MIB, 768 * MIB / 100 * 20);

        assertThat(pod.uploads()).isEqualTo(64);
        assertThat(pod.downloadBytes()).isBetween(63 * MIB, 64 * MIB);
    }

    @Test
    void theBudgetsOfEachProgramFitItsBuffers() {
        for (long heap = 128 * MIB; heap < 1L << 37; heap += heap / 7) {
            ProcessSize api = new ProcessSize(192, heap, heap * 2 / 5);
            assertThat(api.downloadBytes() + SharedLimit.withReserve(api.uploads()) * MIB / 2)
                    .isLessThan(api.bufferBytes() * 4 / 5);
            ProcessSize node = new ProcessSize(192, heap, heap / 2);
            assertThat(node.receiveBytes() + node.sendingThreads() * MIB).isLessThan(node.bufferBytes() * 3 / 5);
        }
    }
}
