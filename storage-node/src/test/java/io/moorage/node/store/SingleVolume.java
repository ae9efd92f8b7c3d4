package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.ContinueClone;
import io.moorage.protocol.v1.ContinueRestore;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.StartRestore;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Applies commands to a store with one volume, for tests and measurements of earlier states. */
final class SingleVolume {
    /** The first log entry creates the volume, so its id is 0. */
    static final long ID = 0;

    final GroupStore store;

    SingleVolume(KeyValueStore records, int format) {
        store = new GroupStore(records);
        store.apply(1, 0, VersionedCommands.createVolume());
        raise(format);
    }

    void raise(int format) {
        apply(Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(format)));
    }

    Result apply(Command.Builder command) {
        return apply(CommandBatch.newBuilder().addCommands(command));
    }

    /** Returns the result of the first command. */
    Result apply(CommandBatch.Builder batch) {
        return store.apply(1, store.position().index() + 1, batch.build())
                .results()
                .get(0);
    }

    static Command.Builder put(String key, String content) {
        return Command.newBuilder()
                .setPut(Put.newBuilder()
                        .setKey(key)
                        .setContent(Content.newBuilder().setInline(ByteString.copyFromUtf8(content))));
    }

    void putAll(int count, IntFunction<String> key) {
        for (int first = 0; first < count; first += 1000) {
            CommandBatch.Builder batch = CommandBatch.newBuilder();
            IntStream.range(first, Math.min(count, first + 1000))
                    .forEach(i -> batch.addCommands(put(key.apply(i), "x")));
            apply(batch);
        }
    }

    void configure(VolumeSpec.Builder spec) {
        apply(Command.newBuilder().setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec.setName("v"))));
    }

    Result pin(String name, PinKind kind) {
        return apply(Command.newBuilder()
                .setCreatePin(CreatePin.newBuilder().setName(name).setKind(kind)));
    }

    long snapshot(String name) {
        return pin(name, PinKind.PIN_KIND_SNAPSHOT).getVersion();
    }

    static Command.Builder startClone(long source, long version, VolumeSpec.Builder spec) {
        return Command.newBuilder()
                .setVolumeId(source)
                .setStartClone(StartClone.newBuilder().setVersion(version).setSpec(spec));
    }

    static Command.Builder continueClone(long clone, int limit) {
        return Command.newBuilder()
                .setVolumeId(clone)
                .setContinueClone(ContinueClone.newBuilder().setLimit(limit));
    }

    static Command.Builder startRestore(long volume, long version, String path, String undoSnapshot) {
        return Command.newBuilder()
                .setVolumeId(volume)
                .setStartRestore(StartRestore.newBuilder()
                        .setVersion(version)
                        .setPath(path)
                        .setUndoSnapshot(undoSnapshot));
    }

    static Command.Builder continueRestore(long volume, int limit) {
        return Command.newBuilder()
                .setVolumeId(volume)
                .setContinueRestore(ContinueRestore.newBuilder().setLimit(limit));
    }

    static Command.Builder deleteVolume(long id) {
        return Command.newBuilder()
                .setVolumeId(id)
                .setDeleteVolume(DeleteVolume.newBuilder().setForce(true));
    }

    static Command.Builder sweep(int limit) {
        return Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(limit));
    }

    /** Returns the number of commands that it took. */
    int finishClone(long clone, int limit) {
        for (int steps = 1; ; steps++) {
            Result result = apply(continueClone(clone, limit));
            assertThat(result.getFailure().getMessage()).isEmpty();
            if (!result.getVolume().hasCloning() && !result.getVolume().hasCopying()) {
                return steps;
            }
        }
    }

    Result restore(long version, int limit) {
        return apply(Command.newBuilder()
                .setRestoreState(RestoreState.newBuilder()
                        .setVersion(version)
                        .setLimit(limit)
                        .setUndoSnapshot("undo")));
    }
}
