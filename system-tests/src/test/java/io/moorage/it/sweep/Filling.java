package io.moorage.it.sweep;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.cli.rest.AccessKey;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.Volume;
import io.moorage.it.sweep.Item.State;
import io.moorage.it.sweep.Site.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/** Fills a store with every kind of content, in two generations, so that most files of its directory have an earlier form. */
@NullMarked
final class Filling {
    static final AccessKey READER = new AccessKey("sweep-reader", "secret-of-the-reader");

    /** Has a backup of each volume. */
    static final String REPOSITORY = "repository";

    /** The user's own copy of the repository's password. */
    static final String PASSWORD = "password";

    /** Small files that rounds replace. Their tombstones make RocksDB merge old files instead of only moving them. */
    static final List<String> BALLAST = List.of("a-ballast", "z-ballast");

    private static final int SMALL = 20_000;
    private static final int LARGE = 200_000;

    /** With so many names, a table of RocksDB has about ten blocks. */
    private static final int MANY = 1000;

    /** Smaller extents keep their copies. */
    private static final int CODED = 300_000;

    private final Site site;
    private final List<Item> items = new ArrayList<>();

    Filling(Site site) {
        this.site = site;
    }

    /** Returns the volumes with their options. "notes" has no extents, and "archive" has its large files in a cold store. */
    static Map<String, List<String>> volumes(Layout layout) {
        Map<String, List<String>> volumes = new TreeMap<>(Map.of(
                "plain",
                List.of(),
                "notes",
                List.of(),
                LastWrites.MOUNTED,
                List.of("--mountable"),
                "versions",
                List.of(),
                "secret",
                List.of("--encrypt"),
                "shared",
                List.of("--deduplication", "--compression", "zstd"),
                "archive",
                List.of()));
        if (layout == Layout.CLUSTER) {
            volumes.put("coded", List.of("--erasure-coding", "2+1"));
        }
        return volumes;
    }

    /** Creates the resources that do not exist. */
    static void declare(Site site) throws IOException {
        PatchContext merge = PatchContext.of(PatchType.JSON_MERGE);
        Map<String, Object> spec = new HashMap<>(
                Map.of("coldStores", List.of(Map.of("name", "cold", "url", "file://" + site.root.resolve("cold")))));
        if (site.layout == Layout.CLUSTER) {
            spec.put("rebalancing", Map.of("codeAfter", "0s"));
            spec.put("config", Site.NODE_SETTINGS);
        }
        site.kubernetes()
                .resources(StorageCluster.class)
                .withName("local")
                .patch(merge, new ObjectMapper().writeValueAsString(Map.of("spec", spec)));
        awaitUpdate(site);
        volumes(site.layout).forEach((volume, options) -> {
            if (site.kubernetes().resources(Volume.class).withName(volume).get() == null) {
                site.must(Stream.concat(Stream.of("volume", "create", volume), options.stream())
                        .toArray(String[]::new));
            }
        });
        site.kubernetes()
                .resources(Volume.class)
                .withName("archive")
                .patch(merge, "{\"spec\":{\"tiering\":{\"coldStore\":\"cold\"}}}");
        Finding.unlessSoon("versioning", () -> {
            site.s3()
                    .putBucketVersioning(
                            put -> put.bucket("versions").versioningConfiguration(to -> to.status("Enabled")));
            return "";
        });
        if (!site.must("user", "ls").contains("reader")) {
            Path key = site.root.resolve("reader.key");
            READER.write(key);
            site.must("user", "create", "reader", "--grant", "plain:ReadOnly", "--import-key", key.toString());
        }
    }

    /** New settings restart the nodes of a cluster one by one, and an encrypted volume is created only while all run. */
    private static void awaitUpdate(Site site) {
        Finding.unlessSoon("fill", Site.COMMAND_LIMIT, () -> {
            StorageCluster cluster = site.kubernetes()
                    .resources(StorageCluster.class)
                    .withName("local")
                    .require();
            StorageClusterStatus status = cluster.getStatus();
            boolean isUpdated = cluster.getMetadata().getGeneration().equals(status.observedGeneration())
                    && status.conditions().stream()
                            .anyMatch(condition -> condition.getType().equals(Moorage.PROGRESSING)
                                    && condition.getStatus().equals("False"));
            return isUpdated ? "" : "the cluster is " + status.conditions();
        });
    }

    void writeFirstGeneration() throws IOException {
        Files.createDirectories(site.root.resolve("cold"));
        declare(site);
        site.must("status", "--wait", "3m");
        writeGeneration(0);
        for (int i = 0; i < 3; i++) {
            add(Item.file("archive", "cold-" + i + ".bin", LARGE), put -> put.storageClass("STANDARD_IA"));
        }
    }

    /** Also makes the backups. Returns the items of both generations. */
    List<Item> writeSecondGeneration() throws IOException {
        writeGeneration(1);
        Finding.unlessSoon(
                "fill",
                () -> site.api().volumes().get("archive").usage().coldBytes() >= 3 * LARGE
                        ? ""
                        : "nothing is offloaded");
        if (site.layout == Layout.CLUSTER) {
            Finding.unlessSoon(
                    "fill",
                    () -> site.api().volumes().get("coded").redundancy().codedBytes() >= 6 * CODED
                            ? ""
                            : "nothing is coded");
        }
        for (String volume : volumes(site.layout).keySet()) {
            site.must("backup", "create", volume, "--to", "file://" + site.root.resolve(REPOSITORY));
        }
        Files.copy(site.data.resolve("backup.key"), site.root.resolve(PASSWORD));
        return items;
    }

    private void writeGeneration(int generation) {
        String suffix = "-" + generation + ".bin";
        for (String volume : volumes(site.layout).keySet()) {
            add(Item.file(volume, BALLAST.get(generation), SMALL));
            for (int i = 0; i < 3; i++) {
                add(Item.file(volume, "tiny/" + i + suffix, 500));
                add(Item.file(volume, "small/" + i + suffix, SMALL));
                if (!Set.of("notes", "archive").contains(volume)) {
                    add(Item.file(volume, "large/" + i + suffix, volume.equals("coded") ? CODED : LARGE));
                }
            }
        }
        for (int i = 0; generation == 0 && site.layout == Layout.SERVE && i < MANY; i++) {
            add(Item.file("notes", "many/" + (MANY + i), 10));
        }
        add(Item.file("shared", "large/0" + suffix, LARGE).at("shared", "twin" + suffix));
        List<Item> replaced = new ArrayList<>();
        for (int size : List.of(SMALL, LARGE)) {
            add(Item.file("plain", "sse-" + size + suffix, size), put -> put.serverSideEncryption("AES256"));
            Item version = Item.file("versions", "edited-" + size + suffix, size);
            items.add(version.keptAs(State.VERSION, put(version, put -> {})));
            Item snapshot = Item.file("plain", "edited-" + size + suffix, size);
            put(snapshot, put -> {});
            items.add(snapshot.keptAs(State.SNAPSHOT, "day-" + generation));
            replaced.addAll(List.of(version, snapshot));
        }
        site.api().snapshots("plain").create("day-" + generation);
        replaced.forEach(item -> add(item.withContent(item.content() + ", edited")));

        Item part = Item.file("plain", "upload" + suffix, LARGE);
        String upload = site.s3()
                .createMultipartUpload(create -> create.bucket("plain").key(part.key()))
                .uploadId();
        site.s3()
                .uploadPart(
                        put -> put.bucket("plain")
                                .key(part.key())
                                .uploadId(upload)
                                .partNumber(1),
                        RequestBody.fromBytes(part.bytes()));
        items.add(part.keptAs(State.UPLOAD, upload));
    }

    private void add(Item item) {
        add(item, put -> {});
    }

    private void add(Item item, Consumer<PutObjectRequest.Builder> options) {
        put(item, options);
        items.add(item);
    }

    /** Returns the id of the version. */
    private String put(Item item, Consumer<PutObjectRequest.Builder> options) {
        return site.s3()
                .putObject(
                        options.andThen(put -> put.bucket(item.volume()).key(item.key())),
                        RequestBody.fromBytes(item.bytes()))
                .versionId();
    }
}
