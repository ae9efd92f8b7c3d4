package io.moorage.protocol.memory;

import static io.moorage.protocol.memory.MemoryLimit.ANSWERS;
import static io.moorage.protocol.memory.MemoryLimit.ARCHIVES;
import static io.moorage.protocol.memory.MemoryLimit.BODIES;
import static io.moorage.protocol.memory.MemoryLimit.CACHE;
import static io.moorage.protocol.memory.MemoryLimit.COPIES;
import static io.moorage.protocol.memory.MemoryLimit.DOWNLOADS;
import static io.moorage.protocol.memory.MemoryLimit.ENTRY_RESULTS;
import static io.moorage.protocol.memory.MemoryLimit.LISTED_NAMES;
import static io.moorage.protocol.memory.MemoryLimit.LOG_FILE;
import static io.moorage.protocol.memory.MemoryLimit.PLAN;
import static io.moorage.protocol.memory.MemoryLimit.QUEUED_COMMANDS;
import static io.moorage.protocol.memory.MemoryLimit.READ_AHEAD;
import static io.moorage.protocol.memory.MemoryLimit.READ_DATA;
import static io.moorage.protocol.memory.MemoryLimit.RECEIVED_ANSWERS;
import static io.moorage.protocol.memory.MemoryLimit.RECEIVED_DATA;
import static io.moorage.protocol.memory.MemoryLimit.REQUESTS;
import static io.moorage.protocol.memory.MemoryLimit.SENT_ANSWERS;
import static io.moorage.protocol.memory.MemoryLimit.SENT_BLOCKS;
import static io.moorage.protocol.memory.MemoryLimit.SENT_DATA;
import static io.moorage.protocol.memory.MemoryLimit.SOCKET_BUFFERS;
import static io.moorage.protocol.memory.MemoryLimit.UPLOADS;
import static io.moorage.protocol.memory.MemoryLimit.UPLOAD_PIECES;
import static io.moorage.protocol.memory.MemoryLimit.VALUE_CACHE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ProcessSizeTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @CsvSource({"1, 410, 1", "2, 410, 2", "64, 410, 8", "192, 410, 8", "192, 64, 2", "192, 6554, 136", "64, 6554, 64"})
    void theCoresFitTheMachineAndTheHeap(int machineCores, long heapMiB, int cores) {
        assertThat(new ProcessSize(machineCores, heapMiB * MIB, heapMiB * MIB / 2, false).cores())
                .isEqualTo(cores);
        assertThat(ServerRuntime.coreProperties(machineCores, heapMiB * MIB))
                .containsEntry("io.netty.availableProcessors", "" + cores)
                .containsEntry("org.apache.ratis.thirdparty.io.netty.availableProcessors", "" + cores);
    }

    /** The pod of an API server, and {@code serve} in a container of 1 GiB. */
    @ParameterizedTest
    @CsvSource({"371, 153, false", "316, 316, true"})
    void theDefaultSizesCarryACrowd(long heapMiB, long bufferMiB, boolean isServe) {
        ProcessSize size = new ProcessSize(64, heapMiB * MIB, bufferMiB * MIB, isServe);

        assertThat(size.requests()).isGreaterThan(1350);
        assertThat(size.uploads()).isGreaterThan(400);
    }

    @ParameterizedTest
    @EnumSource
    void theLimitsOfEachProgramFitItsMemoryTogether(Program program) {
        for (long heap = 120 * MIB; heap < 1L << 37; heap += heap / 7) {
            ProcessSize size = new ProcessSize(192, heap, heap * program.bufferPercent / 100, program == Program.SERVE);
            long ofHeap = program.sum(size, MemoryLimit.Kind.HEAP);
            long ofCache = program.limits.contains(CACHE) ? size.bytes(CACHE) : 0;
            assertThat(ofHeap).as("all limits of a heap of %d", heap).isLessThanOrEqualTo(heap);
            // The process' own objects need the rest. The collector takes it from the cache.
            assertThat(ofHeap - ofCache).as("without the cache, of %d", heap).isLessThanOrEqualTo(heap * 4 / 5);

            long ofUploads =
                    program.limits.contains(UPLOADS) ? size.bytes(UPLOAD_PIECES) + size.bytes(SENT_BLOCKS) / 3 : 0;
            long ofSockets =
                    program.limits.contains(REQUESTS) ? SharedLimit.withReserve(size.requests()) * (16L << 10) : 0;
            assertThat(program.sum(size, MemoryLimit.Kind.BUFFERS) + ofUploads + ofSockets)
                    .as("buffers beside a heap of %d", heap)
                    .isLessThanOrEqualTo(size.bufferBytes() * 9 / 10);
        }
    }

    @Test
    void eachLimitIsAddedUpInSomeProgram() {
        assertThat(Stream.of(Program.values())
                        .flatMap(program -> program.limits.stream())
                        .distinct())
                .containsExactlyInAnyOrder(MemoryLimit.values());
    }

    private static final List<MemoryLimit> OF_CLIENT =
            List.of(UPLOADS, UPLOAD_PIECES, SENT_BLOCKS, COPIES, RECEIVED_ANSWERS, READ_AHEAD);
    private static final List<MemoryLimit> OF_API =
            List.of(REQUESTS, BODIES, ANSWERS, DOWNLOADS, ARCHIVES, CACHE, SOCKET_BUFFERS);
    private static final List<MemoryLimit> OF_NODE =
            List.of(VALUE_CACHE, QUEUED_COMMANDS, ENTRY_RESULTS, SENT_ANSWERS, RECEIVED_DATA, READ_DATA, SENT_DATA);

    private static List<MemoryLimit> logsOf(int replicas) {
        return Collections.nCopies(2 * replicas, LOG_FILE);
    }

    /** The limits that each program uses, and its buffers as a percentage of its heap. */
    enum Program {
        COMMAND(100, List.of(List.of(PLAN))),
        OPERATOR(100, List.of(List.of(MemoryLimit.ROUNDS))),
        API_SERVER(40, List.of(OF_CLIENT, OF_API)),
        /** The mover runs few uploads, so their blocks do not count. */
        MOVER(40, List.of(OF_CLIENT.subList(1, OF_CLIENT.size()), List.of(LISTED_NAMES))),
        STORAGE_NODE(50, List.of(OF_NODE, logsOf(12))),
        /** The names of a listing are left out: only a backup repository of many terabytes comes near that limit. */
        SERVE(100, List.of(OF_CLIENT, OF_API, OF_NODE, logsOf(2)));

        @SuppressWarnings("ImmutableEnumChecker")
        final List<MemoryLimit> limits;

        final int bufferPercent;

        Program(int bufferPercent, List<List<MemoryLimit>> limits) {
            this.bufferPercent = bufferPercent;
            this.limits = limits.stream().flatMap(List::stream).toList();
        }

        long sum(ProcessSize size, MemoryLimit.Kind kind) {
            return limits.stream()
                    .filter(limit -> limit.kind() == kind)
                    .mapToLong(size::bytes)
                    .sum();
        }
    }
}
