package io.moorage.cli.kubelet;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.moorage.cli.process.ProcessFiles;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.sdk.internal.wire.Wire;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;

/**
 * The files beside the pid file of a pod's process, by which the supervisor and {@code moorage} commands communicate.
 * Each has one writer, so that no locks are needed:
 *
 * <pre>
 * POD.pod       {@link StartRecord}; written by the supervisor, read by its successor and by commands
 * POD.stopped   empty; a command wants the process not to be started
 * POD.wanted    empty; a command wants the process to be started without back-off. Deleted by the supervisor
 * </pre>
 */
public final class PodFiles {
    private static final String RECORD = ".pod";
    private static final String STOPPED = ".stopped";
    private static final String WANTED = ".wanted";

    /**
     * What the supervisor knows of a pod's process.
     *
     * @param uid of the pod that the process belongs to
     * @param starts how often the process was started for this pod
     * @param started time of the last start, in RFC 3339
     * @param fast number of last starts that each came within two minutes of the one before
     * @param address host:port of the program's service
     */
    public record StartRecord(
            String namespace, String pod, String uid, int starts, String started, int fast, String address) {}

    private final Path directory;

    /** @param directory with the pid files */
    public PodFiles(Path directory) {
        this.directory = directory;
    }

    /** Reads the record of a process; empty if it was never started, or if the file is damaged. The supervisor then starts the process anew. */
    public Optional<StartRecord> read(String process) throws IOException {
        Path file = file(process, RECORD);
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        try {
            return Optional.ofNullable(Wire.JSON.readValue(file.toFile(), StartRecord.class))
                    .filter(PodFiles::isWellFormed);
        } catch (JsonProcessingException | CharConversionException | DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private static boolean isWellFormed(StartRecord record) {
        return record.uid != null
                && record.address != null
                && record.address.matches("(.+:\\d{1,5})?")
                && record.started != null
                && !Instant.parse(record.started).isBefore(Instant.EPOCH);
    }

    void write(String process, StartRecord record) throws IOException {
        PrivateFiles.replace(file(process, RECORD), Wire.JSON.writeValueAsString(record) + "\n");
    }

    /** Returns the sorted names of all processes with a record. */
    List<String> processes() throws IOException {
        return ProcessFiles.namesWithSuffix(directory, RECORD);
    }

    /** Asks the supervisor not to start a process until {@link #requestStart}. The process itself is not touched. */
    public void preventStart(String process) throws IOException {
        create(process, STOPPED);
    }

    boolean isStartPrevented(String process) {
        return Files.exists(file(process, STOPPED));
    }

    /** Asks the supervisor to start a process as soon as it is not running, without back-off. */
    public void requestStart(String process) throws IOException {
        create(process, WANTED);
        delete(process, STOPPED);
    }

    boolean isStartRequested(String process) {
        return Files.exists(file(process, WANTED));
    }

    /** Records that the process is running, or is about to be started. */
    void clearStartRequest(String process) throws IOException {
        delete(process, WANTED);
    }

    void deleteAll(String process) throws IOException {
        for (String suffix : List.of(RECORD, STOPPED, WANTED)) {
            delete(process, suffix);
        }
    }

    private void create(String process, String suffix) throws IOException {
        PrivateFiles.replace(file(process, suffix), "");
    }

    private void delete(String process, String suffix) throws IOException {
        Files.deleteIfExists(file(process, suffix));
    }

    private Path file(String process, String suffix) {
        return directory.resolve(process + suffix);
    }
}
