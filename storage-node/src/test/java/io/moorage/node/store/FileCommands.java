package io.moorage.node.store;

import com.google.protobuf.ByteString;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CopyAsOf;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RemoveDirectory;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Random file commands over few keys, so that they affect each other. Equal seeds give equal commands. */
final class FileCommands {
    private static final String[] KEYS = {"a", "b", "d/a", "d/b", "d/e/f", "d-", "e/a"};
    private static final String[] DIRECTORIES = {"d/", "e/", "d/e/", "f/"};

    private final Random random;
    private long index;
    private long sequence;
    private long volume;
    private boolean withHistory;

    FileCommands(long seed) {
        random = new Random(seed);
    }

    void createVolume(GroupStore store) {
        ApplyOutcome outcome = store.apply(1, nextIndex(), createVolumeBatch());
        volume = outcome.results().get(0).getVolume().getId();
    }

    CommandBatch createVolumeBatch() {
        // A volume's id is the version that creates it.
        volume = Versions.of(index, 0);
        return CommandBatch.newBuilder()
                .addCommands(Command.newBuilder()
                        .setCreateVolume(CreateVolume.newBuilder()
                                .setSpec(VolumeSpec.newBuilder().setName("v"))))
                .build();
    }

    /** Returns a log entry that raises the store to format 5. From then on, commands also use earlier states. */
    CommandBatch raiseToFormat5() {
        withHistory = true;
        return toProto(List.of(Command.newBuilder()
                .setRaiseFormat(RaiseFormat.newBuilder().setFormat(5))
                .build()));
    }

    long volume() {
        return volume;
    }

    long nextIndex() {
        return index++;
    }

    CommandBatch toProto(List<Command> commands) {
        return CommandBatch.newBuilder()
                .setTimestampMs(1000 + random.nextInt(1000) + (withHistory ? 200 * sequence : 0))
                .setElapsedMs(withHistory ? 128 * random.nextInt(3) : 0)
                .addAllCommands(commands)
                .build();
    }

    List<Command> batch(FileModel model) {
        List<Command> commands = new ArrayList<>();
        int size = 1 + random.nextInt(5);
        for (int i = 0; i < size; i++) {
            commands.add(Command.newBuilder(withHistory && random.nextInt(3) == 0 ? nextOfHistory(model) : next(model))
                    .setVolumeId(volume)
                    .setRequest(RequestId.newBuilder()
                            .setClientHigh(1)
                            .setClientLow(random.nextInt(3))
                            .setSequence(++sequence)
                            .setAcknowledgedBelow(Math.max(1, sequence - random.nextInt(10))))
                    .build());
        }
        return commands;
    }

    private Command next(FileModel model) {
        Command.Builder command = Command.newBuilder();
        switch (random.nextInt(14)) {
            case 0, 1, 2, 3 ->
                command.setPut(
                        Put.newBuilder().setKey(key()).setContent(content()).setPrecondition(condition(model)));
            case 4, 5 ->
                command.setAppend(
                        Append.newBuilder().setKey(key()).setContent(content()).setPrecondition(condition(model)));
            case 6, 7 -> command.setDelete(Delete.newBuilder().setKey(key()).setPrecondition(condition(model)));
            case 8 -> command.setRename(Rename.newBuilder().setFrom(any()).setTo(any()));
            case 9 -> command.setCopy(Copy.newBuilder().setFrom(any()).setTo(any()));
            case 10 -> command.setCreatePin(CreatePin.newBuilder().setName("p" + random.nextInt(3)));
            case 11 -> command.setReleasePin(ReleasePin.newBuilder().setName("p" + random.nextInt(3)));
            case 12 -> {
                if (random.nextBoolean()) {
                    command.setMakeDirectory(MakeDirectory.newBuilder().setKey(directory()));
                } else {
                    command.setRemoveDirectory(RemoveDirectory.newBuilder().setKey(directory()));
                }
            }
            default -> {
                if (random.nextBoolean()) {
                    command.setSweepHistory(SweepHistory.newBuilder().setLimit(1 + random.nextInt(4)));
                } else {
                    command.setDeleteTree(
                            DeleteTree.newBuilder().setPrefix(directory()).setLimit(1 + random.nextInt(3)));
                }
            }
        }
        return command.build();
    }

    private Command nextOfHistory(FileModel model) {
        List<Long> retained = model.retained();
        long version = retained.isEmpty() ? 1 : retained.get(random.nextInt(retained.size()));
        Command.Builder command = Command.newBuilder();
        switch (random.nextInt(6)) {
            case 0 ->
                command.setUpdateVolume(UpdateVolume.newBuilder()
                        .setSpec(VolumeSpec.newBuilder().setName("v").setHistoryWindowMs(256 * random.nextInt(3))));
            case 1 -> command.setSweepHistory(SweepHistory.newBuilder().setLimit(100));
            case 2 ->
                command.setCopyAsOf(CopyAsOf.newBuilder()
                        .setVersion(version)
                        .setCopy(Copy.newBuilder().setFrom(any()).setTo(any())));
            case 3 ->
                command.setRestoreState(RestoreState.newBuilder()
                        .setVersion(version)
                        .setLimit(4)
                        .setStartAfter(any()));
            default ->
                command.setRestoreState(RestoreState.newBuilder()
                        .setVersion(version)
                        .setPath(random.nextBoolean() ? "" : any())
                        .setUndoSnapshot("p" + random.nextInt(5)));
        }
        return command.build();
    }

    private Content content() {
        return Content.newBuilder()
                .setInline(ByteString.copyFromUtf8("x".repeat(random.nextInt(4)) + random.nextInt(10)))
                .build();
    }

    private Precondition condition(FileModel model) {
        return switch (random.nextInt(6)) {
            case 0 -> Precondition.newBuilder().setMustExist(true).build();
            case 1 -> Precondition.newBuilder().setMustNotExist(true).build();
            case 2 ->
                Precondition.newBuilder()
                        .addVersionAnyOf(model.now().values().stream()
                                .skip(random.nextInt(3))
                                .findFirst()
                                .map(FileModel.Item::version)
                                .orElse(1L))
                        .build();
            default -> Precondition.getDefaultInstance();
        };
    }

    private String any() {
        return random.nextInt(3) == 0 ? directory() : key();
    }

    private String key() {
        return KEYS[random.nextInt(KEYS.length)];
    }

    private String directory() {
        return DIRECTORIES[random.nextInt(DIRECTORIES.length)];
    }
}
