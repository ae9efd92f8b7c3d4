package io.moorage.it.sweep;

import com.google.common.base.Ascii;
import com.google.common.base.Stopwatch;
import com.google.common.base.Throwables;
import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import io.moorage.it.sweep.Site.Layout;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Runs rounds for a given time, and prints the counts. bench/damage.sh starts it. */
@NullMarked
public final class DamageSweep {
    private static final int MAX_KEPT = 20;
    private static final int MAX_PRINTED = 1500;

    private final Multiset<String> damages = TreeMultiset.create();
    private final Multiset<String> findings = TreeMultiset.create();
    private int rounds;

    private DamageSweep() {}

    /** Takes the command, a directory, the seconds, the first seed, and words that narrow the choices. */
    public static void main(String[] arguments) throws IOException {
        Set<String> words = Set.copyOf(List.of(arguments).subList(4, arguments.length));
        List<String> known = Stream.<Enum<?>[]>of(
                        Layout.values(),
                        FileKind.values(),
                        Damage.Harm.values(),
                        DamagePlan.Moment.values(),
                        DamagePlan.Reach.values())
                .flatMap(Stream::of)
                .map(Enum::name)
                .toList();
        if (!known.containsAll(words)) {
            System.err.println("the words " + words + " must be among " + known);
            System.exit(2);
        }
        List<Layout> named = Stream.of(Layout.values())
                .filter(layout -> words.contains(layout.name()))
                .toList();
        List<Layout> layouts = named.isEmpty() ? List.of(Layout.values()) : named;
        Duration share = Duration.ofSeconds(Long.parseLong(arguments[2])).dividedBy(layouts.size());
        DamageSweep sweep = new DamageSweep();
        for (Layout layout : layouts) {
            Stopwatch time = Stopwatch.createStarted();
            Path directory = Path.of(arguments[1], layout.name().toLowerCase(Locale.ROOT));
            try (Template template = new Template(
                    layout,
                    Path.of(arguments[0]),
                    directory,
                    () -> Objects.requireNonNullElseGet(
                            Integer.getInteger("moorage.sweep.port"), FreePorts::cluster))) {
                long seed = Long.parseLong(arguments[3]);
                do {
                    sweep.play(template, seed++, words);
                } while (time.elapsed().compareTo(share) < 0);
            }
        }
        System.out.println("damages: " + sweep.damages + "\nfindings: " + sweep.findings);
        System.out.println(
                sweep.rounds + " rounds, " + sweep.damages.size() + " damages, " + sweep.findings.size() + " findings");
        System.exit(sweep.findings.isEmpty() ? 0 : 1);
    }

    private void play(Template template, long seed, Set<String> words) throws IOException {
        Stopwatch time = Stopwatch.createStarted();
        Round round = new Round(template, seed, words);
        String outcome;
        try {
            round.run();
            outcome = "passed, with " + round.lost.size() + " items lost";
        } catch (Finding | IOException | RuntimeException e) {
            findings.add(e instanceof Finding finding ? finding.check : "error");
            template.site.note(Throwables.getStackTraceAsString(e));
            outcome = "FINDING "
                    + Ascii.truncate(e instanceof Finding ? e.getMessage() : e.toString(), MAX_PRINTED, "...");
            if (findings.size() <= MAX_KEPT) {
                Template.copy(template.site.root, template.site.root.resolveSibling("finding-" + seed));
            }
        }
        rounds++;
        round.damages.forEach(damage -> damages.add(damage.kind().name()));
        System.out.println("seed " + seed + ", " + time.elapsed().toSeconds() + " s: " + round + "\n    " + outcome);
    }
}
