package io.moorage.node.store;

import com.google.protobuf.ByteString;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.ByteRange;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Compose;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.DeleteVersion;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.SetAttributes;
import io.moorage.protocol.v1.SetLock;
import io.moorage.protocol.v1.SetVersioning;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Random commands on versions of few keys, so that they affect each other. Equal seeds and models give equal commands. */
final class VersionedCommands {
    private static final String[] KEYS = {"b/a", "b/b", "b/d/x", "b/d/y", "c/a", "c/d/x"};
    /** Since format 3 the whole volume has versions, also of keys at its top and of directories. */
    private static final String[] KEYS_3 = {"a", "b/a", "b/d/x", "b/d/y", "c", "c/d/x"};

    private static final String[] DIRECTORIES_3 = {"b/", "b/d/", "b/e/"};
    private static final String[] TREES = {"b/d/", "c/d/", "b/e/"};
    private static final String PARTS = "\u0001parts/1/";

    private final Random random;
    private final int format;

    VersionedCommands(long seed, int format) {
        this.random = new Random(seed);
        this.format = format;
    }

    /** Must be the first log entry, which gives the volume the id 0. */
    static CommandBatch createVolume() {
        return CommandBatch.newBuilder()
                .addCommands(Command.newBuilder()
                        .setCreateVolume(CreateVolume.newBuilder()
                                .setSpec(VolumeSpec.newBuilder().setName("v"))))
                .build();
    }

    /** Returns one to three commands. Their timestamp may be before the last one. */
    CommandBatch batch(VersionModel model, int round) {
        CommandBatch.Builder batch = CommandBatch.newBuilder().setTimestampMs(1000L + round * 10L + random.nextInt(30));
        int size = 1 + random.nextInt(3);
        for (int i = 0; i < size; i++) {
            Command.Builder command = next(model, batch.getTimestampMs());
            if (format >= StoreFormat.KEPT_IDS && random.nextInt(3) == 0) {
                keepId(command, round);
            }
            batch.addCommands(command);
        }
        return batch.build();
    }

    /** The key of a command that can keep an id, and that id or "". */
    record Target(String key, String id) {
        private Target(String key, Precondition precondition) {
            this(key, precondition.getOriginal().getVersionId());
        }

        static Target of(Command command) {
            return switch (command.getOperationCase()) {
                case PUT ->
                    new Target(command.getPut().getKey(), command.getPut().getPrecondition());
                case DELETE ->
                    new Target(command.getDelete().getKey(), command.getDelete().getPrecondition());
                case COMPOSE ->
                    new Target(
                            command.getCompose().getKey(), command.getCompose().getPrecondition());
                case MAKE_DIRECTORY ->
                    new Target(
                            command.getMakeDirectory().getKey(),
                            command.getMakeDirectory().getPrecondition());
                case COPY ->
                    new Target(command.getCopy().getTo(), command.getCopy().getTarget());
                default -> new Target("", "");
            };
        }
    }

    /** Draws few ids, so that they recur. The numbers are positions of commands shortly before and after this one. */
    private void keepId(Command.Builder command, int round) {
        long position = Versions.of(round + random.nextInt(4) - 1L, random.nextInt(2));
        String id = switch (random.nextInt(6)) {
            case 0 -> VersionIds.NULL;
            case 1 -> "3f0c7b1e-9a54-4c0f-8a55-0d1f6f3b2a0" + random.nextInt(3);
            case 2 -> position + "-1";
            default -> Long.toString(position);
        };
        Precondition.Builder original = Precondition.newBuilder()
                .setOriginal(Original.newBuilder().setVersionId(id).setModifiedAtMs(round));
        switch (command.getOperationCase()) {
            case PUT -> command.getPutBuilder().setPrecondition(original);
            case DELETE -> command.getDeleteBuilder().setPrecondition(original);
            case COMPOSE -> command.getComposeBuilder().setPrecondition(original);
            case MAKE_DIRECTORY -> command.getMakeDirectoryBuilder().setPrecondition(original);
            case COPY -> command.getCopyBuilder().setTarget(original);
            default -> {}
        }
    }

    private Command.Builder next(VersionModel model, long timeMs) {
        Command.Builder command = Command.newBuilder();
        switch (random.nextInt(format < StoreFormat.BUCKET_VOLUMES ? 20 : 23)) {
            case 0, 1, 2, 3, 4 -> {
                Put.Builder put = Put.newBuilder().setKey(key()).setContent(content());
                if (random.nextInt(3) == 0) {
                    put.addAttributes(attribute());
                }
                command.setPut(put);
            }
            case 5 -> command.setAppend(Append.newBuilder().setKey(key()).setContent(content()));
            case 6, 7 -> command.setDelete(Delete.newBuilder().setKey(key()));
            case 8, 9, 10 -> {
                String key = any();
                command.setDeleteVersion(DeleteVersion.newBuilder()
                        .setKey(key)
                        .setVersion(selector(model, key, false))
                        .setBypassGovernance(random.nextInt(4) == 0));
            }
            case 11, 12 -> {
                if (format < StoreFormat.BUCKET_VOLUMES || random.nextInt(8) == 0) {
                    command.setSetVersioning(SetVersioning.newBuilder()
                            .setDirectory(random.nextInt(4) == 0 ? "c/" : "b/")
                            .setState(VersioningState.forNumber(random.nextInt(3))));
                } else {
                    command.setUpdateVolume(versioning(VersioningState.forNumber(random.nextInt(3))));
                }
            }
            case 13 -> {
                String key = any();
                SetAttributes.Builder set = SetAttributes.newBuilder()
                        .setKey(key)
                        .setVersion(selector(model, key, true))
                        .addRemove("t" + random.nextInt(3));
                command.setSetAttributes(random.nextBoolean() ? set.addSet(attribute()) : set);
            }
            case 14 -> command.setSetLock(lock(model, timeMs));
            case 15 -> command.setCopy(copy(model));
            case 16 -> {
                boolean tree = random.nextInt(3) == 0;
                command.setRename(Rename.newBuilder()
                        .setFrom(tree ? TREES[random.nextInt(TREES.length)] : key())
                        .setTo(tree ? TREES[random.nextInt(TREES.length)] : key()));
                if (command.getRename().getTo().endsWith("/")
                        != command.getRename().getFrom().endsWith("/")) {
                    throw new AssertionError("a file to a tree");
                }
            }
            case 17 -> {
                if (random.nextBoolean()) {
                    command.setCreatePin(CreatePin.newBuilder().setName("p" + random.nextInt(3)));
                } else {
                    command.setReleasePin(ReleasePin.newBuilder().setName("p" + random.nextInt(3)));
                }
            }
            case 18 -> {
                if (random.nextInt(3) == 0) {
                    command.setDeleteTree(
                            DeleteTree.newBuilder().setPrefix("b/d/").setLimit(1 + random.nextInt(3)));
                } else {
                    command.setSweepHistory(SweepHistory.newBuilder().setLimit(1 + random.nextInt(4)));
                }
            }
            case 20, 21 -> {
                MakeDirectory.Builder make = MakeDirectory.newBuilder().setKey(directory());
                command.setMakeDirectory(random.nextBoolean() ? make.addAttributes(attribute()) : make);
            }
            case 22 -> command.setDelete(Delete.newBuilder().setKey(directory()).setDirectoryMarker(true));
            default -> {
                command.setHidden(true);
                if (random.nextInt(3) > 0) {
                    command.setPut(Put.newBuilder()
                            .setKey(PARTS + (1 + random.nextInt(3)))
                            .setContent(content()));
                } else {
                    command.setCompose(compose(model));
                }
            }
        }
        return command;
    }

    private Compose compose(VersionModel model) {
        Compose.Builder compose =
                Compose.newBuilder().setKey(key()).setDirectory(PARTS).addAttributes(attribute());
        for (int part = 1; part <= 3; part++) {
            VersionModel.Version present = model.current(PARTS + part);
            if (present != null && random.nextInt(8) > 0) {
                long version = random.nextInt(8) == 0 ? present.version() + 1 : present.version();
                Part named =
                        Part.newBuilder().setName("" + part).setVersion(version).build();
                compose.addParts(named);
                if (random.nextInt(8) == 0) {
                    compose.addParts(named);
                }
            }
        }
        if (compose.getPartsCount() == 0) {
            compose.addParts(Part.newBuilder().setName("missing").setVersion(1));
        }
        return compose.build();
    }

    private SetLock lock(VersionModel model, long timeMs) {
        String key = any();
        SetLock.Builder lock = SetLock.newBuilder().setKey(key).setVersion(selector(model, key, true));
        if (random.nextBoolean()) {
            return lock.setLegalHold(random.nextInt(3) == 0).build();
        }
        int mode = random.nextInt(3);
        return lock.setRetention(Retention.newBuilder()
                        .setMode(RetentionMode.forNumber(mode))
                        .setRetainUntilMs(mode == 0 ? 0 : timeMs + random.nextInt(400)))
                .setBypassGovernance(random.nextBoolean())
                .build();
    }

    private Copy copy(VersionModel model) {
        String from = key();
        Copy.Builder copy = Copy.newBuilder().setFrom(from).setTo(key()).setSourceVersion(selector(model, from, true));
        if (random.nextInt(3) == 0) {
            copy.setRange(ByteRange.newBuilder().setOffset(random.nextInt(2)).setLength(1 + random.nextInt(2)));
        }
        return copy.build();
    }

    private VersionSelector selector(VersionModel model, String key, boolean orNewest) {
        List<VersionModel.Version> chain = model.chains().getOrDefault(key, List.of());
        if (format >= StoreFormat.KEPT_IDS && !chain.isEmpty() && random.nextBoolean()) {
            VersionModel.Version version = chain.get(random.nextInt(chain.size()));
            return VersionIds.selector(random.nextInt(4) == 0 ? Long.toString(version.version()) : version.id());
        }
        return switch (random.nextInt(orNewest ? 5 : 4)) {
            case 0 -> VersionSelector.newBuilder().setNullVersion(true).build();
            case 1, 2, 3 ->
                VersionSelector.newBuilder()
                        .setVersion(
                                chain.isEmpty()
                                        ? 1
                                        : chain.get(random.nextInt(chain.size()))
                                                .version())
                        .build();
            default -> VersionSelector.getDefaultInstance();
        };
    }

    private MetadataItem attribute() {
        return MetadataItem.newBuilder()
                .setName("t" + random.nextInt(3))
                .setValue("" + random.nextInt(10))
                .build();
    }

    private Content content() {
        return Content.newBuilder()
                .setInline(ByteString.copyFromUtf8("x".repeat(random.nextInt(4)) + random.nextInt(10)))
                .build();
    }

    private String key() {
        return format < StoreFormat.BUCKET_VOLUMES
                ? KEYS[random.nextInt(KEYS.length)]
                : KEYS_3[random.nextInt(KEYS_3.length)];
    }

    private String directory() {
        return DIRECTORIES_3[random.nextInt(DIRECTORIES_3.length)];
    }

    private String any() {
        return format < StoreFormat.BUCKET_VOLUMES || random.nextInt(4) > 0 ? key() : directory();
    }

    static UpdateVolume versioning(VersioningState state) {
        return UpdateVolume.newBuilder()
                .setSpec(VolumeSpec.newBuilder().setName("v").setVersioning(state))
                .build();
    }

    /** Returns commands that remove all pins, locks and versions, at a time when every retention has ended. */
    static CommandBatch clear(long volume, int format, VersionModel model, List<String> pins) {
        List<Command.Builder> commands = new ArrayList<>();
        pins.forEach(pin -> commands.add(
                Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName(pin))));
        model.chains()
                .forEach((key, chain) -> chain.forEach(version -> {
                    VersionSelector selector = VersionSelector.newBuilder()
                            .setVersion(version.version())
                            .build();
                    if (version.lock().getLegalHold()) {
                        commands.add(Command.newBuilder()
                                .setSetLock(SetLock.newBuilder()
                                        .setKey(key)
                                        .setVersion(selector)
                                        .setLegalHold(false)));
                    }
                    commands.add(Command.newBuilder()
                            .setHidden(true)
                            .setDeleteVersion(
                                    DeleteVersion.newBuilder().setKey(key).setVersion(selector)));
                }));
        // A sweep continues where the last one stopped, so two are needed to reach every record.
        for (int i = 0; i < 2; i++) {
            commands.add(Command.newBuilder()
                    .setSweepHistory(SweepHistory.newBuilder().setLimit(10_000)));
        }
        if (format < StoreFormat.BUCKET_VOLUMES) {
            for (String directory : List.of("b/", "c/")) {
                commands.add(Command.newBuilder()
                        .setSetVersioning(SetVersioning.newBuilder().setDirectory(directory)));
            }
        } else {
            commands.add(
                    Command.newBuilder().setUpdateVolume(versioning(VersioningState.VERSIONING_STATE_UNVERSIONED)));
        }
        CommandBatch.Builder batch = CommandBatch.newBuilder().setTimestampMs(1_000_000);
        commands.forEach(command -> batch.addCommands(command.setVolumeId(volume)));
        return batch.build();
    }
}
