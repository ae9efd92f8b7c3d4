package io.moorage.it.nemesis.cluster;

import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.TestJvm;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Controls one {@link NodeProcess}, and damages its files while it is down. Not thread-safe. */
public final class NodeHandle {
    private static final long STOP_LIMIT_SECONDS = 20;

    private final int number;
    private final Path directory;
    private final Path syncedLengths;
    private final Path log;
    private final List<String> command;
    private final Map<String, String> environment;
    private Process process;
    private boolean paused;

    NodeHandle(int number, Path work, SimulatedNetwork network, Map<String, String> settings) throws IOException {
        this.number = number;
        this.directory = work.resolve("node-" + number);
        this.syncedLengths = work.resolve("synced-" + number);
        this.log = work.resolve("node-" + number + ".log");
        Path hosts = Files.writeString(work.resolve("hosts-" + number), network.hosts(number));
        this.command = TestJvm.command(
                "-Xmx256m",
                "-XX:MaxDirectMemorySize=256m",
                // Byte Buddy attaches to its own process.
                "-Djdk.attach.allowAttachSelf=true",
                "-XX:+EnableDynamicAgentLoading",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                NodeProcess.class.getName(),
                syncedLengths.toString());
        this.environment = new HashMap<>();
        environment.put("MOORAGE_NODE_NAME", name());
        environment.put("MOORAGE_STORAGE_DIRECTORY", directory.toString());
        environment.put("MOORAGE_STORAGE_RESERVE_BYTES", "16MiB");
        environment.put("MOORAGE_NETWORK_HOST", SimulatedNetwork.name(number));
        environment.put("MOORAGE_NETWORK_BIND", network.bindAddress(number));
        environment.put("MOORAGE_NETWORK_SERVICE_PORT", "" + network.servicePort(number));
        environment.put("MOORAGE_NETWORK_RAFT_PORT", "" + network.raftPort(number));
        environment.put("MOORAGE_NETWORK_METRICS_PORT", "0");
        environment.put("MOORAGE_NETWORK_HEALTH_PORT", "0");
        environment.putAll(settings);
    }

    /** Returns "node-0", "node-1"… */
    public String name() {
        return "node-" + number;
    }

    public int number() {
        return number;
    }

    void start() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().keySet().removeIf(variable -> variable.startsWith("MOORAGE_"));
        builder.environment().putAll(environment);
        process = builder.start();
        paused = false;
    }

    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** Sends SIGKILL, unless the process is down. */
    void kill() throws InterruptedException {
        if (isRunning()) {
            process.destroyForcibly();
            if (!process.waitFor(STOP_LIMIT_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException(name() + " survived SIGKILL");
            }
        }
        paused = false;
    }

    /** Stops the node in good order, and kills it after 20 s. */
    void stop() throws IOException, InterruptedException {
        send("stop");
        if (!process.waitFor(STOP_LIMIT_SECONDS, TimeUnit.SECONDS)) {
            kill();
        }
    }

    void pause() throws IOException, InterruptedException {
        signal("STOP");
        paused = true;
    }

    void resume() throws IOException, InterruptedException {
        if (paused && isRunning()) {
            signal("CONT");
        }
        paused = false;
    }

    private void signal(String name) throws IOException, InterruptedException {
        new ProcessBuilder("kill", "-" + name, "" + process.pid()).start().waitFor();
    }

    /** Makes the node die at a step of the next put that it leads. No other request may be under way. */
    public void dieAt(CrashPoint point) throws IOException {
        send("die " + point);
    }

    /** Makes the node die at a step of the next command of any group. */
    public void dieAtAnyCommand(CrashPoint point) throws IOException {
        send("die-at-any " + point);
    }

    /** Sends a command; see {@link NodeProcess}. */
    void send(String command) throws IOException {
        OutputStream input = process.getOutputStream();
        input.write((command + "\n").getBytes(StandardCharsets.US_ASCII));
        input.flush();
    }

    /** Replaces the disk of a node that is down by an empty one. */
    void wipe() throws IOException {
        DiskDamage.deleteTree(directory);
        Files.deleteIfExists(syncedLengths);
    }

    /**
     * Simulates a power failure of a node that is down: removes what was written to extent files and Raft logs, but not
     * synced.
     *
     * @return bytes lost
     */
    long loseUnsynced() throws IOException {
        Map<Path, Long> synced = new HashMap<>();
        if (Files.exists(syncedLengths)) {
            for (String line : Files.readAllLines(syncedLengths)) {
                int space = line.lastIndexOf(' ');
                synced.merge(Path.of(line.substring(0, space)), Long.parseLong(line.substring(space + 1)), Math::max);
            }
        }
        long lost = 0;
        for (Path file : DiskDamage.find(directory, DiskDamage.EXTENTS)) {
            try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
                long kept = synced.getOrDefault(file, 0L);
                if (raw.length() > kept) {
                    lost += raw.length() - kept;
                    raw.setLength(kept);
                }
            }
        }
        for (Path file : DiskDamage.find(directory.resolve("raft"), DiskDamage.OPEN_LOGS)) {
            try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
                long kept = synced.getOrDefault(file, 0L);
                long length = raw.length();
                lost += Math.max(0, endOfData(raw) - kept);
                // Ratis preallocates log files: the lost part becomes zeros, the length stays.
                raw.setLength(Math.min(kept, length));
                raw.setLength(length);
            }
        }
        return lost;
    }

    /** Cuts synced bytes off the end of every Raft log of a node that is down. */
    void tearLog(int bytes) throws IOException {
        for (Path file : DiskDamage.find(directory.resolve("raft"), DiskDamage.OPEN_LOGS)) {
            try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
                raw.setLength(Math.max(0, endOfData(raw) - bytes));
            }
        }
    }

    /** Returns the position behind the last byte that is not 0: preallocated zeros follow. */
    private static long endOfData(RandomAccessFile raw) throws IOException {
        byte[] piece = new byte[1 << 16];
        for (long end = raw.length(); end > 0; end -= piece.length) {
            long from = Math.max(0, end - piece.length);
            int length = (int) (end - from);
            raw.seek(from);
            raw.readFully(piece, 0, length);
            for (int i = length - 1; i >= 0; i--) {
                if (piece[i] != 0) {
                    return from + i + 1;
                }
            }
        }
        return 0;
    }

    /**
     * Flips one bit of an extent file; the node may be running.
     *
     * @param choice any number, which chooses the file
     * @param place any number, which chooses the byte
     * @return file and position, or "nowhere" if there is no extent file
     */
    String flipBit(int choice, long place) throws IOException {
        List<Path> files = DiskDamage.find(directory, DiskDamage.EXTENTS);
        if (files.isEmpty()) {
            return "nowhere";
        }
        Path file = files.get(Math.floorMod(choice, files.size()));
        try {
            long size = Files.size(file);
            if (size == 0) {
                return "nowhere";
            }
            long position = Math.floorMod(place, size);
            DiskDamage.flipBit(file, position);
            return file.getFileName() + " at " + position;
        } catch (NoSuchFileException deletedMeanwhile) {
            return "nowhere";
        }
    }
}
