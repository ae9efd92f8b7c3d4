package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.OpenSessionCall;
import io.moorage.protocol.v1.ReadConcern;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A store with a second replica that restarts, and the extent files that both would have. */
final class TreeStore {

    static final ByteString HOLDER = ByteString.copyFromUtf8("holder");

    final MemoryKeyValueStore records;
    final GroupStore store;

    /** Records that were written or deleted so far. */
    int mutations;

    /** Of their values. */
    long writtenBytes;

    /** Extents that the store has asked the replicas to keep, by the high half of their id. */
    final Map<Long, Long> ownersOfExtents = new TreeMap<>();

    /** Of all results so far. */
    long hash;

    final List<CommandBatch> log = new ArrayList<>();

    private final MemoryKeyValueStore restarted;
    final List<ByteString> uploaded = new ArrayList<>();
    private final int pageFanOut;
    private GroupStore twin;

    TreeStore() {
        this(ExtentPages.FAN_OUT);
    }

    TreeStore(int pageFanOut) {
        this(pageFanOut, StoreFormat.NEWEST);
    }

    TreeStore(int pageFanOut, int format) {
        this.records = StoreFormatTest.emptyStore(format);
        this.restarted = StoreFormatTest.emptyStore(format);
        this.pageFanOut = pageFanOut;
        this.twin = new GroupStore(restarted, pageFanOut);
        this.store = new GroupStore(
                Reflection.newProxy(KeyValueStore.class, (proxy, method, arguments) -> {
                    if (method.getName().equals("write")) {
                        ((List<?>) arguments[1]).forEach(each -> count((KeyValueStore.Mutation) each));
                    }
                    return method.invoke(records, arguments);
                }),
                pageFanOut);
    }

    private void count(KeyValueStore.Mutation mutation) {
        mutations++;
        writtenBytes += mutation.value() == null ? 0 : mutation.value().length;
    }

    Result apply(long volume, Command.Builder command) {
        return apply(CommandBatch.newBuilder().setElapsedMs(10).addCommands(command.setVolumeId(volume)))
                .get(0);
    }

    List<Result> apply(CommandBatch.Builder commands) {
        long index = store.position().index() + 1;
        CommandBatch batch = commands.setTimestampMs(Math.max(commands.getTimestampMs(), 10 * index))
                .build();
        GroupStore.ApplyOutcome outcome = store.apply(1, index, batch);
        log.add(batch);
        twin = index % 7 == 0 ? new GroupStore(restarted, pageFanOut) : twin;
        twin.apply(1, index, batch);
        assertThat(twin.position()).isEqualTo(store.position());
        outcome.referenced().forEach(extent -> ownersOfExtents.put(extent.idHigh(), extent.volumeId()));
        outcome.released().forEach(extent -> ownersOfExtents.remove(extent.idHigh()));
        ownersOfExtents.values().removeIf(outcome.droppedVolumes()::contains);
        outcome.results().forEach(result -> hash = 31 * hash + Arrays.hashCode(result.toByteArray()));
        return outcome.results();
    }

    long create(VolumeSpec.Builder spec) {
        return apply(
                        0,
                        Command.newBuilder()
                                .setCreateVolume(CreateVolume.newBuilder().setSpec(spec)))
                .getVolume()
                .getId();
    }

    static Command.Builder command(MountRequest.Builder call) {
        return Command.newBuilder()
                .setMount(MountCommand.newBuilder().setHolder(HOLDER).setCall(call));
    }

    MountResponse call(long volume, MountRequest.Builder call) {
        Result result = apply(volume, command(call));
        assertThat(result.getFailure().getMessage()).isEmpty();
        return result.getMount();
    }

    long openSession(long volume, int ttlMs) {
        return call(
                        volume,
                        MountRequest.newBuilder()
                                .setOpenSession(OpenSessionCall.newBuilder().setTtlMs(ttlMs)))
                .getInfo()
                .getSession();
    }

    /** Returns content in extent files, cut after so many bytes. */
    Content upload(ByteString bytes, int extentBytes) {
        ExtentList.Builder extents = ExtentList.newBuilder().setOpenedAtMs(Long.MAX_VALUE);
        for (int from = 0; from < bytes.size(); from += extentBytes) {
            ByteString part = bytes.substring(from, Math.min(bytes.size(), from + extentBytes));
            uploaded.add(part);
            extents.addExtentsBuilder()
                    .setIdHigh(uploaded.size())
                    .setIdLow(1L << 40)
                    .setLength(part.size())
                    .setStoredLength(part.size())
                    .setCrc32C(Crc32c.of(part));
        }
        return Content.newBuilder().setStored(extents).build();
    }

    ByteString content(StoreView view, long volume, Entry entry) {
        ByteString bytes = ByteString.EMPTY;
        for (Extent extent : view.locate(volume, entry).getExtentsList()) {
            if (extent.getHole() || extent.getInline()) {
                bytes = bytes.concat(
                        extent.getHole()
                                ? ByteString.copyFrom(new byte[extent.getLength()])
                                : view.inline(volume, extent).orElseThrow());
            } else {
                assertThat(ownersOfExtents.containsKey(extent.getIdHigh()))
                        .as("a referenced extent is kept")
                        .isTrue();
                bytes = bytes.concat(uploaded.get((int) extent.getIdHigh() - 1)
                        .substring(extent.getOffset(), extent.getOffset() + extent.getLength()));
            }
        }
        return bytes;
    }

    /** Returns the visible entries of a state, with their extents. */
    static NavigableMap<String, Entry> entries(StoreView view, long volume, long asOf) {
        TreeMap<String, Entry> entries = new TreeMap<>();
        view.list(volume, "", "", "", 1000, asOf, false)
                .entries()
                .forEach(entry -> entries.put(
                        entry.getKey(),
                        view.stat(volume, entry.getKey(), asOf, false).orElseThrow()));
        return entries;
    }

    static ReadTreeResponse read(StoreView view, long volume, MountRequest.Builder call) {
        return view.readTree(ReadTreeRequest.newBuilder()
                .setVolumeId(volume)
                .setHolder(HOLDER)
                .setCall(call)
                .setConcern(ReadConcern.newBuilder().setAsOfVersion(call.getStateVersion()))
                .build());
    }
}
