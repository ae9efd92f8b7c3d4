package io.moorage.mount.simulation;

import static io.moorage.mount.simulation.KernelModel.O_APPEND;
import static io.moorage.mount.simulation.KernelModel.O_CREAT;
import static io.moorage.mount.simulation.KernelModel.O_DIRECT;
import static io.moorage.mount.simulation.KernelModel.O_RDONLY;
import static io.moorage.mount.simulation.KernelModel.O_RDWR;
import static io.moorage.mount.simulation.KernelModel.O_WRONLY;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.moorage.mount.linux.Errno;
import io.moorage.protocol.v1.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The workloads that write bytes. */
final class WritingWorkloads {
    private WritingWorkloads() {}

    /** Appends from everywhere arrive once, and a reader sees all that was committed before its open. */
    static final class Log extends Workload {
        private final List<Long> acknowledged = new ArrayList<>();
        private long last;

        Log(MountSimulation world) {
            super(world);
            cluster.put("log", ByteString.EMPTY);
        }

        @Override
        void writeByKey() {
            cluster.append("log", bytesOf(++last));
            acknowledged.add(last);
        }

        @Override
        Program newProgram(Machine machine, int slot) {
            return new Program(machine) {
                private final List<Long> written = new ArrayList<>();

                @Override
                void step() {
                    if (file == null && random.nextBoolean()) {
                        cat();
                    } else if (file == null) {
                        open("log", O_APPEND | (random.nextBoolean() ? O_WRONLY : O_RDWR));
                    } else if (random.nextBoolean()) {
                        written.add(++last);
                        world.note(this + " appends " + last);
                        file.write(0, bytesOf(last));
                    } else {
                        List<Long> closing = List.copyOf(written);
                        close();
                        acknowledged.addAll(closing);
                    }
                }

                private void cat() {
                    List<Long> before = numbersIn(cluster.content("log"));
                    open("log", O_RDONLY);
                    boolean splices = random.nextBoolean();
                    List<Long> seen;
                    try {
                        seen = numbersIn(splices ? file.sendfile(0, 1 << 20) : file.read(0, 1 << 20));
                    } catch (Errno e) {
                        // The log shrinks on a mount that drops appends.
                        boolean mayShrink = world.has(MountSimulation.Fault.REFUSALS) || machine.lostLeases > 0;
                        if (e.number() != Errno.ESTALE || !mayShrink) {
                            throw e;
                        }
                        return;
                    } finally {
                        close();
                    }
                    assertThat(seen.subList(0, Math.min(seen.size(), before.size()))
                                    .toString())
                            .as("what %s shows after an open", splices ? "sendfile" : "read")
                            .isEqualTo(before.toString());
                }

                @Override
                void closed() {
                    written.clear();
                }
            };
        }

        @Override
        void checkSettled() {
            List<Long> records = numbersIn(cluster.content("log"));
            assertThat(records).as("appended records").doesNotHaveDuplicates().doesNotContain(0L);
            assertThat(Sets.difference(new TreeSet<>(acknowledged), new TreeSet<>(records)))
                    .as("closed records that are lost")
                    .isEmpty();
        }
    }

    /** Writers to different ranges lose nothing of each other, the file grows only by their calls, and its stored digest goes. */
    static final class Ranges extends Workload {
        private static final int RANGE_BYTES = 2 * Long.BYTES;

        /** By the index of a range. Later writes have greater numbers. */
        private final Map<Integer, Long> acknowledged = new TreeMap<>();

        private final boolean allocates = random.nextBoolean();
        private long last;

        Ranges(MountSimulation world) {
            super(world);
            cluster.put("ranges", ByteString.EMPTY, "md5chksum", "1B2M2Y8AsgTpgAmY7PhCfg==");
            cluster.writeChecks.add(write -> {
                Entry file = cluster.entry("ranges").orElseThrow();
                boolean isThisVersion =
                        write.getRequiredVersion() == 0 || write.getRequiredVersion() == file.getVersion();
                if (write.getFileId() == file.getPosix().getFileId() && isThisVersion) {
                    assertThat(write.getTruncateTo())
                            .as("a truncation that adds zeros")
                            .isLessThanOrEqualTo(file.getSize());
                }
            });
        }

        @Override
        Program newProgram(Machine machine, int slot) {
            return new Program(machine) {
                private final Map<Integer, Long> written = new TreeMap<>();

                @Override
                void step() {
                    int choice = random.nextInt(20);
                    if (file == null) {
                        open("ranges", world.any(List.of(O_RDWR, O_WRONLY, O_RDWR | O_DIRECT, O_WRONLY | O_DIRECT)));
                    } else if (choice < 13) {
                        int index = 4 * (int) Math.max(0, last / 4 - random.nextInt(4)) + slot;
                        written.put(index, ++last);
                        file.write((long) index * RANGE_BYTES, bytesOf(last, last));
                    } else if (choice < 18) {
                        file.fsync();
                        acknowledged.putAll(written);
                    } else if (choice < 19 && allocates) {
                        file.allocate(RANGE_BYTES * (last + random.nextInt(4) + 1));
                    } else {
                        close();
                    }
                }

                @Override
                void closed() {
                    written.clear();
                }
            };
        }

        @Override
        void check() {
            List<Long> stored = numbersIn(cluster.content("ranges"));
            acknowledged.forEach((index, number) -> {
                if (2 * index + 1 >= stored.size()
                        || Math.min(stored.get(2 * index), stored.get(2 * index + 1)) < number) {
                    throw new AssertionError("the synced range " + index + " has lost " + number + ": " + stored);
                }
            });
            if (!stored.isEmpty()) {
                assertThat(cluster.entry("ranges").orElseThrow().getMetadataList())
                        .as("the stored digest of former bytes")
                        .isEmpty();
            }
        }
    }

    /** A file with one writer behaves like a local one, and can be emptied after any error. */
    static final class Scratch extends Workload {
        Scratch(MountSimulation world) {
            super(world);
        }

        @Override
        Program newProgram(Machine machine, int slot) {
            return new Program(machine) {
                private final String path = "scratch" + slot;
                private final int flags = world.any(List.of(O_RDWR, O_RDWR, O_WRONLY, O_RDWR | O_DIRECT));
                private byte[] model = new byte[0];

                @Override
                void step() {
                    int choice = random.nextInt(10);
                    if (file == null) {
                        open(path, O_CREAT | flags);
                        if (!hasLostWrites() && !world.has(MountSimulation.Fault.CRASHES)) {
                            assertThat(machine.kernel.reopened)
                                    .as("needless retries")
                                    .doesNotContain(path);
                        }
                        truncate(0);
                    } else if (random.nextInt(8) == 0) {
                        close();
                    } else if (choice < 5) {
                        write(random.nextInt(100), bytesOf(random.nextLong(), random.nextLong()));
                    } else if (choice < 6) {
                        file.fsync();
                        truncate(random.nextInt(100));
                    } else if (choice < 9 && flags == O_RDWR && !hasLostWrites()) {
                        assertThat(file.read(0, 200).toByteArray())
                                .as("what the only writer reads")
                                .isEqualTo(model);
                    } else {
                        file.fsync();
                        assertThat(cluster.content(path).toByteArray())
                                .as("the synced file")
                                .isEqualTo(model);
                    }
                }

                private boolean hasLostWrites() {
                    return world.has(MountSimulation.Fault.REFUSALS) || machine.lostLeases > 0;
                }

                private void truncate(int size) {
                    file.truncate(size);
                    model = Arrays.copyOf(model, size);
                }

                private void write(int offset, ByteString bytes) {
                    try {
                        file.write(offset, bytes);
                    } catch (Errno e) {
                        // A new daemon does not know that no other mount has written.
                        if (!world.has(MountSimulation.Fault.CRASHES)) {
                            truncate(0);
                            assertThat(cluster.content(path))
                                    .as("the file after ftruncate")
                                    .isEmpty();
                        }
                        throw e;
                    }
                    model = Arrays.copyOf(model, Math.max(model.length, offset + bytes.size()));
                    bytes.copyTo(model, offset);
                }
            };
        }
    }

    /** One program at a time has the lock, and sees what the one before has written. A lock ends with its file. */
    static final class Counter extends Workload {
        private static final int SIDE_BYTES = 3;

        private final boolean usesFlock = random.nextBoolean();
        private final List<Counting> all = new ArrayList<>();
        private long acknowledged;

        Counter(MountSimulation world) {
            super(world);
            cluster.put("counter", bytesOf(0));
        }

        private final class Counting extends Program {
            private final KernelModel.LockKind kind = usesFlock
                    ? KernelModel.LockKind.FLOCK
                    : random.nextInt(3) == 0 ? KernelModel.LockKind.PROCESS : KernelModel.LockKind.OPEN_FILE;

            /** Byte 0 guards the counter. */
            private final Set<Integer> locked = new TreeSet<>();

            private long seen;

            Counting(Machine machine) {
                super(machine);
            }

            @Override
            void step() {
                int choice = random.nextInt(10);
                if (file == null) {
                    open("counter", O_RDWR);
                } else if (!locked.contains(0) && choice < 2) {
                    long before = stored();
                    assertThat(numbersIn(file.readDirectly(0, Long.BYTES)).get(0))
                            .as("what O_DIRECT reads")
                            .isGreaterThanOrEqualTo(before);
                } else if (!locked.contains(0)) {
                    lock(usesFlock || choice < 7 ? 0 : 1 + random.nextInt(SIDE_BYTES));
                } else if (choice < 5) {
                    count();
                } else if (choice < 7) {
                    locked.remove(0);
                    file.lock(kind, 0, false);
                } else {
                    close();
                }
            }

            private void lock(int offset) {
                try {
                    file.lock(kind, offset, true);
                } catch (Errno e) {
                    if (e.number() != Errno.EAGAIN) {
                        throw e;
                    }
                    if (random.nextInt(4) == 0) {
                        close();
                    }
                    return;
                }
                world.note(this + " has locked byte " + offset + " by " + kind);
                locked.add(offset);
                if (offset == 0) {
                    seen = numbersIn(file.read(0, Long.BYTES)).get(0);
                    assertThat(seen).as("what %s reads under the lock", this).isEqualTo(stored());
                }
            }

            private void count() {
                file.write(0, bytesOf(++seen));
                if (random.nextBoolean()) {
                    file.fsync();
                    assertThat(stored()).as("the synced counter").isEqualTo(seen);
                }
            }

            boolean holds(int offset) {
                return locked.contains(offset) && !hasLostLease();
            }

            @Override
            void closed() {
                locked.clear();
            }
        }

        @Override
        Program newProgram(Machine machine, int slot) {
            all.add(new Counting(machine));
            return all.get(slot);
        }

        private long stored() {
            return numbersIn(cluster.content("counter")).get(0);
        }

        @Override
        void check() {
            assertThat(stored())
                    .as("the counter, which a late write would set back")
                    .isGreaterThanOrEqualTo(acknowledged);
            acknowledged = stored();
            for (int offset = 0; offset <= SIDE_BYTES; offset++) {
                long holders = holdersOf(offset);
                assertThat(holders).as("holders of one lock").isLessThan(2);
                assertThat(holders == 0 || cluster.isLocked("counter", offset, usesFlock))
                        .as("the cluster has the lock that a program holds")
                        .isTrue();
            }
        }

        private long holdersOf(int offset) {
            return all.stream().filter(program -> program.holds(offset)).count();
        }

        /** After a crash the ranges of a closed file may stay until its successor is closed. */
        @Override
        void checkSettled() {
            boolean isExact =
                    !world.has(MountSimulation.Fault.CRASHES) && !world.has(MountSimulation.Fault.LOST_LEASES);
            if (isExact || all.stream().allMatch(program -> program.file == null)) {
                for (int offset = 0; offset <= (usesFlock ? 0 : SIDE_BYTES); offset++) {
                    assertThat(cluster.isLocked("counter", offset, usesFlock))
                            .as("byte %d is locked only while a program holds it", offset)
                            .isEqualTo(holdersOf(offset) > 0);
                }
            }
        }
    }
}
