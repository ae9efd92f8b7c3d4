package io.moorage.it.sweep;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import com.google.common.base.Ascii;
import com.google.common.base.Stopwatch;
import com.google.common.base.Throwables;
import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import com.google.common.io.Resources;
import io.moorage.it.sweep.Site.Layout;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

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
    public static void main(String[] arguments) throws Exception {
        Set<String> words = Set.copyOf(List.of(arguments).subList(4, arguments.length));
        DamageSweep sweep = new DamageSweep();
        if (words.equals(Set.of("RECOVERY"))) {
            sweep.playRecoveries(
                    Path.of(arguments[1], "recovery"), Long.parseLong(arguments[2]), Long.parseLong(arguments[3]));
            sweep.exit();
        }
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
            System.err.println("the words " + words + " must be RECOVERY alone, or among " + known);
            System.exit(2);
        }
        List<Layout> named = Stream.of(Layout.values())
                .filter(layout -> words.contains(layout.name()))
                .toList();
        List<Layout> layouts = named.isEmpty() ? List.of(Layout.values()) : named;
        Duration share = Duration.ofSeconds(Long.parseLong(arguments[2])).dividedBy(layouts.size());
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
        sweep.exit();
    }

    private void exit() {
        System.out.println("damages: " + damages + "\nfindings: " + findings);
        System.out.println(rounds + " rounds, " + damages.size() + " damages, " + findings.size() + " findings");
        System.exit(findings.isEmpty() ? 0 : 1);
    }

    private void playRecoveries(Path directory, long seconds, long firstSeed) throws Exception {
        // Threads of Ratis end with an exception on a full disk.
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
        Stopwatch time = Stopwatch.createStarted();
        List<Integer> writes;
        try (ThreeMembers members = membersIn(directory.resolve("counting"))) {
            writes = RecoveryRound.countWrites(members);
        }
        System.out.println("writes of a start: " + writes);
        long seed = firstSeed;
        do {
            Path live = directory.resolve("live-" + seed);
            boolean isKept = false;
            try (ThreeMembers members = membersIn(live)) {
                RecoveryRound round = new RecoveryRound(members, seed, writes);
                String outcome = "passed";
                try {
                    round.run();
                } catch (Finding | Exception e) {
                    LoggerFactory.getLogger(DamageSweep.class).error("{}", round, e);
                    outcome = count(e);
                    isKept = findings.size() <= MAX_KEPT;
                }
                rounds++;
                damages.addAll(round.faults);
                System.out.println("seed " + seed + ": " + round + "\n    " + outcome);
            }
            if (isKept) {
                Template.copy(live, directory.resolve("finding-" + seed));
            }
            DiskDamage.deleteTree(live);
            seed++;
        } while (time.elapsed().toSeconds() < seconds);
    }

    /** Starts nodes in an empty directory, which also gets their log messages. */
    private static ThreeMembers membersIn(Path directory) throws Exception {
        DiskDamage.deleteTree(directory);
        System.setProperty("moorage.sweep.directory", directory.toString());
        LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
        logging.reset();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(logging);
        configurator.doConfigure(Resources.getResource("sweep-logback.xml"));
        return new ThreeMembers(directory, false);
    }

    private String count(Throwable failure) {
        findings.add(failure instanceof Finding finding ? finding.check : "error");
        return "FINDING "
                + Ascii.truncate(
                        failure instanceof Finding ? failure.getMessage() : failure.toString(), MAX_PRINTED, "...");
    }

    private void play(Template template, long seed, Set<String> words) throws IOException {
        Stopwatch time = Stopwatch.createStarted();
        Round round = new Round(template, seed, words);
        String outcome;
        try {
            round.run();
            outcome = "passed, with " + round.lost.size() + " items lost";
        } catch (Finding | IOException | RuntimeException e) {
            template.site.note(Throwables.getStackTraceAsString(e));
            outcome = count(e);
            if (findings.size() <= MAX_KEPT) {
                Template.copy(template.site.root, template.site.root.resolveSibling("finding-" + seed));
            }
        }
        rounds++;
        round.damages.forEach(damage -> damages.add(damage.kind().name()));
        System.out.println("seed " + seed + ", " + time.elapsed().toSeconds() + " s: " + round + "\n    " + outcome);
    }
}
