package io.moorage;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.Architectures.LayeredArchitecture;
import io.moorage.cycle.CycleFixture;
import io.moorage.objectstore.IdentityGrants;
import io.moorage.protocol.tasks.Timers;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Timer;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Dependencies between modules and packages, as docs/development/README.md describes them. */
@AnalyzeClasses(
        packages = "io.moorage",
        importOptions = {ImportOption.DoNotIncludeTests.class, ArchitectureTest.WithoutProtobuf.class})
class ArchitectureTest {
    /** Generated classes cannot break a rule, and take most of the time to read. Dependencies on them still count. */
    static final class WithoutProtobuf implements ImportOption {
        @Override
        public boolean includes(Location location) {
            return !location.contains("/io/moorage/protocol/v1/");
        }
    }

    private static final String PACKAGE_INFO = "package-info.java";
    private static final String ROOT = "io.moorage.";

    /** The modules by their packages, and those that each uses. It may also use what these may. */
    private static final Map<String, List<String>> USES = Map.ofEntries(
            Map.entry("crds", List.of()),
            Map.entry("protocol", List.of()),
            Map.entry("sdk", List.of()),
            Map.entry("node", List.of("protocol")),
            Map.entry("client", List.of("protocol")),
            Map.entry("objectstore", List.of("protocol")),
            Map.entry("admin", List.of("client")),
            Map.entry("backup", List.of("client", "objectstore", "sdk")),
            Map.entry("mover", List.of("admin", "backup")),
            Map.entry("api", List.of("admin", "objectstore", "crds", "sdk")),
            Map.entry("console", List.of("api")),
            Map.entry("operator", List.of("admin", "objectstore", "crds")),
            Map.entry("localkubernetes", List.of("crds")),
            Map.entry("mount", List.of("protocol", "crds", "sdk")),
            Map.entry("cli", List.of("node", "mover", "console", "mount", "operator", "localkubernetes")));

    @ArchTest
    static void modulesDependDownwards(JavaClasses classes) {
        LayeredArchitecture modules = layeredArchitecture()
                .consideringOnlyDependenciesInLayers()
                .ensureAllClassesAreContainedInArchitectureIgnoring(ROOT + "testkit..", ROOT + "bench..");
        for (String module : USES.keySet()) {
            modules = modules.layer(module).definedBy(ROOT + module + "..");
        }
        for (String module : USES.keySet()) {
            String[] usable = usableBy(module).distinct().toArray(String[]::new);
            modules = usable.length == 0
                    ? modules.whereLayer(module).mayNotAccessAnyLayer()
                    : modules.whereLayer(module).mayOnlyAccessLayers(usable);
        }
        modules.check(classes);
    }

    private static Stream<String> usableBy(String module) {
        return USES.get(module).stream().flatMap(used -> Stream.concat(Stream.of(used), usableBy(used)));
    }

    /** The operator moves no data. It only lends its workload identity to movers, as far as its configuration grants that. */
    @ArchTest
    static final ArchRule onlyOnePackageOfTheOperatorUsesObjectStores = noClasses()
            .that()
            .resideInAPackage("io.moorage.operator..")
            .and()
            .resideOutsideOfPackage("io.moorage.operator.identity..")
            .should()
            .dependOnClassesThat(
                    resideInAPackage("io.moorage.objectstore..").and(not(equivalentTo(IdentityGrants.class))));

    @ArchTest
    static final ArchRule onlyOnePackageOfTheApiServerUsesKubernetes = noClasses()
            .that()
            .resideInAPackage("io.moorage.api..")
            .and()
            .resideOutsideOfPackage("io.moorage.api.kubernetes..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.fabric8..");

    /** S3 reads and writes the settings of volumes in the form that they have in Kubernetes. */
    @ArchTest
    static final ArchRule onlyS3UsesSpecsOfResources = noClasses()
            .that()
            .resideInAPackage("io.moorage.api..")
            .and()
            .resideOutsideOfPackages("io.moorage.api.kubernetes..", "io.moorage.api.s3..", "io.moorage.api.volumes..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.moorage.crds..");

    @ArchTest
    static final ArchRule onlyTheRaftPackageUsesRatis = noClasses()
            .that()
            .resideOutsideOfPackage("io.moorage.node.raft..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.ratis..");

    /** Replicas apply the same log entries at different times, and must get the same state. */
    @ArchTest
    static final ArchRule storeIsDeterministic = noClasses()
            .that()
            .resideInAnyPackage("io.moorage.node.store..", "io.moorage.node.kv..")
            .should()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(Math.class, "random")
            .orShould()
            .dependOnClassesThat()
            .resideInAnyPackage("java.security..", "io.grpc..", "org.apache.ratis..");

    @ArchTest
    static final ArchRule onlyTheTableOfMemoryKnowsTheHeap = noClasses()
            .that()
            .doNotHaveFullyQualifiedName("io.moorage.protocol.memory.ProcessSize")
            .should()
            .callMethod(Runtime.class, "maxMemory")
            .because("a limit belongs into MemoryLimit, whose rows a test adds up");

    @ArchTest
    static final ArchRule storeUsesNoThreads = noClasses()
            .that()
            .resideInAPackage("io.moorage.node.store..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("java.util.concurrent..");

    /** Each package of the store may use only those before it, so they form no cycle. */
    @ArchTest
    static void packagesOfTheStoreDependDownwards(JavaClasses classes) {
        String store = ROOT + "node.store";
        List<String> order = Stream.of(
                        ".command",
                        ".record",
                        ".state",
                        ".requests",
                        ".extents",
                        ".versions",
                        ".entries",
                        ".leases",
                        ".trees",
                        ".operations",
                        ".history",
                        ".mounts",
                        ".volumes",
                        ".scans",
                        "",
                        ".repair")
                .map(store::concat)
                .toList();
        for (JavaClass origin : classes.that(resideInAPackage(store + ".."))) {
            assertThat(order).contains(origin.getPackageName());
            assertThat(origin.getDirectDependenciesFromSelf())
                    .noneMatch(dependency ->
                            order.indexOf(dependency.getTargetClass().getPackageName())
                                    > order.indexOf(origin.getPackageName()));
        }
    }

    @ArchTest
    static final ArchRule onlyOnePackageOfTheStoreKnowsTheIdsOfVersions = noClasses()
            .that()
            .resideInAPackage("io.moorage.node.store..")
            .and()
            .resideOutsideOfPackages("..store.versions", "..store.record")
            .should()
            .accessTargetWhere(DescribedPredicate.<JavaAccess<?>>describe(
                    "the target tells a null version from others",
                    access -> access.getTarget()
                            .getFullName()
                            .matches(".*\\.(Entry(\\$Builder)?\\.(get|set|clear)Versioned|Keys\\.nullVersion)\\(.*")));

    @ArchTest
    static final ArchRule theRecordLayerKnowsNoVolumes = noClasses()
            .that()
            .resideInAPackage("io.moorage.node.kv..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.moorage.node.store..", "io.moorage.protocol.v1..");

    @ArchTest
    static final ArchRule storeReachesRocksDbOnlyThroughTheKeyValueStore = noClasses()
            .that()
            .resideInAPackage("io.moorage.node.store..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.rocksdb..");

    /** The classes that may start threads or use timers themselves, by the reason. */
    private static final Map<String, String> OWN_SCHEDULES = Map.of(
            "its timing protects a lease or an election",
            "BackupPinLease LeaseRenewer PinManager RepositoryLock WebhookDelivery",
            "it delays or limits one call, batch or connection",
            "BoundedCall BoundedClient BulkConnection BulkSender FeedCalls FollowerAppends LocalGroups Proposer ProtocolSwitch"
                    + " RecreatedResources",
            "it gives a blocking call, or the watch of one connection, a thread",
            "FsGroups GroupDirectory KernelMounts MountHolder StaleSubPaths UploadKeeper",
            "it only saves memory, so its stop is harmless",
            "HeapTrimmer",
            "it makes the timers of the others",
            "Timers");

    /** Commands, the client for applications and the local Kubernetes have no findings. */
    @ArchTest
    static void onlyTheRunnerSchedulesWork(JavaClasses classes) {
        assertThat(classes.stream()
                        .filter(not(resideInAnyPackage(
                                "..cli..", "..sdk..", "..localkubernetes..", "..testkit..", "..bench..")))
                        .filter(each -> each.getAccessesFromSelf().stream().anyMatch(ArchitectureTest::schedules))
                        .map(each -> each.getName().replaceAll(".*\\.|\\$.*", "")))
                .as("make recurring work a task of a TaskRunner, so that its stop is a finding")
                .hasSameElementsAs(
                        List.of(String.join(" ", OWN_SCHEDULES.values()).split(" ")));
    }

    private static boolean schedules(JavaAccess<?> call) {
        JavaClass owner = call.getTargetOwner();
        return owner.isEquivalentTo(Timers.class)
                || owner.isEquivalentTo(Timer.class)
                || call.getName().equals("delayedExecutor")
                || (call.getName().startsWith("schedule")
                        && (owner.isAssignableTo(ScheduledExecutorService.class)
                                || owner.getPackageName().startsWith("io.netty")))
                || (call.getName().startsWith("start") && owner.isAssignableTo(Thread.class));
    }

    /** Caffeine's default is the common pool. On two cores it has one thread, which the JDK's HTTP client needs for each answer. */
    @ArchTest
    static void cachesRefreshOnTheirOwnThreads(JavaClasses classes) {
        assertThat(classes.stream().filter(each -> callsCaffeine(each, "refreshAfterWrite")))
                .isNotEmpty()
                .allMatch(each -> callsCaffeine(each, "executor"), "gives its cache an executor");
    }

    private static boolean callsCaffeine(JavaClass caller, String method) {
        return caller.getMethodCallsFromSelf().stream()
                .anyMatch(call -> call.getName().equals(method)
                        && call.getTargetOwner().getSimpleName().equals("Caffeine"));
    }

    /** Each package is a slice of its own, also the root package of a module, and a package within another. */
    @ArchTest
    static final ArchRule noPackagesFormACycle =
            slices().matching(ROOT + "(**)").should().beFreeOfCycles();

    @Test
    void aCycleThroughARootPackageIsFound() {
        JavaClasses fixture = new ClassFileImporter().importPackagesOf(CycleFixture.class);

        assertThat(noPackagesFormACycle.evaluate(fixture).getFailureReport().getDetails())
                .singleElement()
                .asString()
                .containsSubsequence("Slice cycle ->", "Slice cycle.part ->");
    }

    @Test
    void everyPackageHasADescription() throws IOException {
        Set<Path> packages = new TreeSet<>();
        Set<Path> described = new HashSet<>();
        for (Path file : mainSources()) {
            packages.add(file.getParent());
            if (file.endsWith(PACKAGE_INFO)) {
                described.add(file.getParent());
            }
        }
        packages.removeAll(described);
        assertThat(packages).as("packages without " + PACKAGE_INFO).isEmpty();
    }

    @Test
    void everyClassNameOccursOnce() throws IOException {
        Map<String, List<Path>> byName = new TreeMap<>();
        for (Path file : mainSources()) {
            byName.computeIfAbsent(file.getFileName().toString(), name -> new ArrayList<>())
                    .add(file);
        }
        byName.remove(PACKAGE_INFO);
        byName.values().removeIf(files -> files.size() == 1);
        assertThat(byName).as("class names that occur in several places").isEmpty();
    }

    /** Returns the source files of all modules, without tests and generated code. */
    private static List<Path> mainSources() throws IOException {
        List<Path> sources = new ArrayList<>();
        try (DirectoryStream<Path> modules = Files.newDirectoryStream(Path.of(".."), Files::isDirectory)) {
            for (Path module : modules) {
                Path main = module.resolve("src/main/java");
                if (Files.isDirectory(main)) {
                    try (Stream<Path> files = Files.walk(main)) {
                        files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
                    }
                }
            }
        }
        assertThat(sources).hasSizeGreaterThan(100);
        return sources;
    }
}
