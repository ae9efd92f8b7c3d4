package io.moorage.node.store.repair;

import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.PinKind;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Names what a command may have changed, without applying it. The ids in the calls of mounts are looked up in the state at which the
 * {@link SalvageReplay} has stopped. A newer file is named by the call that created it.
 */
@NullMarked
final class TouchedNames {
    private final KeyValueReader records;
    private final LostAndFound losses;
    private final long volume;

    private TouchedNames(KeyValueReader records, LostAndFound losses, long volume) {
        this.records = records;
        this.losses = losses;
        this.volume = volume;
    }

    static void report(KeyValueReader records, Command command, LostAndFound losses) {
        new TouchedNames(records, losses, command.getVolumeId()).add(command);
    }

    private void add(Command command) {
        CommandTraits traits = CommandTraits.of(command);
        traits.changedKeys().forEach(this::addKey);
        traits.changedTrees().forEach(this::addKey);
        switch (command.getOperationCase()) {
            case SET_ATTRIBUTES -> addKey(command.getSetAttributes().getKey());
            case MOUNT -> addCalls(command.getMount());
            case MOVE_TREE -> addKey(command.getMoveTree().getDirectory());
            case CREATE_VOLUME ->
                losses.addLostVolume(command.getCreateVolume().getSpec().getName());
            case START_CLONE ->
                losses.addLostVolume(command.getStartClone().getSpec().getName());
            case CREATE_PIN -> {
                if (command.getCreatePin().getKind() == PinKind.PIN_KIND_SNAPSHOT) {
                    losses.addLostChange(
                            volume, "snapshot", command.getCreatePin().getName());
                }
            }
            default -> {}
        }
    }

    private void addCalls(MountCommand mount) {
        mount.getStepsList().forEach(this::addCalls);
        MountRequest call = mount.getCall();
        switch (call.getCallCase()) {
            case CREATE ->
                addName(call.getCreate().getDirectoryId(), call.getCreate().getName());
            case LINK -> addName(call.getLink().getDirectoryId(), call.getLink().getName());
            case REMOVE ->
                addName(call.getRemove().getDirectoryId(), call.getRemove().getName());
            case MOVE -> {
                addName(call.getMove().getFromDirectoryId(), call.getMove().getFromName());
                addName(call.getMove().getToDirectoryId(), call.getMove().getToName());
            }
            case EXCHANGE -> {
                addName(
                        call.getExchange().getFirstDirectoryId(),
                        call.getExchange().getFirstName());
                addName(
                        call.getExchange().getSecondDirectoryId(),
                        call.getExchange().getSecondName());
            }
            case WRITE -> addFile(call.getWrite().getFileId());
            case COPY -> addFile(call.getCopy().getToFileId());
            default -> {}
        }
    }

    private void addName(long directory, String name) {
        if (directory == TreePaths.ROOT_ID) {
            addKey(name);
        } else {
            keysOf(directory).stream()
                    .findFirst()
                    .ifPresentOrElse(
                            key -> addKey(key + name),
                            () -> losses.addLostChange(volume, "change of a file named", name));
        }
    }

    private void addFile(long id) {
        keysOf(id).forEach(this::addKey);
    }

    private List<String> keysOf(long id) {
        try {
            return FileIndex.keysOf(records, volume, id);
        } catch (CertainRecords.Unknown e) {
            addKey("");
            return List.of();
        }
    }

    private void addKey(String key) {
        if (key.isEmpty() || !Keys.isHidden(Keys.utf8(key))) {
            losses.addLostChange(volume, "change of", key);
        }
    }
}
