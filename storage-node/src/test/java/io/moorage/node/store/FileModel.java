package io.moorage.node.store;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CopyAsOf;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.RestoreState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The simplest implementation of file commands: a sorted map, copied after each command. ASCII keys sort as their bytes do. */
final class FileModel {
    /** @param origin version that wrote the content, which copies share; 0 for a directory */
    record Item(String content, long version, long origin) {}

    private TreeMap<String, Item> entries = new TreeMap<>();
    private final TreeMap<Long, TreeMap<String, Item>> states = new TreeMap<>(Map.of(0L, new TreeMap<>()));
    final Map<String, Long> pins = new TreeMap<>();

    /** Version of the last change at each lease time, while there is a history window. */
    private final TreeMap<Long, Long> changes = new TreeMap<>();

    private long windowMs;
    private long horizon = Long.MAX_VALUE;
    long leaseMs;

    /** The half restored versions: from after each key to before its value. */
    final TreeMap<Long, Long> incomplete = new TreeMap<>();

    /** Returns the version that a command gets for the present state. */
    long present(long version) {
        return isIncomplete(version) ? incomplete.lowerKey(version) : version;
    }

    private boolean isIncomplete(long version) {
        Map.Entry<Long, Long> restore = incomplete.lowerEntry(version);
        return restore != null && version < restore.getValue();
    }

    /** Returns the model of a clone of a state. */
    FileModel cloneAt(long version) {
        FileModel clone = new FileModel();
        clone.entries.putAll(stateAt(version));
        clone.states.put(0L, stateAt(version));
        clone.leaseMs = leaseMs;
        return clone;
    }

    /** Returns the error that the store must give, or null. */
    ErrorCode apply(Command command, long version) {
        ErrorCode error = execute(command, version);
        if (windowMs > 0 && !entries.equals(stateAt(version))) {
            changes.put(leaseMs, version);
        }
        states.put(version, new TreeMap<>(entries));
        return error;
    }

    private ErrorCode execute(Command command, long version) {
        return switch (command.getOperationCase()) {
            case COPY_AS_OF -> {
                CopyAsOf copy = command.getCopyAsOf();
                yield isRetained(copy.getVersion())
                        ? move(
                                stateAt(copy.getVersion()),
                                copy.getCopy().getFrom(),
                                copy.getCopy().getTo(),
                                version,
                                false)
                        : ErrorCode.ERROR_CODE_COMPACTED;
            }
            case RESTORE_STATE -> restore(command.getRestoreState(), version);
            case UPDATE_VOLUME -> {
                windowMs = command.getUpdateVolume().getSpec().getHistoryWindowMs();
                if (windowMs == 0) {
                    horizon = Long.MAX_VALUE;
                    changes.clear();
                } else if (changes.isEmpty()) {
                    horizon = version;
                    changes.put(leaseMs, version);
                }
                yield null;
            }
            case SWEEP_HISTORY -> {
                Map.Entry<Long, Long> expired = changes.floorEntry(leaseMs - windowMs);
                horizon = Math.max(horizon, expired == null ? 0 : expired.getValue());
                yield null;
            }
            case PUT ->
                put(
                        command.getPut().getKey(),
                        command.getPut().getContent().getInline(),
                        command.getPut().getPrecondition(),
                        version,
                        false);
            case APPEND ->
                put(
                        command.getAppend().getKey(),
                        command.getAppend().getContent().getInline(),
                        command.getAppend().getPrecondition(),
                        version,
                        true);
            case DELETE ->
                delete(command.getDelete().getKey(), command.getDelete().getPrecondition());
            case RENAME ->
                move(entries, command.getRename().getFrom(), command.getRename().getTo(), version, true);
            case COPY ->
                move(entries, command.getCopy().getFrom(), command.getCopy().getTo(), version, false);
            case DELETE_TREE -> {
                List<String> doomed = below(command.getDeleteTree().getPrefix());
                doomed.stream().limit(command.getDeleteTree().getLimit()).forEach(entries::remove);
                yield null;
            }
            case MAKE_DIRECTORY -> {
                entries.putIfAbsent(command.getMakeDirectory().getKey(), new Item("", version, 0));
                yield null;
            }
            case REMOVE_DIRECTORY ->
                removeDirectory(command.getRemoveDirectory().getKey());
            case CREATE_PIN -> {
                String name = command.getCreatePin().getName();
                if (pins.containsKey(name)) {
                    yield ErrorCode.ERROR_CODE_ALREADY_EXISTS;
                }
                pins.put(name, present(version));

                yield null;
            }
            case RELEASE_PIN -> {
                pins.remove(command.getReleasePin().getName());

                yield null;
            }
            default -> null;
        };
    }

    TreeMap<String, Item> now() {
        return entries;
    }

    TreeMap<String, Item> stateAt(long version) {
        return states.floorEntry(version).getValue();
    }

    /** Returns the versions of all pins and of all commands in the history window. */
    List<Long> retained() {
        return Stream.concat(pins.values().stream(), states.tailMap(horizon).keySet().stream())
                .filter(version -> !isIncomplete(version))
                .toList();
    }

    boolean isRetained(long version) {
        return (version >= horizon || pins.containsValue(version)) && !isIncomplete(version);
    }

    /** Returns the keys at or below a path that differ between two states. */
    static List<String> difference(Map<String, Item> from, Map<String, Item> to, String path) {
        return Stream.concat(from.keySet().stream(), to.keySet().stream())
                .filter(key -> path.isEmpty() || path.endsWith("/") ? key.startsWith(path) : key.equals(path))
                .filter(key ->
                        !from.containsKey(key) || !to.containsKey(key) || from.get(key).origin != to.get(key).origin)
                .distinct()
                .sorted()
                .toList();
    }

    private ErrorCode restore(RestoreState restore, long version) {
        if (!isRetained(restore.getVersion())) {
            return ErrorCode.ERROR_CODE_COMPACTED;
        }
        TreeMap<String, Item> earlier = stateAt(restore.getVersion());
        List<String> keys = difference(entries, earlier, restore.getPath()).stream()
                .filter(key -> key.compareTo(restore.getStartAfter()) > 0)
                .limit(restore.getLimit() == 0 ? Long.MAX_VALUE : restore.getLimit())
                .toList();
        boolean createsPin = !keys.isEmpty() && !restore.getUndoSnapshot().isEmpty();
        if (createsPin && pins.putIfAbsent(restore.getUndoSnapshot(), version - 1) != null) {
            return ErrorCode.ERROR_CODE_ALREADY_EXISTS;
        }
        for (String key : keys) {
            Item item = earlier.get(key);
            entries.compute(key, (k, old) -> item == null ? null : new Item(item.content, version, item.origin));
        }
        return null;
    }

    private ErrorCode put(String key, ByteString bytes, Precondition condition, long version, boolean append) {
        Item old = entries.get(key);
        ErrorCode refused = check(condition, old);
        if (refused == null) {
            String before = append && old != null ? old.content : "";
            entries.put(key, new Item(before + bytes.toStringUtf8(), version, version));
        }
        return refused;
    }

    private ErrorCode delete(String key, Precondition condition) {
        ErrorCode refused = check(condition, entries.get(key));
        if (refused == null) {
            entries.remove(key);
        }
        return refused;
    }

    private ErrorCode removeDirectory(String key) {
        List<String> below = below(key);
        if (below.stream().anyMatch(k -> !k.equals(key))) {
            return ErrorCode.ERROR_CODE_NOT_EMPTY;
        }
        return entries.remove(key) == null ? ErrorCode.ERROR_CODE_NOT_FOUND : null;
    }

    private ErrorCode move(TreeMap<String, Item> source, String from, String to, long version, boolean remove) {
        boolean tree = from.endsWith("/");
        if (tree != to.endsWith("/") || tree && source == entries && to.startsWith(from)) {
            return ErrorCode.ERROR_CODE_INVALID_ARGUMENT;
        }
        List<String> found = difference(source, Map.of(), from);
        if (found.isEmpty()) {
            return ErrorCode.ERROR_CODE_NOT_FOUND;
        }
        if (tree && below(to).stream().anyMatch(k -> !k.equals(to))) {
            return ErrorCode.ERROR_CODE_NOT_EMPTY;
        }
        if (remove && from.equals(to)) {
            return null;
        }
        TreeMap<String, Item> next = new TreeMap<>(entries);
        if (remove) {
            found.forEach(next::remove);
        }
        for (String key : found) {
            Item item = source.get(key);
            next.put(to + key.substring(from.length()), new Item(item.content, version, item.origin));
        }
        entries = next;
        return null;
    }

    private List<String> below(String prefix) {
        List<String> keys = new ArrayList<>();
        entries.tailMap(prefix).keySet().stream()
                .takeWhile(k -> k.startsWith(prefix))
                .forEach(keys::add);
        return keys;
    }

    private static ErrorCode check(Precondition condition, Item old) {
        boolean holds = !(condition.getMustExist() && old == null)
                && !(condition.getMustNotExist() && old != null)
                && !(condition.getVersionAnyOfCount() > 0
                        && (old == null || !condition.getVersionAnyOfList().contains(old.version)));
        return holds ? null : ErrorCode.ERROR_CODE_PRECONDITION_FAILED;
    }
}
