package io.moorage.it.sweep;

import com.google.common.primitives.Bytes;
import io.moorage.it.sweep.Damage.Harm;
import io.moorage.it.sweep.FileKind.Cost;
import io.moorage.it.sweep.Site.Layout;
import io.moorage.protocol.stripe.ErasureCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Chooses the damage of a round by its seed. Consecutive seeds take the kinds of files in turn. */
@NullMarked
final class DamagePlan {
    enum Moment {
        STOPPED,
        RUNNING,
        /** After {@link LastWrites}. */
        KILLED
    }

    /** In a cluster: one file of one node, each place that stores one of a user's files, or two of these places. */
    enum Reach {
        ONE_COPY,
        TWO_COPIES,
        ALL_COPIES
    }

    private static final int TRIFLES = 3;

    /** Where a user's file is hit. The smallest one is longer. */
    private static final int OFFSET = 300;

    /** These files take most of a real disk, so they get a second turn. */
    private static final List<FileKind> BULK =
            List.of(FileKind.BLOB, FileKind.TABLE, FileKind.EXTENTS, FileKind.RAFT_LOG, FileKind.EXTENT_INDEX);

    final Moment moment;
    private final Reach reach;
    private final Harm harm;
    private final Template template;
    private final long seed;
    private final Set<String> words;
    private final SplittableRandom random;

    /** The words narrow the choices. Each is the name of a FileKind, Harm, Moment or Reach. */
    DamagePlan(Template template, long seed, Set<String> words) {
        this.template = template;
        this.seed = seed;
        this.words = words;
        this.random = new SplittableRandom(seed);
        moment = any(allowed(List.of(Moment.values())));
        harm = any(allowed(List.of(Harm.values())));
        reach = template.site.layout == Layout.SERVE
                ? Reach.ONE_COPY
                : any(allowed(List.of(Reach.ONE_COPY, Reach.ONE_COPY, Reach.TWO_COPIES, Reach.ALL_COPIES)));
    }

    boolean leavesGoodCopies() {
        return template.site.layout == Layout.CLUSTER && reach != Reach.ALL_COPIES;
    }

    /** Returns the damages, the main one first. */
    List<Damage> inflict() throws IOException {
        Map<FileKind, List<Path>> files = FileKind.survey(template.site.root);
        if (moment == Moment.RUNNING) {
            // Writing to a loaded library changes the code of the process, which a failing disk does not do.
            files.values()
                    .forEach(paths -> paths.removeIf(file -> file.toString().endsWith(".so")));
            files.values().removeIf(List::isEmpty);
        }
        if (reach != Reach.ONE_COPY) {
            return hitCopies(files);
        }
        if (template.site.layout == Layout.CLUSTER) {
            String node = "-node-" + random.nextInt(3) + "/";
            files.values()
                    .forEach(paths -> paths.removeIf(
                            file -> !FileKind.isOfNode(file) || !file.toString().contains(node)));
            files.values().removeIf(List::isEmpty);
        }
        List<FileKind> named = Stream.of(FileKind.values())
                .filter(kind -> words.contains(kind.name()))
                .toList();
        Finding.unless(files.keySet().containsAll(named), "plan", "the directory lacks one of the kinds " + named);
        List<FileKind> kinds = named.isEmpty()
                ? Stream.concat(
                                files.keySet().stream().filter(kind -> kind.cost != Cost.TRIFLE),
                                BULK.stream().filter(files::containsKey))
                        .toList()
                : named;
        FileKind main = kinds.get(Math.floorMod(seed, kinds.size()));
        List<Damage> damages =
                new ArrayList<>(List.of(Damage.inflict(template, main, harm, bySize(files.get(main)), random)));
        List<FileKind> trifles = new ArrayList<>(
                files.keySet().stream().filter(kind -> kind.cost == Cost.TRIFLE).toList());
        while (named.isEmpty() && damages.size() <= TRIFLES && !trifles.isEmpty()) {
            FileKind kind = trifles.remove(random.nextInt(trifles.size()));
            try {
                damages.add(Damage.inflict(template, kind, any(List.of(Harm.values())), any(files.get(kind)), random));
            } catch (NoSuchFileException e) {
                template.site.note("the server has deleted " + e.getFile() + " meanwhile");
            }
        }
        return damages;
    }

    /** Finds the copies by their bytes. A coded file is hit in both data shards of its first stripe. */
    private List<Damage> hitCopies(Map<FileKind, List<Path>> files) throws IOException {
        FileKind kind = any(allowed(List.of(FileKind.BLOB, FileKind.TABLE, FileKind.EXTENTS)));
        String directory = switch (kind) {
            case TABLE -> "tiny/";
            case BLOB -> "small/";
            default -> "large/";
        };
        // Two of three shards are more than the code of that volume tolerates.
        Set<String> volumes = reach == Reach.ALL_COPIES
                ? Set.of("plain", "notes", "versions", "coded")
                : Set.of("plain", "notes", "versions");
        Item item = any(template.manifest.items().stream()
                .filter(each -> volumes.contains(each.volume()) && each.key().startsWith(directory))
                .toList());
        List<Integer> offsets = kind == FileKind.EXTENTS && item.volume().equals("coded")
                ? List.of(OFFSET, OFFSET + ErasureCode.CELL_BYTES)
                : List.of(OFFSET);
        String spared = reach == Reach.TWO_COPIES ? "-node-" + random.nextInt(3) + "/" : "no node";
        List<Damage> damages = new ArrayList<>();
        for (Path file : files.get(kind)) {
            byte[] stored = Files.readAllBytes(template.site.root.resolve(file));
            OptionalInt place = offsets.stream()
                    .mapToInt(offset -> Bytes.indexOf(stored, Arrays.copyOfRange(item.bytes(), offset, offset + 32)))
                    .filter(at -> at >= 0)
                    .findFirst();
            if (place.isPresent() && !file.toString().contains(spared)) {
                damages.add(Damage.inflict(template, kind, harm, file, place.getAsInt()));
            }
        }
        Finding.unless(damages.size() > 1, "plan", "the copies of " + item + " were not found");
        damages.sort(Comparator.comparingLong(Damage::bytes).reversed());
        return damages;
    }

    /** Prefers larger files. Their order by size hardly depends on the fill, unlike that by name. */
    private Path bySize(List<Path> files) {
        List<Path> sorted = files.stream()
                .sorted(Comparator.comparingLong(
                        file -> template.site.root.resolve(file).toFile().length()))
                .toList();
        return sorted.get((int) (Math.sqrt(random.nextDouble()) * sorted.size()));
    }

    private <T extends Enum<T>> List<T> allowed(List<T> choices) {
        List<T> named =
                choices.stream().filter(choice -> words.contains(choice.name())).toList();
        return named.isEmpty() ? choices : named;
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
