package io.moorage.api.volumes;

import static io.moorage.protocol.text.Mappers.LENIENT_JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.google.protobuf.ByteString;
import io.moorage.api.errors.Problem;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.memory.SharedLimit;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Transact;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * JSON records of one type (cursors or webhooks), stored as files below a prefix of the volume
 * {@code system} and changed by compare-and-swap. Reads are linearizable. Methods throw {@link MoorageException}.
 * Thread-safe.
 *
 * @param <T> a record that Jackson can read and write
 */
public final class SystemRecords<T> {
    private static final String CONTENT_TYPE = "application/json";
    private static final int PAGE = 1000;

    /** How the names of the storage node's notes on a salvage begin. */
    private static final String LOSS_NOTES = "lost+found ";

    /** @param version for the next compare-and-swap */
    public record Versioned<T>(T value, long version) {}

    private final VolumeAccess volumes;
    private final String prefix;
    private final Class<T> type;
    private final CallOptions reading;

    /** @param prefix ends with "/" */
    public SystemRecords(VolumeAccess volumes, String prefix, Class<T> type) {
        this(volumes, prefix, type, CallOptions.DEFAULT);
    }

    private SystemRecords(VolumeAccess volumes, String prefix, Class<T> type, CallOptions reading) {
        this.volumes = volumes;
        this.prefix = prefix;
        this.type = type;
        this.reading = reading;
    }

    /** The same records, for polling: the leader answers reads from its lease, without a round of the group. */
    public SystemRecords<T> forPolling() {
        return new SystemRecords<>(volumes, prefix, type, reading.withConsistency(Consistency.CONSISTENCY_QUORUM));
    }

    /** The same records, for a reader that has something to fall back on. */
    public SystemRecords<T> readingWith(Consistency consistency, Duration deadline) {
        return new SystemRecords<>(
                volumes, prefix, type, reading.withConsistency(consistency).withDeadline(deadline));
    }

    /**
     * How the names of records begin that belong to a volume. The id keeps a volume from inheriting the records of a
     * deleted one of the same name.
     */
    public static String prefixOf(VolumeRef volume) {
        return volume.name() + "/" + Long.toUnsignedString(volume.id(), 36) + "/";
    }

    public Optional<Versioned<T>> get(String name) {
        try (EntryReader reader = volumes.system().open(prefix + name, reading).orElse(null)) {
            if (reader == null) {
                return Optional.empty();
            }
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(0, reader.entry().getSize(), out);
            return Optional.of(new Versioned<>(
                    parse(name, out.toByteArray()), reader.entry().getVersion()));
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    /** Returns when a record was last written; empty if there is none. */
    public Optional<Instant> writtenAt(String name) {
        return volumes.system()
                .stat(prefix + name, reading)
                .map(entry -> Instant.ofEpochMilli(entry.getModifiedAtMs()));
    }

    private T parse(String name, byte[] json) {
        try {
            return LENIENT_JSON.readValue(json, type);
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    private MoorageException unreadable(String name, IOException e) {
        return new MoorageException(
                ErrorCode.ERROR_CODE_INTERNAL,
                "record " + prefix + name + " of the system volume cannot be read: " + Reasons.of(e),
                0,
                false,
                Duration.ZERO,
                e);
    }

    /**
     * Writes a record if its version is still this one.
     *
     * @param version 0 = the record must not exist
     * @return whether the record was written
     */
    public boolean put(String name, T value, long version) {
        return write(name, value, condition(version), CallOptions.DEFAULT);
    }

    /** Writes a record unless it exists. */
    public void create(String name, T value, Duration deadline) {
        write(name, value, condition(0), CallOptions.DEFAULT.withDeadline(deadline));
    }

    /** Writes a record whatever its version is. */
    public void overwrite(String name, T value, Duration deadline) {
        write(name, value, Precondition.getDefaultInstance(), CallOptions.DEFAULT.withDeadline(deadline));
    }

    private boolean write(String name, T value, Precondition condition, CallOptions call) {
        byte[] json = json(value);
        PutOptions options = new PutOptions(prefix + name, CONTENT_TYPE, List.of(), condition, List::of);
        try {
            volumes.system().put(options, new ByteArrayInputStream(json), json.length, call);
            return true;
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                return false;
            }
            throw e;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Like {@link #put(String, Object, long)}, in one step with another condition. The record has at most 1 MiB.
     *
     * @param fence must hold as well, such as the condition of a held lock
     */
    public boolean put(String name, T value, long version, Compare fence) {
        Transact transact = Transact.newBuilder()
                .addCompare(KvOperations.ifVersion(prefix + name, version))
                .addCompare(fence)
                .addSuccess(KvOperations.put(
                        prefix + name, ByteString.copyFrom(json(value)), new KvPutOptions(CONTENT_TYPE, 0, false)))
                .build();
        return volumes.systemKeys().transact(transact, CallOptions.DEFAULT).getSucceeded();
    }

    /** Returns the condition that a record does not exist, as a fence for the write of another one. */
    public Compare isAbsent(String name) {
        return KvOperations.ifVersion(prefix + name, 0);
    }

    private byte[] json(T value) {
        try {
            return LENIENT_JSON.writeValueAsBytes(value);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /** @return whether there was such a record */
    public boolean delete(String name) {
        return delete(name, CallOptions.DEFAULT.deadline());
    }

    /** Like {@link #delete(String)}, with another deadline. */
    public boolean delete(String name, Duration deadline) {
        return volumes.system()
                .delete(prefix + name, Precondition.getDefaultInstance(), CallOptions.DEFAULT.withDeadline(deadline))
                .getReplaced();
    }

    /** All names that begin with {@code start}, in their order. */
    public List<String> names(String start) {
        List<String> names = new ArrayList<>();
        String after = "";
        ListResponse page;
        do {
            page = volumes.system().list(prefix + start, "", after, PAGE, reading);
            page.getEntriesList().forEach(entry -> names.add(entry.getKey().substring(prefix.length())));
            after = page.getNextStartAfter();
        } while (page.getTruncated());
        return names;
    }

    /** Counts the notes that salvages have left in the whole volume, for losses of unknown records. Nothing deletes these notes. */
    public int countLosses() {
        return new SystemRecords<>(volumes, "", type, reading).names(LOSS_NOTES).size();
    }

    /** All records whose names begin with {@code start}, by name and in their order. */
    public Map<String, T> all(String start) {
        Map<String, T> all = new LinkedHashMap<>();
        String after = "";
        do {
            Kv.KvPage page = volumes.systemKeys().range(prefix + start, after, PAGE, false, reading);
            for (KeyValue item : page.entries()) {
                String name = item.getEntry().getKey().substring(prefix.length());
                if (item.getValueOmitted()) {
                    get(name).ifPresent(record -> all.put(name, record.value()));
                } else {
                    all.put(name, parse(name, item.getValue().toByteArray()));
                }
            }
            after = page.next();
        } while (!after.isEmpty());
        return all;
    }

    /**
     * Checks that there is room for another record of a volume, by a {@link SharedLimit}. Requests at the same time may exceed it.
     *
     * @param what names the records in the error
     * @param isOwn whether a record counts for the share of the sender
     * @throws Problem 409
     */
    public void checkRoom(VolumeRef volume, int limit, String what, Predicate<T> isOwn) {
        int total = names(prefixOf(volume)).size();
        boolean isFull = total >= SharedLimit.withReserve(limit);
        if (isFull
                || (total >= limit
                        && !SharedLimit.admits(
                                limit,
                                total,
                                all(prefixOf(volume)).values().stream()
                                        .filter(isOwn)
                                        .count()))) {
            throw new Problem(
                    409,
                    "conflict",
                    "volume '" + volume.name() + "' already has " + total + " " + what + ", the maximum; delete one");
        }
    }

    private static Precondition condition(long version) {
        return version == 0
                ? Precondition.newBuilder().setMustNotExist(true).build()
                : Precondition.newBuilder().addVersionAnyOf(version).build();
    }
}
