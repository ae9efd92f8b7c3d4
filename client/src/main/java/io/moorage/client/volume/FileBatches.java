package io.moorage.client.volume;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.CommandBatches;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ReadContentsRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Reads and writes many small files of a volume at a time. A call for each file would cost more than its bytes do. Hidden keys are not
 * allowed. Methods throw {@link MoorageException}. Thread-safe.
 */
public final class FileBatches {
    /** @param content at most {@link StoreLimits#MAX_INLINE_BYTES} */
    public record SmallFile(PutOptions options, ByteString content) {}

    private final GroupVolumeStore store;
    private final GroupCalls calls;

    FileBatches(GroupVolumeStore store, GroupCalls calls) {
        this.store = store;
        this.calls = calls;
    }

    /**
     * Reads the contents that the home group stores inline, up to about 1 MiB in all. Open the other files one by one.
     *
     * @param keys at most 1000
     */
    public Map<String, ByteString> read(List<String> keys, CallOptions call) {
        VolumeRef volume = store.volume();
        ReadContentsRequest.Builder request =
                ReadContentsRequest.newBuilder().setVolumeId(volume.id()).addAllKeys(keys);
        return calls.readContents(volume.group(), request, call.withDefaultConsistency(volume.consistency()))
                .getContentsMap();
    }

    /**
     * Stores files, in no particular order. They share rounds of consensus, but the batch is not atomic: after an exception, any of
     * them may have been stored.
     *
     * @param call without an idempotency key
     * @param onFailure takes each file whose put has failed; may throw to end the call
     */
    public void put(List<SmallFile> files, CallOptions call, BiConsumer<SmallFile, MoorageException> onFailure)
            throws IOException {
        put(files, call, key -> 0, onFailure);
    }

    /**
     * Like the other {@code put}, for a call with a request of another process. Each file takes effect once, however often that is sent.
     *
     * @param positions numbers the keys from 0, in the same way for each copy of the request
     */
    public void put(
            List<SmallFile> files,
            CallOptions call,
            ToIntFunction<String> positions,
            BiConsumer<SmallFile, MoorageException> onFailure)
            throws IOException {
        put(files, call, positions, (file, entry) -> {}, onFailure);
    }

    /** Like {@code put}, and passes the new entry of each stored file to {@code onStored}. */
    public void putAndDescribe(
            List<SmallFile> files,
            CallOptions call,
            BiConsumer<SmallFile, Entry> onStored,
            BiConsumer<SmallFile, MoorageException> onFailure)
            throws IOException {
        put(files, call, key -> 0, onStored, onFailure);
    }

    private void put(
            List<SmallFile> files,
            CallOptions call,
            ToIntFunction<String> positions,
            BiConsumer<SmallFile, Entry> onStored,
            BiConsumer<SmallFile, MoorageException> onFailure)
            throws IOException {
        // A single put encrypts the content with the key that the options or the volume name. Inline content would be
        // plain.
        boolean hasDefault = store.encryptsByDefault(call);
        Map<Boolean, List<SmallFile>> byIsPlain = files.stream()
                .collect(Collectors.partitioningBy(
                        file -> file.options.keyName().isEmpty() && (!hasDefault || file.content.isEmpty())));
        List<SmallFile> inline = byIsPlain.get(true);
        List<Command.Builder> commands = inline.stream()
                .map(file -> Command.newBuilder()
                        .setPut(GroupVolumeStore.command(
                                file.options,
                                Content.newBuilder().setInline(file.content).build())))
                .toList();
        // Each file has two steps. The second one is for a put that follows a refusal which the group remembers.
        ToIntFunction<SmallFile> firstStep = file -> 2 * positions.applyAsInt(file.options.key());
        List<Map.Entry<SmallFile, Integer>> single = new ArrayList<>();
        byIsPlain.get(false).forEach(file -> single.add(Map.entry(file, firstStep.applyAsInt(file))));
        new CommandBatches(calls)
                .submit(
                        store.volume(),
                        commands,
                        call,
                        index -> firstStep.applyAsInt(inline.get(index)),
                        (result, index) -> onStored.accept(
                                inline.get(index), result.getChange().getEntry()),
                        (failure, index) -> {
                            SmallFile file = inline.get(index);
                            if (failure.code() == ErrorCode.ERROR_CODE_DISK_FULL) {
                                // A single put stores the bytes in another group if only the home group's disk is full.
                                single.add(Map.entry(file, firstStep.applyAsInt(file)));
                            } else if (failure.code() == ErrorCode.ERROR_CODE_CONFLICT
                                    && !failure.mayHaveTakenEffect()) {
                                // A single put learns of a new default encryption.
                                single.add(Map.entry(file, firstStep.applyAsInt(file) + 1));
                            } else {
                                onFailure.accept(file, failure);
                            }
                        });
        for (Map.Entry<SmallFile, Integer> step : single) {
            SmallFile file = step.getKey();
            try {
                onStored.accept(
                        file,
                        store.put(
                                        file.options,
                                        file.content.newInput(),
                                        file.content.size(),
                                        call.atStep(step.getValue()))
                                .getEntry());
            } catch (MoorageException e) {
                onFailure.accept(file, e);
            }
        }
    }

    /** Stores directories, as {@link #put} stores files. */
    public void putDirectories(
            List<DirectoryOptions> directories,
            CallOptions call,
            BiConsumer<DirectoryOptions, MoorageException> onFailure) {
        putDirectories(directories, call, key -> 0, onFailure);
    }

    /** Stores directories once, as the {@code put} with positions stores files. */
    public void putDirectories(
            List<DirectoryOptions> directories,
            CallOptions call,
            ToIntFunction<String> positions,
            BiConsumer<DirectoryOptions, MoorageException> onFailure) {
        List<Command.Builder> commands =
                directories.stream().map(GroupVolumeStore::command).toList();
        new CommandBatches(calls)
                .submit(
                        store.volume(),
                        commands,
                        call,
                        index -> 2 * positions.applyAsInt(directories.get(index).key()),
                        (failure, index) -> onFailure.accept(directories.get(index), failure));
    }
}
