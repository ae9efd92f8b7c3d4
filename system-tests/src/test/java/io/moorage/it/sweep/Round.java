package io.moorage.it.sweep;

import io.moorage.api.s3.http.S3Exception;
import io.moorage.it.sweep.DamagePlan.Moment;
import io.moorage.it.sweep.Item.State;
import io.moorage.sdk.http.ApiException;
import io.moorage.testkit.DiskDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Damages one copy of a {@link Template}, lets an {@link Administrator} follow the advice, writes until RocksDB has compacted, and checks:
 *
 * <ol>
 *   <li>No read returns wrong bytes.
 *   <li>Every file either reads, or is named by fsck and by `volume unreadable`, and the status agrees.
 *   <li>The loss is no wider than the damaged bytes explain, and other volumes are Ready.
 *   <li>Writes work again, a backup saves all that is readable, and a restore brings the rest back.
 * </ol>
 */
@NullMarked
final class Round {
    /** Enough for one flush; see {@link Site#NODE_SETTINGS}. */
    private static final int FILES_PER_FLUSH = 18;

    /** RocksDB compacts when level 0 has four files. */
    private static final int MIN_FLUSHES = 4;

    final DamagePlan plan;
    final List<Damage> damages = new ArrayList<>();
    final Set<Item> lost = new LinkedHashSet<>();

    private final Template template;
    private final Site site;
    private final List<Item> items;
    private final List<String> volumes;
    private final Administrator administrator;
    private final Oracle oracle;

    Round(Template template, long seed, Set<String> words) {
        this.template = template;
        this.site = template.site;
        this.plan = new DamagePlan(template, seed, words);
        this.items = new ArrayList<>(template.manifest.items());
        this.volumes = new ArrayList<>(Filling.volumes(site.layout).keySet());
        Collections.rotate(volumes, (int) seed);
        this.administrator = new Administrator(site);
        this.oracle = new Oracle(site, administrator, template.manifest.items());
    }

    /** Throws the first {@link Finding}. */
    void run() throws IOException {
        Template.copy(template.filled, site.root);
        try {
            if (plan.moment != Moment.STOPPED) {
                administrator.restart();
                site.must("status", "--wait", "3m");
                site.kubernetes();
            }
            List<Item> unflushed = plan.moment == Moment.KILLED ? new LastWrites(site).writeAndKill() : List.of();
            unflushed.forEach(this::expect);
            damages.addAll(plan.inflict());
            site.note(toString());
            if (plan.moment != Moment.RUNNING) {
                administrator.restart();
            }
            examine();
            completeUploads();
            writeUntilCompacted();
            if (plan.moment == Moment.RUNNING) {
                // Open files and caches hide some damage until the next start.
                administrator.restart();
            }
            examine();
            checkUser();
            Set<String> hit = lost.stream().map(Item::volume).collect(Collectors.toCollection(TreeSet::new));
            // Lost log entries leave a note in each volume of their group.
            volumes.stream()
                    .filter(volume -> administrator.hasAcceptedLoss() && oracle.hasLoss(volume))
                    .forEach(hit::add);
            checkBackup(volumes.stream().filter(hit::contains).findFirst().orElse(volumes.get(0)));
            volumes.forEach(oracle::checkResource);
            hit.forEach(this::checkRestore);
            site.must("status", "--wait", Finding.PATIENCE.toSeconds() + "s");
            FileKind.survey(site.root);
            List<Item> unexcused = lost.stream()
                    .filter(item -> !administrator.hasAcceptedLoss() || !unflushed.contains(item))
                    .toList();
            Finding.unless(
                    plan.leavesGoodCopies()
                            ? lost.isEmpty()
                            : damages.get(0).explains(unexcused, template.manifest.groups()),
                    "too wide",
                    lost.size() + " items are lost: " + lost);
        } finally {
            site.kill();
        }
    }

    private List<Item> itemsOf(String volume) {
        return items.stream().filter(item -> item.volume().equals(volume)).toList();
    }

    private void examine() {
        volumes.forEach(volume -> lost.addAll(oracle.examine(volume, itemsOf(volume))));
    }

    /** Makes files of the uploads that are not named as lost, so that their bytes can be read. */
    private void completeUploads() {
        for (Item upload : List.copyOf(items)) {
            if (upload.state() == State.UPLOAD && !lost.contains(upload)) {
                try {
                    List<CompletedPart> parts = site
                            .s3()
                            .listParts(list -> list.bucket(upload.volume())
                                    .key(upload.key())
                                    .uploadId(upload.id()))
                            .parts()
                            .stream()
                            .map(part -> CompletedPart.builder()
                                    .partNumber(part.partNumber())
                                    .eTag(part.eTag())
                                    .build())
                            .toList();
                    site.s3()
                            .completeMultipartUpload(complete -> complete.bucket(upload.volume())
                                    .key(upload.key())
                                    .uploadId(upload.id())
                                    .multipartUpload(all -> all.parts(parts)));
                    items.set(items.indexOf(upload), upload.keptAs(State.CURRENT, ""));
                } catch (S3Exception e) {
                    Finding.unless(administrator.hasAcceptedLoss(), "naming", upload + " is not named, but " + e);
                    lost.add(upload);
                }
            }
        }
    }

    private void writeUntilCompacted() throws IOException {
        for (String volume : volumes) {
            Filling.BALLAST.forEach(key -> write(Item.file(volume, key, 2000)));
            write(Item.file(volume, "new.bin", volume.equals("notes") ? 2000 : 100_000));
        }
        Map<String, String> groups = template.manifest.groups();
        String volume = volumes.stream()
                .filter(each -> !Set.of("versions", "shared").contains(each))
                .max(Comparator.comparing(
                        each -> damages.get(0).file().toString().contains(groups.get(each))))
                .orElseThrow();
        List<Path> tables = DiskDamage.find(site.data, name -> name.endsWith(".sst")).stream()
                .filter(file -> file.toString().contains("/groups/" + groups.get(volume) + "/state/"))
                .toList();
        Runnable flush = () -> IntStream.range(0, FILES_PER_FLUSH)
                .forEach(i -> write(Item.file(volume, "busy-" + i % 3 + ".bin", 60_000)));
        IntStream.range(0, MIN_FLUSHES).forEach(any -> flush.run());
        Finding.unlessSoon("compaction", () -> {
            flush.run();
            return !tables.isEmpty() && tables.stream().allMatch(Files::exists)
                    ? "RocksDB has replaced none of " + tables
                    : "";
        });
    }

    private void write(Item item) {
        Finding.unlessSoon("write", () -> {
            try {
                site.api()
                        .retryingFor(Duration.ofSeconds(5))
                        .files(item.volume())
                        .put(item.key(), item.bytes());
                return "";
            } catch (ApiException e) {
                administrator.attend();
                return item + ": " + e;
            }
        });
        expect(item);
    }

    private void expect(Item item) {
        items.removeIf(old -> old.volume().equals(item.volume()) && old.key().equals(item.key()));
        items.add(item);
    }

    private void checkUser() {
        try (S3Client reader = site.s3(Filling.READER)) {
            Finding.unlessSoon(
                    "user",
                    () -> reader.listObjectsV2(list -> list.bucket("plain")).hasContents()
                            ? ""
                            : "the user sees no files");
        }
    }

    /** Uses a new repository, in which no earlier backup can stand in for a file. */
    private void checkBackup(String volume) {
        String repository = "file://" + site.root.resolve("rescue");
        List<Item> files = itemsOf(volume).stream()
                .filter(item -> item.state() == State.CURRENT)
                .toList();
        Set<Item> failing = oracle.failing(files).keySet();
        String password = site.root.resolve(Filling.PASSWORD).toString();
        Site.Answer backup = site.run("backup", "create", volume, "--to", repository, "--key-file", password);
        Site.Answer restore = site.run(
                "restore", "--from", repository, "--key-file", password, "--volume", volume, "--as", "rescued");
        Map<Item, String> unsaved = oracle.failing(files.stream()
                .filter(item -> !lost.contains(item))
                .map(item -> item.at("rescued", item.key()))
                .toList());
        Finding.unless(unsaved.isEmpty(), "backup", backup + ", " + restore + "; it lacks " + unsaved);
        Finding.unless(
                !lost.isEmpty() || backup.exitCode() + restore.exitCode() == 0, "backup", backup + ", " + restore);
        Finding.unless(
                failing.isEmpty()
                        || administrator.hasAcceptedLoss()
                        || failing.stream().anyMatch(item -> backup.text().contains(item.key())),
                "backup",
                "it names none of " + failing + ": " + backup);
    }

    private void checkRestore(String volume) {
        administrator.restore(volume);
        List<Item> saved = template.manifest.items().stream()
                .filter(item -> item.volume().equals(volume) && item.state() == State.CURRENT)
                .toList();
        Map<Item, String> failing = oracle.failing(saved);
        Finding.unless(failing.isEmpty(), "restore", "it has not brought back " + failing);
        Finding.unlessSoon("restore", () -> {
            Site.Answer fsck = site.run("fsck", volume);
            return fsck.exitCode() == 0 ? "" : fsck.text();
        });
    }

    @Override
    public String toString() {
        return site.layout + " " + plan.moment + " " + damages;
    }
}
