package io.moorage.mount.simulation;

import com.google.protobuf.ByteString;
import io.moorage.mount.linux.Errno;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Programs that share some files, and what docs/reference/mounts.md promises them. Each machine runs two of them, a few
 * system calls at a time. A program whose call fails closes its file, and begins anew.
 */
abstract class Workload {
    private static final int PROGRAMS_OF_MACHINE = 2;

    /** A process. */
    abstract class Program {
        final Machine machine;
        KernelModel.File file;

        private final long process = random.nextLong();
        private int lostLeasesAtOpen;

        Program(Machine machine) {
            this.machine = machine;
        }

        abstract void step();

        /** Forgets all that depends on the open file. */
        void closed() {}

        void open(String path, int flags) {
            world.note(this + " opens " + path + " with flags 0x" + Integer.toHexString(flags));
            lostLeasesAtOpen = machine.lostLeases;
            file = machine.kernel.open(path, flags, process);
        }

        void close() {
            KernelModel.File open = file;
            file = null;
            closed();
            if (open != null) {
                world.note(this + " closes");
                open.close();
            }
        }

        boolean hasLostLease() {
            return machine.lostLeases != lostLeasesAtOpen;
        }

        /** Runs some calls. An error is allowed only if a fault explains it. */
        private void attempt(Runnable calls) {
            try {
                calls.run();
            } catch (Errno e) {
                world.note(this + " gets " + Errno.nameOf(e.number()));
                boolean isExplained = (e.number() == Errno.EDQUOT && world.has(MountSimulation.Fault.REFUSALS))
                        || (e.number() == Errno.EIO && machine.lostLeases > 0);
                if (!isExplained) {
                    throw new AssertionError(this + " gets " + Errno.nameOf(e.number()) + " without a reason", e);
                }
                if (file != null) {
                    attempt(this::close);
                }
            }
        }

        @Override
        public String toString() {
            return Workload.this.getClass().getSimpleName() + " " + programs.indexOf(this) + " on " + machine;
        }
    }

    final MountSimulation world;
    final SimulatedCluster cluster;
    final Random random;
    private final List<Program> programs = new ArrayList<>();

    Workload(MountSimulation world) {
        this.world = world;
        this.cluster = world.cluster;
        this.random = world.random;
    }

    /** The slot is 0 to 3. */
    abstract Program newProgram(Machine machine, int slot);

    /** Changes the files as an S3 client or a restore does. */
    void writeByKey() {}

    /** Runs when the leases of stopped machines have run out. */
    void afterOutage() {}

    /** Checks the cluster, after each step. */
    void check() {}

    /** Checks what holds once all background work is done. */
    void checkSettled() {}

    final void step(Machine machine) {
        while (programs.size() < PROGRAMS_OF_MACHINE * world.machines.size()) {
            programs.add(newProgram(world.machines.get(programs.size() / PROGRAMS_OF_MACHINE), programs.size()));
        }
        Program program = programs.get(PROGRAMS_OF_MACHINE * machine.number() + random.nextInt(PROGRAMS_OF_MACHINE));
        program.attempt(program::step);
    }

    final void finish() {
        programs.forEach(program -> program.attempt(program::close));
    }

    static ByteString bytesOf(long... numbers) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * numbers.length);
        bytes.asLongBuffer().put(numbers);
        return ByteString.copyFrom(bytes);
    }

    static List<Long> numbersIn(ByteString bytes) {
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return IntStream.range(0, bytes.size() / Long.BYTES)
                .mapToObj(i -> buffer.getLong(i * Long.BYTES))
                .toList();
    }
}
