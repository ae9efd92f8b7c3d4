package io.moorage.it.copies;

import com.google.common.hash.Hashing;
import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.ReplicationSender.SendResult;
import io.moorage.backup.replication.ReplicationTarget;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/** A volume with drawn settings and a drawn history. */
final class CopyScene {
    static final CallOptions CALL = CallOptions.DEFAULT;
    static final Precondition ALWAYS = Precondition.getDefaultInstance();

    private static final String FRAGILE = "fragile";
    private static final AtomicInteger NAMES = new AtomicInteger();
    private static final List<String> KEYS = List.of("a", "b c+", "d/e", "d/f", "g/h/ü", "z");

    /** A drawn change may not fit the state of the volume. */
    private static final Set<ErrorCode> MISFITS =
            Set.of(ErrorCode.ERROR_CODE_NOT_FOUND, ErrorCode.ERROR_CODE_ALREADY_EXISTS);

    final InProcessCluster cluster;
    final MoorageClient client;
    final Path directory;
    final Random random;
    final boolean isVersioned;
    final boolean isMountable;

    /** While this is set, replication and backups cannot read the files that {@link #damage} has stored. */
    boolean isDamaged;

    /** The volume that clients write. A failover replaces it. */
    VolumeStore source;

    CopyScene(InProcessCluster cluster, Path directory, long seed) throws IOException {
        this.cluster = cluster;
        this.client = cluster.client();
        this.directory = Files.createTempDirectory(directory, "scene");
        this.random = new Random(seed);
        int sort = random.nextInt(3);
        this.isVersioned = sort == 0;
        this.isMountable = sort == 1;
        this.source = newVolume();
        useKey(FRAGILE);
    }

    static String newName() {
        return "copied-" + NAMES.incrementAndGet();
    }

    /** Creates a volume that can store the entries of the source, and draws its other settings. */
    VolumeStore newVolume() {
        VolumeStore volume = cluster.volume(newName());
        configure(volume, spec -> {
            spec.setMountable(isMountable).getChangesBuilder().setOff(random.nextBoolean());
            spec.getFormBuilder().setCodecValue(random.nextInt(2));
            if (isVersioned) {
                spec.setVersioning(VersioningState.VERSIONING_STATE_ENABLED);
                if (random.nextBoolean()) {
                    spec.getDefaultRetentionBuilder()
                            .setMode(RetentionMode.RETENTION_MODE_GOVERNANCE)
                            .setDays(1 + random.nextInt(9));
                }
            }
            return spec;
        });
        return volume;
    }

    void configure(VolumeStore volume, UnaryOperator<VolumeSpec.Builder> change) {
        TestControlPlane.changeSettings(client, volume.volume().name(), change);
    }

    String anyKey() {
        return KEYS.get(random.nextInt(KEYS.size()));
    }

    /** Makes a few drawn changes. */
    void change(VolumeStore volume) throws IOException {
        for (int left = 2 + random.nextInt(8); left > 0; left--) {
            try {
                change(volume, anyKey(), anyKey());
            } catch (MoorageException e) {
                if (!MISFITS.contains(e.code())) {
                    throw e;
                }
            }
        }
    }

    private void change(VolumeStore volume, String key, String other) throws IOException {
        switch (volume.stat(key, CALL).isEmpty() || key.equals(other) ? 0 : random.nextInt(8)) {
            case 0 ->
                put(
                        volume,
                        key,
                        random.nextInt(80) == 0
                                ? 9 << 20
                                : List.of(0, 20, 100_000, 300_000).get(random.nextInt(4)));
            case 1 -> volume.delete(key, ALWAYS, CALL);
            case 2 -> volume.rename(key, other, ALWAYS, ALWAYS, CALL);
            case 3 -> volume.append(key, "", ALWAYS, new ByteArrayInputStream(new byte[] {'x'}), 1, CALL);
            case 4 ->
                volume.versions()
                        .setAttributes(key, VersionedStore.newest(), drawn("s3.tags", "k=v"), List.of(), ALWAYS, CALL);
            default -> {
                if (isVersioned) {
                    volume.versions().setLegalHold(key, VersionedStore.newest(), random.nextBoolean(), CALL);
                } else if (isMountable) {
                    changeByMount(new TestTree(client, volume), key);
                } else {
                    volume.makeDirectory("empty" + random.nextInt(3) + "/", ALWAYS, CALL);
                }
            }
        }
    }

    private void changeByMount(TestTree tree, String key) throws IOException {
        switch (random.nextInt(3)) {
            case 0 -> tree.create(TreePaths.ROOT_ID, "symbolic" + random.nextInt(), FileModes.LINK | 0777, key);
            case 1 -> tree.link(key, "hard" + random.nextInt());
            default ->
                tree.change(
                        tree.idOf(key),
                        PosixChange.newBuilder().setUid(random.nextInt(9)).setPermissions(0640));
        }
    }

    /** Stores a file with drawn bytes and properties, and returns the bytes. */
    byte[] put(VolumeStore volume, String key, int size) throws IOException {
        byte[] content = new byte[size];
        random.nextBytes(content);
        List<MetadataItem> attributes = drawn("s3.cache-control", "max-age=");
        PutOptions options = new PutOptions(
                key,
                "text/x-" + random.nextInt(9),
                drawn("by", "user"),
                ALWAYS,
                List::of,
                () -> attributes,
                ObjectLock.getDefaultInstance());
        volume.put(options, new ByteArrayInputStream(content), size, CALL);
        return content;
    }

    /** Stores files that are unreadable in {@link #withDamage}. Sometimes it stores more files than the list of unsent keys can hold. */
    void damage() throws IOException {
        isDamaged = true;
        for (int left = random.nextInt(5) == 0 ? 80 : 0; left >= 0; left--) {
            byte[] content = TestFiles.content("lost" + random.nextInt(), 100);
            source.put(
                    PutOptions.of(left == 0 ? anyKey() : "lost" + left).withKeyName(FRAGILE),
                    new ByteArrayInputStream(content),
                    content.length,
                    CALL);
        }
    }

    private void useKey(String name) throws IOException {
        ClusterKeys keys = ClusterKeys.read(
                "keys",
                Files.writeString(
                        directory.resolveSibling("keys"),
                        name + " "
                                + Base64.getEncoder()
                                        .encodeToString(Hashing.sha256()
                                                .hashUnencodedChars(name)
                                                .asBytes())));
        client.setClusterKeys(() -> keys);
    }

    /** Runs a round of replication, and returns whether the source then has no lag and no unsent keys. */
    boolean send(ReplicationSender sender, ReplicationTarget target) throws Exception {
        return withDamage(() -> {
            SendResult result = sender.send(target, new SendPolicy(true, 0));
            Volume volume = source.replication().read();
            return result == SendResult.DONE
                    && sender.backlog(volume).entries() == 0
                    && UnsentKeys.count(volume.getReplication().getBase()) == 0;
        });
    }

    /** Runs a task without the encryption key of the damaged files. */
    <T> T withDamage(Callable<T> task) throws Exception {
        useKey(isDamaged ? "other" : FRAGILE);
        try {
            return task.call();
        } finally {
            useKey(FRAGILE);
        }
    }

    private List<MetadataItem> drawn(String name, String prefix) {
        return List.of(MetadataItem.newBuilder()
                .setName(name)
                .setValue(prefix + random.nextInt(100))
                .build());
    }

    /**
     * Returns all entries, and adds the hash of each entry's bytes to its digests. It spells out version ids, and clears only version numbers, inode numbers, change
     * times and the places of the bytes, so a new field of entries is compared by default.
     */
    static Map<String, Entry> read(VolumeStore volume) throws IOException {
        Map<String, Entry> entries = new TreeMap<>();
        for (Entry listed : listAll(volume)) {
            Entry.Builder entry = listed.toBuilder()
                    .setVersionId(VersionIds.of(listed))
                    .clearVersion()
                    .clearCurrentSince()
                    .clearImplied()
                    .clearExtents()
                    .clearColdBytes()
                    .setLock(listed.getLock());
            if (listed.hasPosix()) {
                entry.setPosix(FileModes.portable(listed.getPosix()))
                        .getPosixBuilder()
                        .getLinksBuilder()
                        .setOtherNames(listed.getPosix().getLinks().getOtherNames());
            }
            entry.addDigestsBuilder()
                    .setAlgorithm("read " + Hashing.sha256().hashBytes(TestFiles.get(volume, listed.getKey(), CALL)));
            entries.put(listed.getKey(), entry.build());
        }
        return entries;
    }

    private static List<Entry> listAll(VolumeStore volume) {
        List<Entry> entries = new ArrayList<>();
        ListResponse page = ListResponse.getDefaultInstance();
        do {
            page = volume.list("", "", page.getNextStartAfter(), 1000, CALL);
            entries.addAll(page.getEntriesList());
        } while (page.getTruncated());
        return entries;
    }
}
