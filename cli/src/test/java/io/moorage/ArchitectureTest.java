package io.moorage;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Dependencies between modules and packages, as docs/architecture.md describes them. */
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
    private static final String PROTOCOL = "protocol";
    private static final String CRDS = "crds";
    private static final String CLIENT = "client";
    private static final String BACKUP = "backup";

    @ArchTest
    static final ArchRule modulesDependDownwards = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .layer(PROTOCOL)
            .definedBy("io.moorage.protocol..")
            .layer(CRDS)
            .definedBy("io.moorage.crds..")
            .layer("storage-node")
            .definedBy("io.moorage.node..")
            .layer(CLIENT)
            .definedBy("io.moorage.client..")
            .layer(BACKUP)
            .definedBy("io.moorage.backup..")
            .layer("api-server")
            .definedBy("io.moorage.api..")
            .layer("operator")
            .definedBy("io.moorage.operator..")
            .layer("local-kubernetes")
            .definedBy("io.moorage.localkubernetes..")
            .layer("cli")
            .definedBy("io.moorage.cli..")
            .whereLayer(PROTOCOL)
            .mayNotAccessAnyLayer()
            .whereLayer(CRDS)
            .mayNotAccessAnyLayer()
            .whereLayer("storage-node")
            .mayOnlyAccessLayers(PROTOCOL)
            .whereLayer(CLIENT)
            .mayOnlyAccessLayers(PROTOCOL)
            .whereLayer(BACKUP)
            .mayOnlyAccessLayers(CLIENT, PROTOCOL)
            .whereLayer("api-server")
            .mayOnlyAccessLayers(BACKUP, CLIENT, CRDS, PROTOCOL)
            .whereLayer("operator")
            .mayOnlyAccessLayers(BACKUP, CLIENT, CRDS, PROTOCOL)
            .whereLayer("local-kubernetes")
            .mayOnlyAccessLayers(CRDS);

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
            .resideOutsideOfPackages("io.moorage.api.kubernetes..", "io.moorage.api.s3..", "io.moorage.api.cluster..")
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
    static final ArchRule storeUsesNoThreads = noClasses()
            .that()
            .resideInAPackage("io.moorage.node.store..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("java.util.concurrent..");

    @ArchTest
    static final ArchRule noCyclesInStorageNode = noCyclesIn("io.moorage.node");

    @ArchTest
    static final ArchRule noCyclesInClient = noCyclesIn("io.moorage.client");

    @ArchTest
    static final ArchRule noCyclesInBackup = noCyclesIn("io.moorage.backup");

    @ArchTest
    static final ArchRule noCyclesInOperator = noCyclesIn("io.moorage.operator");

    @ArchTest
    static final ArchRule noCyclesInLocalKubernetes = noCyclesIn("io.moorage.localkubernetes");

    @ArchTest
    static final ArchRule noCyclesInCommandLine = noCyclesIn("io.moorage.cli");

    private static ArchRule noCyclesIn(String module) {
        return slices().matching(module + ".(*)..").should().beFreeOfCycles();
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
