package io.moorage.it.seeds;

import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import net.jqwik.api.Property;
import org.jspecify.annotations.NullMarked;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * One lane of bench/seeds.sh. It runs the properties of all modules with fresh seeds, always the one that has had the least time.
 *
 * <p>Arguments: the repository, the lane's files without their extensions, the seconds, the seed to repeat or "", and parts of names.
 * Failures go to the standard output, the tests' own output to the .log file, and the numbers to the .counts file.
 */
@NullMarked
public final class SeedSearch {
    private static final Duration MAX_SLICE = Duration.ofSeconds(5);
    private static final Duration HANG = Duration.ofMinutes(5);

    /** A property that has failed so often leaves its time to the others. */
    private static final int MAX_FAILURES = 3;

    /** The sources tell which classes have properties, because a scan of the class path skips those that cannot be loaded. */
    static final Pattern PROPERTY = Pattern.compile("(?m)^ +@Property\\b.*");

    private static final class Target {
        final Method method;
        long nanos;
        long seeds;
        long tries;
        int failures;

        Target(Method method) {
            this.method = method;
        }

        String name() {
            return method.getDeclaringClass().getSimpleName() + "." + method.getName();
        }
    }

    private final Launcher launcher = LauncherFactory.create();
    private final PrintStream console;
    private final Path log;

    private SeedSearch(PrintStream console, Path log) {
        this.console = console;
        this.log = log;
    }

    public static void main(String[] arguments) throws IOException, ClassNotFoundException, InterruptedException {
        List<Target> all = targets(Path.of(arguments[0]));
        List<String> names = List.of(arguments).subList(4, arguments.length);
        for (String name : names) {
            if (all.stream().noneMatch(target -> target.name().contains(name))) {
                System.err.println("no property has '" + name + "' in its name; choose from:");
                all.forEach(target -> System.err.println("  " + target.name()));
                System.exit(2);
            }
        }
        all.removeIf(target -> !names.isEmpty() && names.stream().noneMatch(target.name()::contains));

        SeedSearch search = new SeedSearch(System.out, Path.of(arguments[1] + ".log"));
        PrintStream output = new PrintStream(Files.newOutputStream(search.log), true, StandardCharsets.UTF_8);
        System.setOut(output);
        System.setErr(output);
        if (arguments[3].isEmpty()) {
            search.search(all, Duration.ofSeconds(Long.parseLong(arguments[2])));
        } else {
            for (Target target : all) {
                search.run(target, Long.parseLong(arguments[3]), Optional.empty());
            }
        }
        Files.write(
                Path.of(arguments[1] + ".counts"),
                all.stream()
                        .map(each -> each.name() + " " + each.seeds + " " + each.tries + " " + each.nanos / 1_000_000
                                + " " + each.failures)
                        .toList());
        System.exit(all.stream().anyMatch(target -> target.failures > 0) ? 1 : 0);
    }

    /** Returns the Java files of all modules' tests. */
    static List<Path> testSources(Path repository) throws IOException {
        List<Path> sources = new ArrayList<>();
        try (DirectoryStream<Path> modules = Files.newDirectoryStream(repository)) {
            for (Path module : modules) {
                if (Files.isDirectory(module.resolve("src/test/java"))) {
                    try (Stream<Path> files = Files.walk(module.resolve("src/test/java"))) {
                        files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
                    }
                }
            }
        }
        return sources;
    }

    private static List<Target> targets(Path repository) throws IOException, ClassNotFoundException {
        List<Target> targets = new ArrayList<>();
        for (Path source : testSources(repository)) {
            if (!source.endsWith("SeedSearchTest.java")
                    && PROPERTY.matcher(Files.readString(source)).find()) {
                String name = source.toString()
                        .replaceAll(".*/src/test/java/|\\.java$", "")
                        .replace('/', '.');
                Stream.of(Class.forName(name, false, SeedSearch.class.getClassLoader())
                                .getNestMembers())
                        .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                        .filter(method -> method.isAnnotationPresent(Property.class) && method.getParameterCount() > 0)
                        .forEach(method -> targets.add(new Target(method)));
            }
        }
        targets.sort(Comparator.comparing(Target::name));
        return targets;
    }

    private void search(List<Target> targets, Duration length) throws InterruptedException {
        long endNanos = System.nanoTime() + length.toNanos();
        Duration slice = Collections.min(List.of(MAX_SLICE, length.dividedBy(4L * targets.size())));
        List<Target> open = new ArrayList<>(targets);
        // In a short search, the lanes begin with different properties.
        Collections.shuffle(open);
        while (!open.isEmpty() && System.nanoTime() - endNanos < 0) {
            Target next = Collections.min(open, Comparator.comparingLong(target -> target.nanos));
            boolean hasEnded = run(next, ThreadLocalRandom.current().nextLong(1, 1L << 40), Optional.of(slice));
            if (!hasEnded || next.failures >= MAX_FAILURES) {
                open.remove(next);
            }
        }
    }

    /**
     * Returns false if the property hangs.
     *
     * @param slice empty to repeat a seed: one try of a simulation, and all tries of another property
     */
    private boolean run(Target target, long seed, Optional<Duration> slice) throws InterruptedException {
        SeedRun run = new SeedRun(
                target.method, seed, slice.orElse(SeedRun.isSimulation(target.method) ? Duration.ZERO : HANG));
        FutureTask<Optional<Throwable>> task = new FutureTask<>(() -> run.execute(launcher));
        Thread thread = new Thread(task, target.name());
        long startNanos = System.nanoTime();
        thread.start();
        Optional<Throwable> failure;
        try {
            failure = task.get(HANG.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            failure = Optional.of(e);
        } catch (TimeoutException e) {
            Throwable hang = new AssertionError("it has not ended in " + HANG.toMinutes() + " minutes");
            hang.setStackTrace(thread.getStackTrace());
            task.cancel(true);
            failure = Optional.of(hang);
        }
        target.nanos += System.nanoTime() - startNanos;
        target.seeds += SeedRun.isSimulation(target.method) ? run.tries() : 1;
        target.tries += run.tries();
        failure.ifPresent(cause -> report(target, run.seed(), cause));
        return !task.isCancelled();
    }

    private void report(Target target, long seed, Throwable failure) {
        target.failures++;
        String title = "FAILED " + target.name() + " with seed " + seed;
        System.out.println(title);
        failure.printStackTrace(System.out);
        console.printf(
                "%s%n  %.300s%n  details: %s%n  repeat:  SEED=%d bench/seeds.sh once %s%n",
                title, failure.toString().replaceAll("\\s+", " "), log, seed, target.name());
    }
}
