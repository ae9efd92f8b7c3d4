package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.Maps;
import io.moorage.cli.files.RemotePath;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.RequestBody;
import io.moorage.testkit.DiskDamage;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Compares {@code moorage sync} with a model, for random trees in all kinds of places, also when it ends at a random byte. */
class SyncProperties {
    /** These names sort around "a/", and differently in UTF-8 and in UTF-16. */
    private static final List<String> NAMES = "UTF-8".equals(System.getProperty("sun.jnu.encoding"))
            ? List.of("a", "a", "a.b", "a0", "x.tmp", "\uff21", "\ud83d\ude00")
            : List.of("a", "a", "a.b", "a0", "x.tmp", "a b");

    private static final int ROUNDS = Integer.getInteger("moorage.test.syncRounds", 4);

    private CommandPlaces places;
    private Random random;
    private int port;
    private int interruptions;

    @Property(tries = 1, seed = "82", shrinking = ShrinkingMode.OFF)
    void targetBecomesTheSourceAndNothingElseIsLost(@ForAll long seed) throws Exception {
        Path home = Files.createTempDirectory("sync");
        try (RestCluster cluster = new RestCluster(home, RestCluster.LIMITS);
                CommandPlaces opened = new CommandPlaces(home, "http://127.0.0.1:" + cluster.server.port())) {
            places = opened;
            random = new Random(seed);
            port = cluster.server.port();
            places.expect(0, "volume", "create", "plain");
            places.expect(0, "volume", "create", "tree", "--mountable");
            List<String> kinds = List.of(home + "/", "plain:", "tree:");
            for (int pair = 1; pair < 9; pair++) {
                String source = kinds.get(pair / 3) + "from" + pair + "/";
                String target = kinds.get(pair % 3) + "to" + pair + "/";
                places.write(source, "");
                for (int round = 0; round < ROUNDS; round++) {
                    change(source, 5);
                    change(target, random.nextInt(4));
                    sync(source, target, random.nextInt(3) > 0, random.nextBoolean());
                }
            }
            assertThat(interruptions).isPositive();
        } finally {
            DiskDamage.deleteTree(home);
        }
    }

    @Property(tries = 1, seed = "93", shrinking = ShrinkingMode.OFF)
    void noSlipCostsDataInAnyCommand(@ForAll long seed) throws Exception {
        Path home = Files.createTempDirectory("slips");
        try (RestCluster cluster = new RestCluster(home, RestCluster.LIMITS);
                CommandPlaces opened = new CommandPlaces(home, "http://127.0.0.1:" + cluster.server.port())) {
            places = opened;
            random = new Random(seed);
            places.expect(0, "volume", "create", "plain");
            places.expect(0, "volume", "create", "tree", "--mountable");
            List<String> kinds = List.of(home + "/", "plain:", "tree:");
            for (int pair = 1; pair < 9; pair++) {
                String source = kinds.get(pair / 3) + "from" + pair + "/";
                String target = kinds.get(pair % 3) + "to" + pair + "/";
                places.write(source, "");
                change(source, 5);
                places.write(source + "mnt/disk/file", "1");
                places.write(source + "kept", "2");
                List<String> copy = pair < 3
                        ? List.of("put", "-r", source + ".", target)
                        : List.of(pair % 3 == 0 ? "get" : "cp", "-r", source, target.replaceFirst("/$", ""));
                refuses(2, source, target, with(copy, "--exclude=" + source + "mnt"));
                if (pair >= 3) {
                    refuses(2, source, target, List.of("sync", source, target, "--exclude=from" + pair + "/mnt"));
                }
                // The first sync into a new directory, with swapped arguments.
                String fresh = kinds.get(pair % 3) + "new" + pair + "/";
                places.write(fresh, "");
                refuses(2, source, fresh, List.of("sync", "--delete", fresh, source));
                places.expect(0, with(copy, "--exclude=*.idle").toArray(String[]::new));
                assertThat(places.read(target)).isEqualTo(places.read(source));
                // These patterns only begin like the full names of the source.
                places.expect(
                        0,
                        "sync",
                        source,
                        target,
                        "--exclude=/" + home.getName(0) + "/**",
                        "--exclude=/from" + pair + "/*");
                emptySources(source, target);
                nestedStores(source, target, copy);
                if (!CommandPlaces.isLocal(target)) {
                    refuses(2, source, target, List.of("rm", "-r", target, "--exclude=" + target + "kept"));
                    refuses(2, source, target, List.of("rm", "-r", target, "--max-delete=1"));
                    assertThat(places.expect(0, "rm", "-r", target, "--exclude=kept", "--exclude=*.idle"))
                            .contains("'*.idle' matches nothing");
                    assertThat(places.read(target)).containsOnlyKeys("kept");
                }
            }
        } finally {
            DiskDamage.deleteTree(home);
        }
    }

    @Property(tries = 1, seed = "103", shrinking = ShrinkingMode.OFF)
    void eachNightCopiesALivingHome(@ForAll long seed) throws Exception {
        Path home = Files.createTempDirectory("nights");
        try (RestCluster cluster = new RestCluster(home, RestCluster.LIMITS);
                CommandPlaces opened = new CommandPlaces(home, cluster.url())) {
            places = opened;
            random = new Random(seed);
            places.expect(0, "volume", "create", "plain");
            places.expect(0, "volume", "create", "tree", "--mountable");
            String source = home + "/me/";
            List<String> volumes = new ArrayList<>(List.of("plain:me/", "tree:me/"));
            LivingHome living = new LivingHome(Path.of(source), random);
            for (int night = 0; night < 30; night++) {
                Collections.shuffle(volumes, random);
                living.work();
                syncWhileProgramsEnd(living, source, volumes.get(0));
                // A second job passes the copy on.
                String mirror = random.nextBoolean() ? volumes.get(1) : home + "/mirror/";
                String said = places.expect(0, "sync", "--delete", source, volumes.get(0))
                        + places.expect(0, "sync", "--delete", volumes.get(0), mirror);
                assertThat(List.of(places.read(volumes.get(0)), places.read(mirror)))
                        .as("night %d: %s", night, said)
                        .containsOnly(places.read(source));
            }
            renameWhileListed(home + "/renamed/", "plain:renamed/");
        } finally {
            DiskDamage.deleteTree(home);
        }
    }

    /** The command reports a socket while it plans. That is the moment at which the programs end. */
    private void syncWhileProgramsEnd(LivingHome living, String source, String target) throws IOException {
        Path socket = Path.of(source, List.of("a", "docs/!", "project/!", "z").get(random.nextInt(4)));
        List<String> changed = new ArrayList<>();
        String said = syncWithSocket(socket, source, target, () -> changed.addAll(living.endPrograms()));
        Predicate<String> isAtRest = path -> changed.stream().noneMatch(path::startsWith);
        assertThat(Maps.filterKeys(places.read(target), isAtRest::test))
                .as(said)
                .isEqualTo(Maps.filterKeys(places.read(source), isAtRest::test));
    }

    /** Makes a change when the sync reports the socket. Returns what the sync has printed. */
    private String syncWithSocket(Path socket, String source, String target, ThrowingCallable change)
            throws IOException {
        try (ServerSocketChannel agent = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            agent.bind(UnixDomainSocketAddress.of(socket));
        }
        CommandPlaces.Said said = places.run(List.of("sync", "--delete", source, target), new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                if (size() == 0 && length > 0) {
                    assertThatNoException().isThrownBy(change);
                }
                super.write(bytes, offset, length);
            }
        });
        Files.delete(socket);
        assertThat(said.exitCode()).as(said.text()).isZero();
        return said.text();
    }

    /** A followed link to another file system stands for a mount, which only root could make. */
    @Property(tries = 1, seed = "103", shrinking = ShrinkingMode.OFF)
    void unmountedDiskKeepsItsCopyAndStopsNothingElse(@ForAll long seed) throws Exception {
        assumeTrue(Files.isWritable(Path.of("/dev/shm")));
        Path home = Files.createTempDirectory("disks");
        Path disk = Files.createTempDirectory(Path.of("/dev/shm"), "disk");
        try (RestCluster cluster = new RestCluster(home, RestCluster.LIMITS);
                CommandPlaces opened = new CommandPlaces(home, cluster.url())) {
            places = opened;
            random = new Random(seed);
            places.expect(0, "volume", "create", "plain");
            places.expect(0, "volume", "create", "tree", "--mountable");
            for (String name : List.of("a", "b", "d/c")) {
                places.write(disk + "/" + name, name);
            }
            for (String volume : List.of("plain", "tree")) {
                unmount(disk, home + "/" + volume + "/", volume + ":copy/");
                unmountNested(home + "/nested-" + volume + "/", volume + ":nested/");
            }
            unmountUnmarked(home + "/unmarked/", "plain:unmarked/");
        } finally {
            DiskDamage.deleteTree(home);
            DiskDamage.deleteTree(disk);
        }
    }

    /** Only the shape of the trees shows this disk. */
    private void unmountUnmarked(String source, String target) throws IOException {
        String[] nightly = {"sync", "--delete", source, target};
        Map<List<String>, Integer> exitCodes = Map.of(
                List.of("2025/", "2026/"), 4,
                List.of("lost+found/", "photo"), 4,
                List.of("node_modules/a/", "node_modules/b/"), 0,
                List.of("mail", "more-mail"), 0);
        for (Map.Entry<List<String>, Integer> each : exitCodes.entrySet()) {
            places.remove(target);
            for (int number = 0; number < 10; number++) {
                places.write(target + each.getKey().get(number % 2) + number, "good");
            }
            for (String stray : List.of("stray", "logs/stray")) {
                places.write(source + stray, "new");
                String said = places.expect(each.getValue(), nightly);
                assertThat(places.read(target).containsKey(stray))
                        .as(said)
                        .isEqualTo(!each.getKey().contains("2025/"));
                assertThat(places.read(target).containsValue("good")).as(said).isEqualTo(each.getValue() != 0);
            }
            places.remove(source);
        }
        // A project is changed and cleaned.
        places.remove(target);
        places.write(target + "package.json", "former");
        for (int number = 0; number < 10; number++) {
            places.write(target + (number % 2 == 0 ? "node_modules/" : "dist/") + number, "built");
        }
        places.write(source + "package.json", "{}");
        places.expect(0, nightly);
        assertThat(places.read(target)).containsOnlyKeys("package.json");

        // The target is the top of a disk, and has files that were deleted in the volume.
        places.write(source + "lost+found/", "");
        places.write(source + "deleted", "old");
        places.expect(0, "sync", "--delete", target, source);
        assertThat(places.read(source)).doesNotContainKey("deleted");

        // A source without files still passes on the permissions of its directories.
        places.write(source + "private/", "");
        places.expect(0, "sync", source, target);
        Files.delete(Path.of(source + "package.json"));
        Files.setPosixFilePermissions(Path.of(source + "private"), PosixFilePermissions.fromString("rwx------"));
        places.expect(0, "sync", source, target);
        RemotePath copy = RemotePath.parse(target + "private/");
        assertThat(copy.files(places.api).find(copy.key()).orElseThrow().metadata())
                .containsEntry("mode", "0700");
    }

    /** The outer disk returns before the inner one. */
    private void unmountNested(String source, String target) throws IOException {
        for (String disk : List.of("outer/", "outer/inner/")) {
            RemotePath copy = RemotePath.parse(target + disk);
            copy.files(places.api)
                    .put(copy.key(), RequestBody.NONE, WriteOptions.NONE.withMetadata(Map.of("mount-point", "true")));
            places.write(target + disk + "file", "good");
        }
        places.write(source + "outer/inner/stray", "");
        places.expect(0, "sync", source, target);
        places.expect(4, "sync", "--delete", source, target);
        places.write(source + "outer/file", "good");
        places.expect(4, "sync", "--delete", source + "outer/inner/", target + "outer/inner/");
        assertThat(places.read(target)).containsKeys("outer/file", "outer/inner/file", "outer/inner/stray");
    }

    /** The warning about a socket comes after the top is listed, and before the directory is. */
    private void renameWhileListed(String source, String target) throws IOException {
        places.write(source + "b", "");
        places.write(source + "old/d/file", "good");
        places.expect(0, "sync", source, target);
        places.write(target + "surplus", "");
        String said = syncWithSocket(
                Path.of(source, "a"), source, target, () -> Files.move(Path.of(source, "old"), Path.of(source, "new")));
        assertThat(said).contains("old/ has vanished");
        assertThat(places.read(target)).containsKey("old/d/file").doesNotContainKey("surplus");
        places.expect(0, "sync", "--delete", source, target);
        assertThat(places.read(target)).isEqualTo(places.read(source));
    }

    private void unmount(Path disk, String source, String target) throws IOException {
        String[] nightly = {"sync", "--delete", "--follow-links", "--max-delete=3", source, target};
        places.write(source + "media/", "");
        places.write(source + "day0", "");
        Path mountPoint = Files.createSymbolicLink(Path.of(source, "media/disk"), disk);
        places.expect(0, nightly);
        assertThat(places.expect(0, "sync", "--dry-run", "--follow-links", source, target))
                .contains("found 0 changes");
        Files.delete(mountPoint);
        // The mount point is empty, gets a stray file, gets a file in place of a directory, or is gone with its parent.
        List<String> states = new ArrayList<>(List.of("media/disk/", "media/disk/stray", "media/disk/d", "other/"));
        Collections.shuffle(states, random);
        for (int night = 0; night < states.size(); night++) {
            places.remove(source + "media");
            places.write(source + states.get(night), "");
            Files.move(Path.of(source, "day" + night), Path.of(source, "day" + (night + 1)));
            String said = places.expect(4, nightly);
            assertThat(places.read(target))
                    .as(said)
                    .containsKeys("media/disk/a", "media/disk/b", "media/disk/d/c", "day" + (night + 1))
                    .doesNotContainKey("day" + night);
            // This must not disarm the guard.
            places.run(List.of("sync", source, target));
        }
        // Programs fill the bare directory, and one of them starts a file anew.
        places.remove(source + "media");
        for (String name : List.of("a", "1", "2", "3", "4", "5")) {
            places.write(source + "media/disk/" + name, "fresh");
        }
        for (int night = 0; night < 2; night++) {
            String said = places.expect(4, nightly);
            assertThat(places.read(target + "media/disk/"))
                    .as(said)
                    .containsAllEntriesOf(Map.of("a", "a", "b", "b", "d/c", "d/c", "5", "fresh"));
        }
        // The disk's files have moved into the directory permanently.
        places.remove(source + "media");
        for (String name : List.of("a", "b", "d/c")) {
            places.write(source + "media/disk/" + name, name);
        }
        places.expect(0, "sync", "--delete", "--allow-empty-source", source, target);
        places.remove(source + "media/disk/d");
        Files.delete(mountPoint.resolve("a"));
        places.expect(0, nightly);
        assertThat(places.read(target)).isEqualTo(places.read(source));
    }

    private void refuses(int exitCode, String source, String target, List<String> line) throws IOException {
        List<Map<String, String>> before = List.of(places.read(source), places.read(target));
        String said = places.expect(exitCode, line.toArray(String[]::new));
        assertThat(List.of(places.read(source), places.read(target))).as(said).isEqualTo(before);
    }

    private void emptySources(String source, String target) throws IOException {
        List<String> line = List.of("sync", "--delete", source, target);
        places.remove(source + "mnt/disk");
        places.write(source + "mnt/lost+found/", "");
        for (int night = 0; night < 2; night++) {
            places.write(source + "new" + night, "3");
            assertThat(places.expect(4, line.toArray(String[]::new))).contains("mnt/: looks like a disk");
            assertThat(places.read(target)).containsKeys("mnt/disk/file", "new" + night);
            // A sync of the empty directory must not disarm the check.
            places.expect(0, "sync", source, target);
        }
        refuses(2, source, target, List.of("sync", "--delete", source + "mnt/", target));
        refuses(3, source, target, List.of("sync", "--delete", source + "vanished/", target));
        refuses(2, source, target, with(line, "--allow-empty-source", "--max-delete=0"));
        assertThat(places.expect(0, with(line, "--allow-empty-source").toArray(String[]::new)))
                .contains("mnt/disk/file");
        assertThat(places.read(target)).isEqualTo(places.read(source));
    }

    private void nestedStores(String source, String target, List<String> copy) throws IOException {
        String local = CommandPlaces.isLocal(source) ? source : target;
        if (!CommandPlaces.isLocal(local)) {
            return;
        }
        String remote = local.equals(source) ? target : source;
        for (String name : List.of("lock", "cluster.json", "credentials")) {
            places.write(local + "store/" + name, "local");
        }
        places.write(remote + "store/credentials", "remote");
        refuses(2, source, target, List.of("sync", "--delete", remote, local));
        refuses(2, source, target, List.of("get", "-r", "--skip-existing", remote, local + "store"));
        for (List<String> line : List.of(
                copy,
                with(copy, "--skip-existing"),
                List.of("sync", source, target),
                List.of("sync", "--delete", local, remote))) {
            assertThat(places.expect(0, line.toArray(String[]::new))).contains("own directory");
            assertThat(places.read(remote + "store/")).isEqualTo(Map.of("credentials", "remote"));
            assertThat(places.read(local + "store/")).hasSize(3).containsEntry("credentials", "local");
        }
    }

    private void change(String top, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            Map<String, String> tree = places.read(top);
            String path = "";
            for (int depth = random.nextInt(3); depth >= 0; depth--) {
                path += (path.isEmpty() ? "" : "/") + NAMES.get(random.nextInt(NAMES.size()));
                if (tree.containsKey(depth > 0 ? path : path + "/")) {
                    places.remove(top + path);
                }
            }
            int choice = random.nextInt(10);
            if (choice > 1) {
                places.write(top + path, Integer.toString(random.nextInt(10)).repeat(choice == 2 ? 70_000 : 1));
            } else {
                places.remove(top + path);
                places.write(choice == 0 ? top + path + "/" : top, "");
            }
        }
    }

    private void sync(String source, String target, boolean deletes, boolean excludes) throws Exception {
        Map<String, String> from = places.read(source);
        Map<String, String> before = places.read(target);
        Predicate<String> isExcluded = path -> excludes && path.contains(".tmp");
        Map<String, String> wanted = new TreeMap<>();
        // A directory without an entry of its own is copied only with its contents.
        entries(source, from)
                .filter(isExcluded.negate())
                .forEach(path -> CommandPlaces.add(wanted, path, from.get(path)));
        Map<String, String> expected = new TreeMap<>();
        Maps.filterKeys(before, path -> !deletes || isExcluded.test(path))
                .forEach((path, content) -> CommandPlaces.add(expected, path, content));
        expected.putAll(wanted);
        List<String> line = new ArrayList<>(List.of("sync", source, target));
        line.addAll(deletes ? List.of("--delete", "--allow-empty-source") : List.of());
        line.addAll(excludes ? List.of("--exclude=*.tmp") : List.of());

        places.run(with(line, "--dry-run"));
        assertThat(places.read(target)).isEqualTo(before);
        if (expected.keySet().stream().anyMatch(path -> expected.containsKey(path + "/"))) {
            CommandPlaces.Said said = places.run(line);
            assertThat(said.exitCode()).as(said.text()).isEqualTo(4);
            assertThat(places.read(target)).isEqualTo(before);
            return;
        }
        if (random.nextBoolean()) {
            interrupt(line);
            checkPartial(
                    files(before), files(places.read(target)), files(expected), before.keySet(), expected.keySet());
        }
        String said = places.expect(0, line.toArray(String[]::new));
        Map<String, String> after = places.read(target);
        assertThat(after).as(said).isEqualTo(expected);
        assertThat(places.read(source)).isEqualTo(from);
        assertThat(places.run(with(line, "--dry-run")).text()).contains("found 0 changes");
    }

    private Stream<String> entries(String top, Map<String, String> tree) {
        if (CommandPlaces.isLocal(top)) {
            return tree.keySet().stream();
        }
        RemotePath path = RemotePath.parse(top);
        return path.files(places.api)
                .listAll(path.key())
                .skip(1)
                .map(file -> file.key().substring(path.key().length()));
    }

    private static Map<String, String> files(Map<String, String> tree) {
        return Maps.filterKeys(tree, path -> !path.endsWith("/"));
    }

    private static List<String> with(List<String> line, String... more) {
        return Stream.concat(line.stream(), Stream.of(more)).toList();
    }

    /** Each file is old or new. A clash is deleted after all files have arrived that need not wait for it, and the rest last. */
    private static void checkPartial(
            Map<String, String> before,
            Map<String, String> now,
            Map<String, String> expected,
            Set<String> formerPaths,
            Set<String> expectedPaths) {
        now.forEach((path, content) -> assertThat(content).as(path).isIn(before.get(path), expected.get(path)));
        boolean hasDeleted = !now.keySet().containsAll(before.keySet());
        boolean hasDeletedSurplus = before.keySet().stream()
                .anyMatch(path -> !now.containsKey(path)
                        && !expectedPaths.contains(path + "/")
                        && expected.keySet().stream().noneMatch(file -> path.startsWith(file + "/")));
        expected.forEach((path, content) -> {
            boolean waits = formerPaths.contains(path + "/")
                    || before.keySet().stream().anyMatch(file -> path.startsWith(file + "/"));
            if (hasDeletedSurplus || (hasDeleted && !waits)) {
                assertThat(now).containsEntry(path, content);
            } else if (before.containsKey(path)) {
                assertThat(now).containsKey(path);
            }
        });
    }

    /** Runs a command through a relay that ends all connections after some bytes, and waits until the server has ended its work. */
    private void interrupt(List<String> line) throws Exception {
        AtomicLong budget = new AtomicLong(5000 + random.nextInt(random.nextBoolean() ? 20_000 : 90_000));
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Socket> clients = new CopyOnWriteArrayList<>();
        List<Socket> servers = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> accepting;
        try (ServerSocket relay = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            accepting = CompletableFuture.runAsync(
                    () -> {
                        try {
                            while (!relay.isClosed()) {
                                Socket client = relay.accept();
                                Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                                clients.add(client);
                                servers.add(server);
                                threads.execute(() -> pump(client, server, budget));
                                threads.execute(() -> pump(server, client, budget));
                            }
                        } catch (IOException e) {
                            // The relay is closed.
                        }
                    },
                    threads);
            interruptions += places.run(with(line, "--timeout=0", "--api=http://127.0.0.1:" + relay.getLocalPort()))
                                    .exitCode()
                            == 0
                    ? 0
                    : 1;
        }
        accepting.join();
        for (Socket client : clients) {
            client.close();
        }
        threads.shutdown();
        assertThat(threads.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
        for (Socket server : servers) {
            server.close();
        }
    }

    private static void pump(Socket from, Socket to, AtomicLong budget) {
        byte[] buffer = new byte[4096];
        try (Closeable end = to::shutdownOutput) {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            for (int count = in.read(buffer); count > 0 && budget.addAndGet(-count) > 0; count = in.read(buffer)) {
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException e) {
            // The other direction has ended the connection.
        }
    }
}
