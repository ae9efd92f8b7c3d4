package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.store.TreeModel.Node;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.BuildTree;
import io.moorage.protocol.v1.CloseSessionCall;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CompactFile;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.Emigrate;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.ListCall;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MoveCall;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReadCall;
import io.moorage.protocol.v1.ReleaseCall;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RemoveCall;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.RenewSessionCall;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Sends random calls of mounts and commands on keys to up to three volumes, and compares each with its {@link TreeModel}. Between them it
 * takes snapshots, restores, clones, compacts, and makes the volumes mountable. The same seed gives the same commands.
 */
final class TreeSimulation {

    private static final MountError OK = MountError.MOUNT_ERROR_UNSPECIFIED;
    private static final int SESSION_MS = 3_000_000;

    /** @param hasFields whether the tree was built */
    private record Snapshot(String name, long version, NavigableMap<String, Node> keys, boolean hasFields) {}

    private static final class Modelled {
        final TreeModel model = new TreeModel();
        final List<Snapshot> snapshots = new ArrayList<>();
        final Set<Long> usedIds = new HashSet<>();

        /** Were read some steps ago. */
        final Deque<Command.Builder> compactions = new ArrayDeque<>();

        long id;
        long session;
        VolumeSpec.Builder spec;
    }

    final TreeStore group;
    private final Random random;
    private final boolean hasExtentFiles;
    private final List<Modelled> volumes = new ArrayList<>();
    private Modelled volume = new Modelled();
    private TreeModel model;

    TreeSimulation(long seed, boolean hasExtentFiles, int pageFanOut, int format) {
        this.group = new TreeStore(pageFanOut, format);
        this.random = new Random(seed);
        this.hasExtentFiles = hasExtentFiles;
        volume.spec = VolumeSpec.newBuilder().setName("v").setMountable(random.nextBoolean());
        volume.id = group.create(volume.spec);
        volumes.add(volume);
        model = volume.model;
        check();
    }

    void step() {
        volume = any(volumes);
        model = volume.model;
        int choice = random.nextInt(100);
        if (choice < 55 && model.isBuilt && hasLinks() && random.nextInt(5) < 2) {
            new LinkSimulation(group, random, volume.id, volume.session, model).step();
        } else if (choice < 55 && model.isBuilt) {
            mountCall(choice);
        } else if (choice < 85) {
            keyCommand(random.nextInt(12));
        } else {
            background(choice - 85);
        }
        if (random.nextInt(3) == 0) {
            apply(SingleVolume.continueClone(volume.id, 1 + random.nextInt(8)));
            apply(Command.newBuilder().setBuildTree(BuildTree.newBuilder().setLimit(1 + random.nextInt(12))));
        }
        check();
    }

    private <T> T any(List<T> items) {
        return items.get(random.nextInt(items.size()));
    }

    private String name() {
        return any(List.of("a", "b", "a.", "c"));
    }

    private String anyKey(Predicate<String> condition, String otherwise) {
        List<String> keys = model.keys.keySet().stream().filter(condition).toList();
        return keys.isEmpty() || random.nextInt(5) == 0 ? otherwise : any(keys);
    }

    private String directory() {
        return anyKey(key -> key.endsWith("/") && key.length() < 7, "");
    }

    private String newKey() {
        return random.nextInt(25) == 0
                ? "a//b"
                : IntStream.rangeClosed(0, random.nextInt(3))
                        .mapToObj(i -> name())
                        .collect(Collectors.joining("/"));
    }

    private long idOf(String key) {
        return key.isEmpty() ? TreePaths.ROOT_ID : model.keys.get(key).id();
    }

    private ByteString bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    private Content content(ByteString bytes) {
        return hasExtentFiles && random.nextBoolean()
                ? group.upload(bytes, 1 + random.nextInt(40))
                : Content.newBuilder().setInline(bytes).build();
    }

    private Result apply(Command.Builder command) {
        return group.apply(volume.id, command);
    }

    private boolean call(MountRequest.Builder call, MountError expected) {
        assertThat(group.call(volume.id, call.setSession(volume.session)).getError())
                .as("%s", call)
                .isEqualTo(expected);
        return expected == OK;
    }

    private void mountCall(int choice) {
        if (choice < 12) {
            create(
                    directory(),
                    name(),
                    any(List.of(
                            FileModes.REGULAR,
                            FileModes.REGULAR,
                            FileModes.DIRECTORY,
                            FileModes.DIRECTORY,
                            FileModes.LINK)));
        } else if (choice < 34) {
            write();
        } else if (choice < 39) {
            remove(directory(), name());
        } else if (choice < 47) {
            move(directory(), name(), directory(), name());
        } else if (choice < 49) {
            changeMode(anyKey(key -> !key.contains("//") && model.keys.get(key).type() != FileModes.LINK, ""));
        } else if (choice < 53) {
            compact();
        } else if (choice < 54 && !model.unlinked.isEmpty()) {
            call(
                    MountRequest.newBuilder()
                            .setRelease(ReleaseCall.newBuilder()
                                    .setFileId(model.unlinked.pollFirstEntry().getKey())),
                    OK);
        } else {
            call(MountRequest.newBuilder().setCloseSession(CloseSessionCall.getDefaultInstance()), OK);
            call(
                    MountRequest.newBuilder().setRenewSession(RenewSessionCall.getDefaultInstance()),
                    MountError.MOUNT_ERROR_SESSION_LOST);
            model.unlinked.clear();
            volume.session = group.openSession(volume.id, SESSION_MS);
        }
    }

    private void create(String directory, String name, int type) {
        ByteString target = bytes(type == FileModes.LINK ? 5 : 0);
        int mode = type | (type == FileModes.LINK ? 0777 : random.nextInt(01000));
        CreateCall.Builder create = CreateCall.newBuilder()
                .setDirectoryId(idOf(directory))
                .setName(name)
                .setMode(mode)
                .setLinkTarget(target);
        if (call(
                MountRequest.newBuilder().setCreate(create),
                model.child(directory, name) == null ? OK : MountError.MOUNT_ERROR_EXISTS)) {
            model.store(directory + name + (type == FileModes.DIRECTORY ? "/" : ""), target, mode);
            model.use(directory);
        }
    }

    private String regularFile() {
        return anyKey(key -> model.keys.get(key).type() == FileModes.REGULAR && !key.contains("//"), "");
    }

    private void write() {
        String key = regularFile();
        if (key.isEmpty() && model.unlinked.isEmpty()) {
            return;
        }
        WriteCall.Builder write = WriteCall.newBuilder()
                .setFileId(key.isEmpty() ? model.unlinked.lastKey() : idOf(key))
                .setAppend(random.nextInt(6) == 0);
        if (random.nextInt(5) == 0) {
            write.setTruncateTo(random.nextInt(150));
        }
        int length = 0;
        for (int left = write.getAppend() ? 1 : random.nextInt(4), end = 0; left > 0; left--) {
            WriteRange.Builder range = write.addRangesBuilder()
                    .setOffset(end + random.nextInt(40))
                    .setLength(1 + random.nextInt(30))
                    .setHole(!write.getAppend() && random.nextInt(5) == 0);
            end = (int) (range.getOffset() + range.getLength());
            length += range.getHole() ? 0 : (int) range.getLength();
        }
        ByteString bytes = bytes(length);
        Command.Builder command = TreeStore.command(
                MountRequest.newBuilder().setSession(volume.session).setWrite(write));
        if (length > 0) {
            command.getMountBuilder().setContent(content(bytes));
        }
        assertThat(apply(command).getMount().hasFile()).as("%s", command).isTrue();
        model.change(write.getFileId(), node -> node.with(TreeModel.written(node.bytes(), write.build(), bytes)));
    }

    private void changeMode(String key) {
        int permissions = random.nextInt(01000);
        if (!key.isEmpty()) {
            call(
                    MountRequest.newBuilder()
                            .setWrite(WriteCall.newBuilder()
                                    .setFileId(idOf(key))
                                    .setFields(PosixChange.newBuilder().setPermissions(permissions))),
                    OK);
            model.change(idOf(key), node -> new Node(node.bytes(), node.type() | permissions, false, node.id()));
        }
    }

    /** Returns the id of a file that the mount has open, or 0. */
    private long open(String key) {
        return key != null && !key.endsWith("/") && random.nextBoolean() ? idOf(key) : 0;
    }

    private void unlink(String key, long kept) {
        Node removed = model.keys.remove(key);
        if (kept != 0
                && removed.type() == FileModes.REGULAR
                && model.namesOf(kept).isEmpty()) {
            model.unlinked.put(kept, removed);
        }
    }

    private void remove(String directory, String name) {
        String key = model.child(directory, name);
        RemoveCall.Builder remove = RemoveCall.newBuilder()
                .setDirectoryId(idOf(directory))
                .setName(name)
                .setDirectory(random.nextBoolean())
                .setKeepFileId(open(key));
        if (call(
                MountRequest.newBuilder().setRemove(remove),
                key == null ? MountError.MOUNT_ERROR_NOT_FOUND : model.removalError(key, remove.getDirectory()))) {
            unlink(key, remove.getKeepFileId());
            model.use(directory);
        }
    }

    private void move(String from, String fromName, String to, String toName) {
        String source = model.child(from, fromName);
        String target = model.child(to, toName);
        MoveCall.Builder move = MoveCall.newBuilder()
                .setFromDirectoryId(idOf(from))
                .setFromName(fromName)
                .setToDirectoryId(idOf(to))
                .setToName(toName)
                .setNoReplace(random.nextInt(6) == 0)
                .setKeepFileId(open(target));
        boolean isSameFile = source != null && target != null && idOf(source) == idOf(target);
        MountError expected = OK;
        if (source == null || (target != null && move.getNoReplace())) {
            expected = source == null ? MountError.MOUNT_ERROR_NOT_FOUND : MountError.MOUNT_ERROR_EXISTS;
        } else if (source.endsWith("/") && to.startsWith(source)) {
            expected = MountError.MOUNT_ERROR_INVALID;
        } else if (target != null && !isSameFile) {
            expected = model.removalError(target, source.endsWith("/"));
        }
        if (call(MountRequest.newBuilder().setMove(move), expected) && !isSameFile) {
            if (target != null) {
                unlink(target, move.getKeepFileId());
            }
            model.use(from);
            model.use(to);
            model.move(source, to + toName + (source.endsWith("/") ? "/" : ""));
        }
    }

    /** Commits a copy that was read earlier, and reads the next one. Neither may change what the model has. */
    private void compact() {
        if (!volume.compactions.isEmpty()) {
            assertThat(apply(volume.compactions.remove()).getFailure().getCode())
                    .isIn(ErrorCode.ERROR_CODE_UNSPECIFIED, ErrorCode.ERROR_CODE_NOT_FOUND);
        }
        String key = regularFile();
        if (!key.isEmpty()) {
            ReadCall.Builder range = ReadCall.newBuilder()
                    .setFile(FileRef.newBuilder().setId(idOf(key)))
                    .setOffset(random.nextInt(30))
                    .setLength(random.nextInt(150));
            StoreView view = group.store.view();
            Entry read = TreeStore.read(
                            view, volume.id, MountRequest.newBuilder().setRead(range))
                    .getEntry();
            CompactFile.Builder compact = CompactFile.newBuilder()
                    .setFileId(idOf(key))
                    .setOffset(range.getOffset())
                    .addAllExtents(read.getExtentsList())
                    .setExaminedVersion(read.getVersion());
            if (read.getSize() > 0) {
                compact.setContent(content(group.content(view, volume.id, read)));
            }
            volume.compactions.add(Command.newBuilder().setCompactFile(compact));
        }
    }

    /** Applies a command that writes a key. Returns whether it has succeeded, which the model predicts once the tree is built. */
    private boolean writes(Command.Builder command, String key, boolean isPossible) {
        Result result = apply(command);
        if (model.isBuilt) {
            assertThat(result.hasFailure()).as("%s: %s", command, result).isEqualTo(!isPossible || !model.fits(key));
        }
        return !result.hasFailure();
    }

    private boolean renumbers() {
        return group.store.format() >= StoreFormat.REPLACEMENT;
    }

    private boolean hasLinks() {
        return group.store.format() >= StoreFormat.LINKS;
    }

    private void replaced(String key) {
        model.keys.compute(key, (each, node) -> renumbers() ? node.withId(0) : node);
    }

    private boolean hasSameExtents(String one, String other) {
        StoreView view = group.store.view();
        return view.stat(volume.id, one, 0, false)
                .map(Entry::getExtentsList)
                .equals(view.stat(volume.id, other, 0, false).map(Entry::getExtentsList));
    }

    private void keyCommand(int choice) {
        String key = random.nextBoolean() ? newKey() : anyKey(each -> !each.endsWith("/"), "a");
        String source = anyKey(each -> !each.endsWith("/") && !each.contains("//"), "b");
        Node original = model.keys.get(source);
        Node old = model.keys.get(key);
        // Until the tree is built, ids only say which keys are linked.
        boolean detaches = model.isLinked(key) || !model.isBuilt;
        ByteString bytes = bytes(1 + random.nextInt(60));
        String directory = anyKey(each -> each.endsWith("/"), name() + "/");
        String newDirectory = newKey().replace("//", "/") + "/";
        switch (choice) {
            case 0, 1, 2 -> {
                if (writes(
                        Command.newBuilder().setPut(Put.newBuilder().setKey(key).setContent(content(bytes))),
                        key,
                        true)) {
                    model.put(key, bytes);
                    replaced(key);
                }
            }
            case 3 -> {
                if (writes(
                        Command.newBuilder()
                                .setTransact(Transact.newBuilder()
                                        .addSuccess(KvOperation.newBuilder()
                                                .setPut(KvPut.newBuilder()
                                                        .setKey(key)
                                                        .setValue(bytes)))),
                        key,
                        true)) {
                    model.put(key, bytes);
                    replaced(key);
                }
            }
            case 4 -> {
                if (old != null
                        && writes(
                                Command.newBuilder()
                                        .setAppend(
                                                Append.newBuilder().setKey(key).setContent(content(bytes))),
                                key,
                                true)) {
                    model.store(key, old.bytes().concat(bytes), FileModes.REGULAR | (old.mode() & 0777));
                    if (detaches) {
                        replaced(key);
                    }
                }
            }
            case 5 -> {
                boolean sharesBytes = hasSameExtents(key, source);
                if (writes(
                        Command.newBuilder()
                                .setCopy(Copy.newBuilder().setFrom(source).setTo(key)),
                        key,
                        original != null)) {
                    model.store(key, original.bytes(), original.mode());
                    if (!sharesBytes || detaches) {
                        replaced(key);
                    }
                }
            }
            case 6 -> {
                if (writes(
                        Command.newBuilder()
                                .setRename(Rename.newBuilder().setFrom(source).setTo(key)),
                        key,
                        original != null)) {
                    model.move(source, key);
                }
            }
            case 7 -> {
                boolean isPossible = model.keys.containsKey(directory)
                        && !newDirectory.startsWith(directory)
                        && model.below(newDirectory).isEmpty();
                if (writes(
                        Command.newBuilder()
                                .setRename(
                                        Rename.newBuilder().setFrom(directory).setTo(newDirectory)),
                        newDirectory,
                        isPossible)) {
                    model.move(directory, newDirectory);
                }
            }
            case 8 -> {
                if (writes(
                        Command.newBuilder()
                                .setMakeDirectory(MakeDirectory.newBuilder().setKey(newDirectory)),
                        newDirectory,
                        true)) {
                    model.makeDirectory(newDirectory);
                }
            }
            case 9, 10 -> {
                String doomed = choice == 9 ? key : directory;
                assertThat(apply(Command.newBuilder()
                                        .setDelete(Delete.newBuilder()
                                                .setKey(doomed)
                                                .setDirectoryMarker(choice == 10)))
                                .hasFailure())
                        .isFalse();
                model.delete(doomed);
            }
            default -> {
                Command.Builder page = Command.newBuilder()
                        .setDeleteTree(
                                DeleteTree.newBuilder().setPrefix(directory).setLimit(1 + random.nextInt(3)));
                for (int pages = 0; apply(page).getTree().getMore(); pages++) {
                    assertThat(pages).isLessThan(1000);
                }
                model.below(directory).clear();
                model.delete(directory);
            }
        }
    }

    private void background(int choice) {
        if (choice < 3) {
            String name = "s" + group.store.position().index();
            long version = apply(Command.newBuilder()
                            .setCreatePin(CreatePin.newBuilder().setName(name).setKind(PinKind.PIN_KIND_SNAPSHOT)))
                    .getVersion();
            volume.snapshots.add(new Snapshot(name, version, new TreeMap<>(model.keys), model.isBuilt));
            if (volume.snapshots.size() > 2) {
                apply(Command.newBuilder()
                        .setReleasePin(ReleasePin.newBuilder().setName(volume.snapshots.remove(0).name)));
            }
        } else if (choice < 6 && !volume.snapshots.isEmpty()) {
            restore(any(volume.snapshots), random.nextInt(3) == 0 ? name() + "/" : "");
        } else if (choice < 8 && volumes.size() < 3) {
            cloneVolume();
        } else if (choice < 12) {
            volume.spec.setMountable(true).setHistoryWindowMs(random.nextInt(3) == 0 ? 200 : 0);
            assertThat(apply(Command.newBuilder()
                                    .setUpdateVolume(UpdateVolume.newBuilder().setSpec(volume.spec)))
                            .hasFailure())
                    .isFalse();
        } else {
            apply(SingleVolume.sweep(1000));
        }
    }

    private void restore(Snapshot snapshot, String path) {
        String undo = "undo" + group.store.position().index();
        // An unfinished clone refuses a restore in steps.
        if (random.nextBoolean()
                || !finishRestore(apply(SingleVolume.startRestore(volume.id, snapshot.version, path, undo)))) {
            assertThat(apply(Command.newBuilder()
                                    .setRestoreState(RestoreState.newBuilder()
                                            .setVersion(snapshot.version)
                                            .setPath(path)))
                            .hasRestore())
                    .isTrue();
        }
        apply(Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName(undo)));
        TreeMap<String, Node> before = new TreeMap<>(model.keys);
        model.keys.subMap(path, path + "~").clear();
        snapshot.keys.subMap(path, path + "~").forEach((key, node) -> {
            Node present = before.get(key);
            long id = present != null && snapshot.hasFields && present.type() == node.type() ? present.id() : 0;
            model.keys.put(key, new Node(node.bytes(), node.mode(), false, model.isBuilt ? id : node.id()));
        });
        if (model.isBuilt) {
            checkLinks(snapshot.keys.subMap(path, path + "~"), 0);
            learn(key -> snapshot.hasFields || !key.startsWith(path));
            if (renumbers()) {
                checkRestoredIds(before, path);
            }
        } else {
            model.keys.keySet().removeIf(key -> key.endsWith("/"));
        }
    }

    /** An id that is not new belongs to the same bytes as before the restore. */
    private void checkRestoredIds(NavigableMap<String, Node> before, String path) {
        TreeStore.entries(group.store.view(), volume.id, 0)
                .subMap(path, path + "~")
                .forEach((key, entry) -> {
                    long id = entry.getPosix().getFileId();
                    Node node = model.keys.get(key);
                    Optional<Node> former = before.values().stream()
                            .filter(each -> each.id() == id)
                            .findAny();
                    if (id != 0 && former.isPresent()) {
                        assertThat(former.get().bytes())
                                .as("the bytes of file %d", id)
                                .isEqualTo(node.bytes());
                    }
                    boolean isLinked = HardLinks.otherNames(entry) > 0;
                    model.keys.put(key, node.withId(former.isPresent() || node.id() == id || isLinked ? id : 0));
                    if (isLinked) {
                        volume.usedIds.add(id);
                    }
                });
    }

    /** Checks which of some keys are the same file. */
    private void checkLinks(Map<String, Node> expected, long asOf) {
        NavigableMap<String, Entry> entries = TreeStore.entries(group.store.view(), volume.id, asOf);
        entries.keySet().retainAll(expected.keySet());
        assertThat(TreeModel.links(entries, FileIndex::idOf))
                .as("hard links as of %d", asOf)
                .isEqualTo(TreeModel.links(expected, Node::id));
    }

    private boolean finishRestore(Result started) {
        for (Result result = started;
                result.hasVolume()
                        && result.getVolume().getRestore().getPhase() != RestoreProgress.Phase.PHASE_DONE; ) {
            assertThat(result.getVolume().getRestore().getFailureMessage()).isEmpty();
            result = apply(SingleVolume.continueRestore(volume.id, 1 + random.nextInt(4)));
        }
        return started.hasVolume();
    }

    private void cloneVolume() {
        Modelled clone = new Modelled();
        clone.spec = VolumeSpec.newBuilder().setName("v" + volumes.size()).setMountable(random.nextInt(4) > 0);
        Snapshot state = volume.snapshots.isEmpty() || random.nextBoolean()
                ? new Snapshot("", 0, model.keys, model.isBuilt)
                : any(volume.snapshots);
        Result result = apply(SingleVolume.startClone(volume.id, state.version, clone.spec));
        if (result.hasVolume()) {
            clone.id = result.getVolume().getId();
            state.keys.forEach(
                    (key, node) -> clone.model.keys.compute(key, (each, none) -> key.endsWith("/") ? null : node));
            volumes.add(clone);
        }
    }

    /** Takes from the store what a restore or the building of the tree has decided. Files and their bytes must be as expected. */
    private void learn(Predicate<String> knowsFields) {
        NavigableMap<String, Entry> entries = TreeStore.entries(group.store.view(), volume.id, 0);
        // An implied directory outside of a restored path goes with its last key.
        model.keys
                .keySet()
                .removeIf(key -> key.endsWith("/")
                        && !entries.containsKey(key)
                        && model.keys.get(key).isImplied());
        entries.forEach((key, entry) -> {
            Node node = model.keys.get(key);
            if (node != null && knowsFields.test(key)) {
                model.keys.put(key, node.implied(entry.getImplied()));
            } else if (node != null || key.endsWith("/")) {
                model.keys.put(
                        key,
                        new Node(
                                node == null ? ByteString.EMPTY : node.bytes(),
                                entry.getPosix().getMode(),
                                entry.getImplied(),
                                entry.getPosix().getFileId()));
                volume.usedIds.add(entry.getPosix().getFileId());
            }
        });
    }

    private void check() {
        StoreView view = group.store.view();
        Volume state = view.volume(volume.id).orElseThrow();
        if (!model.isBuilt && state.hasTree() && !state.getTree().getBuilding()) {
            model.isBuilt = true;
            checkLinks(model.keys, 0);
            learn(key -> false);
            volume.session = group.openSession(volume.id, SESSION_MS);
        }
        if (!state.hasCopying()) {
            assertThat(view.checkReferences(volume.id).getFaultsList()).isEmpty();
        }
        NavigableMap<String, Entry> entries = checkState(view, 0, model.keys, model.isBuilt);
        if (model.isBuilt) {
            entries.forEach(this::checkId);
            checkListing(view, directory());
            checkUnlinked(view);
        }
        if (!volume.snapshots.isEmpty()) {
            Snapshot snapshot = any(volume.snapshots);
            checkState(view, snapshot.version, snapshot.keys, snapshot.hasFields);
        }
    }

    private NavigableMap<String, Entry> checkState(
            StoreView view, long asOf, NavigableMap<String, Node> expected, boolean hasFields) {
        NavigableMap<String, Entry> entries = TreeStore.entries(view, volume.id, asOf);
        entries.keySet().removeIf(key -> !hasFields && key.endsWith("/"));
        assertThat(entries.keySet()).as("keys as of %d", asOf).isEqualTo(expected.keySet());
        entries.forEach((key, entry) -> {
            Node node = expected.get(key);
            ByteString bytes = group.content(view, volume.id, entry);
            boolean comparesFields = hasFields && !key.contains("//");
            assertThat(
                            comparesFields
                                    ? new Node(bytes, entry.getPosix().getMode(), entry.getImplied(), node.id())
                                    : node.with(bytes))
                    .as("%s as of %d", key, asOf)
                    .isEqualTo(node);
            assertThat(entry.getSize()).isEqualTo(bytes.size());
            if (comparesFields) {
                long names = expected.keySet().stream()
                        .filter(other ->
                                !other.contains("//") && expected.get(other).id() == node.id())
                        .count();
                assertThat(HardLinks.otherNames(entry))
                        .as("the other names of %s as of %d", key, asOf)
                        .isEqualTo(node.id() == 0 ? 0 : names - 1);
            }
        });
        return entries;
    }

    private void checkId(String key, Entry entry) {
        long id = entry.getPosix().getFileId();
        Node node = model.keys.get(key);
        if (!key.contains("//")) {
            assertThat(node.id() == 0 ? volume.usedIds.add(id) : node.id() == id)
                    .as("%s has a new id, or keeps it", key)
                    .isTrue();
            model.keys.put(key, new Node(node.bytes(), node.mode(), node.isImplied(), id));
        }
    }

    private void checkListing(StoreView view, String directory) {
        List<String> listed = new ArrayList<>();
        ListCall.Builder list = ListCall.newBuilder()
                .setDirectory(FileRef.newBuilder().setId(idOf(directory)))
                .setLimit(2);
        do {
            MountResponse page = TreeStore.read(
                            view, volume.id, MountRequest.newBuilder().setList(list))
                    .getResponse();
            page.getFilesList().forEach(file -> listed.add(file.getKey()));
            list.setAfter(page.getNext());
        } while (!list.getAfter().isEmpty());
        assertThat(listed)
                .isEqualTo(model.below(directory).keySet().stream()
                        .filter(key -> TreeModel.parent(key).equals(directory)
                                && !key.contains("//")
                                && !model.keys.containsKey(key + "/"))
                        .toList());
    }

    private void checkUnlinked(StoreView view) {
        model.unlinked.forEach((id, node) -> {
            ReadCall.Builder all = ReadCall.newBuilder()
                    .setFile(FileRef.newBuilder().setId(id))
                    .setLength(1 << 20);
            Entry entry = TreeStore.read(
                            view,
                            volume.id,
                            MountRequest.newBuilder().setSession(volume.session).setRead(all))
                    .getEntry();
            assertThat(group.content(view, volume.id, entry)).isEqualTo(node.bytes());
        });
    }

    /** Moves the first volume to an empty store, and checks it there. It must have no extent files. */
    void migrate() {
        volume = volumes.get(0);
        model = volume.model;
        volumes.forEach(each -> group.apply(each.id, SingleVolume.continueClone(each.id, 10_000)));
        apply(Command.newBuilder().setEmigrate(Emigrate.newBuilder().setStart(ByteString.copyFrom(new byte[16]))));
        assertThat(apply(Command.newBuilder().setEmigrate(Emigrate.newBuilder().setSeal(true)))
                        .hasFailure())
                .isFalse();
        TreeStore target = new TreeStore(ExtentPages.FAN_OUT, group.store.format());
        while (!target.store.view().hasImported()) {
            ExportRequest.Builder request = ExportRequest.newBuilder()
                    .setGroupId(ByteString.copyFrom(new byte[16]))
                    .setVolumeId(volume.id);
            target.store.view().importing().ifPresent(request::setProgress);
            assertThat(target.apply(
                                    0,
                                    Command.newBuilder()
                                            .setImportRecords(group.store
                                                    .view()
                                                    .export(request.build())
                                                    .getCommand()))
                            .hasFailure())
                    .isFalse();
        }
        StoreView view = target.store.view();
        assertThat(view.checkReferences(volume.id).getFaultsList()).isEmpty();
        checkState(view, 0, model.keys, model.isBuilt);
        checkUnlinked(view);
    }

    /** Deletes all volumes, and checks that nothing is left of them. */
    void deleteAll() {
        volumes.forEach(each -> group.apply(each.id, SingleVolume.deleteVolume(each.id)));
        IntStream.range(0, 8).forEach(i -> group.apply(0, SingleVolume.sweep(10_000)));
        assertThat(group.ownersOfExtents).isEmpty();
        GroupStoreProperties.dump(group.records)
                .forEach((family, records) ->
                        assertThat(records).as("%s", family).hasSizeLessThanOrEqualTo(family == Family.META ? 2 : 0));
    }
}
