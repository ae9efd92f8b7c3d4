package io.moorage.mover.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.v1.ClusterResource;
import io.moorage.testkit.MemoryObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies, restarts and confirms clusters at random. The model is the one cluster that the user regards as the owner. */
class SoleOwnershipTest {
    private final MemoryObjectStore bucket = new MemoryObjectStore();
    private final Random random = new Random(1);

    private final class Site implements SoleOwnership.Ledger {
        final Residence residence;
        SoleOwnership.Deed deed = new SoleOwnership.Deed("lineage", 10, 0, "", List.of());
        ClusterResource resource = ClusterResource.newBuilder().setUid("uid").build();
        SoleOwnership mover;
        boolean losesAnswers;
        boolean isFull;

        Site(Residence residence) {
            this.residence = residence;
            restart();
        }

        void restart() {
            mover = new SoleOwnership(this, () -> resource, null, random);
        }

        Site copyTo(Residence target) {
            Site copy = new Site(target);
            copy.deed = deed;
            copy.resource = resource;
            return copy;
        }

        boolean mayDelete() {
            try {
                mover.visit("store", bucket);
                return mover.doubt().isEmpty();
            } catch (IOException e) {
                return false;
            }
        }

        void confirm() {
            if (!mayDelete()) {
                resource = resource.toBuilder()
                        .setConfirmation(mover.doubt().orElseThrow().replaceAll(".*=", ""))
                        .build();
            }
            assertThat(mover.doubt()).isEmpty();
            assertThat(mayDelete()).isTrue();
        }

        @Override
        public Residence residence() {
            return residence;
        }

        @Override
        public SoleOwnership.Deed read() {
            return deed;
        }

        @Override
        public void replace(SoleOwnership.Deed former, String place, List<String> marks) throws IOException {
            assertThat(former).isEqualTo(deed);
            if (isFull) {
                throw new IOException("the disk is full");
            }
            deed = new SoleOwnership.Deed(deed.lineage(), deed.createdAtMs(), deed.version() + 1, place, marks);
            if (losesAnswers) {
                throw new IOException("no answer");
            }
        }
    }

    @Property(tries = 100, seed = "2", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void onlyTheOwnerDeletesAndTriedCopiesDoNotHinderIt(@ForAll long seed) {
        new SoleOwnershipTest().copyAndConfirm(seed);
    }

    private void copyAndConfirm(long seed) {
        random.setSeed(seed);
        Site owner = new Site(new Residence("first", List.of("a", "b"), 0));
        List<Site> sites = new ArrayList<>(List.of(owner));
        Set<Site> formerOwners = new HashSet<>();
        boolean hasFormerOwnerRun = false;
        for (int step = 0; step < 100; step++) {
            Site site = sites.get(random.nextInt(sites.size()));
            switch (random.nextInt(12)) {
                case 0 ->
                    sites.add(site.copyTo(new Residence(
                            random.nextBoolean() ? site.residence.id() : "copy-" + step, List.of("disk-" + step), 20)));
                case 1, 2 -> site.restart();
                case 3 -> {
                    site.confirm();
                    formerOwners.add(owner);
                    formerOwners.remove(site);
                    owner = site;
                    hasFormerOwnerRun = false;
                }
                default -> {
                    site.losesAnswers = random.nextInt(5) == 0;
                    boolean mayDelete = site.mayDelete();
                    hasFormerOwnerRun |= formerOwners.contains(site);
                    if (!site.equals(owner) || !(hasFormerOwnerRun || site.losesAnswers)) {
                        assertThat(mayDelete).as("step %d", step).isEqualTo(site.equals(owner));
                    }
                    site.losesAnswers = false;
                }
            }
        }
    }

    @Test
    void twinsOnMachinesThatLookAlikeNoticeEachOther() {
        Site original = new Site(new Residence("same", List.of("a", "b"), 0));
        assertThat(original.mayDelete()).isTrue();
        Site twin = original.copyTo(original.residence);
        twin.mayDelete();

        assertThat(original.mayDelete()).isFalse();
        assertThat(twin.mayDelete()).isFalse();
        original.confirm();
        assertThat(bucket.listPaths("clusters")).hasSize(1);
        assertThat(twin.mayDelete()).isFalse();
    }

    @Test
    void upgradedClusterWithYoungFilesReplicatesButItsLaterCopyDoesNot() {
        Site original = new Site(new Residence("first", List.of(), 20));
        assertThat(original.mover.neededConfirmation())
                .as("before any job is concerned")
                .isEmpty();
        for (int start = 0; start < 2; start++) {
            original.restart();
            assertThat(original.mayDelete()).isFalse();
            assertThat(original.mover.whyNotReplicate()).isEmpty();
            assertThat(original.mover.neededConfirmation()).isPresent();
        }
        assertThat(original.copyTo(new Residence("copy", List.of(), 30)).mover.whyNotReplicate())
                .isPresent();
        original.confirm();
    }

    @Test
    void disksMayChangeOneByOneAndOtherDisksHoldBackOnlyDeletions() {
        Site site = new Site(new Residence("same", List.of("a"), 0));
        for (List<String> disks : List.of(List.of("a"), List.of("a", "b"), List.of("b"))) {
            site = site.copyTo(new Residence("same", disks, 0));
            assertThat(site.mover.doubt()).isEmpty();
        }
        site = site.copyTo(new Residence("same", List.of("c"), 0));
        assertThat(site.mayDelete()).isFalse();
        assertThat(site.mover.whyNotReplicate()).isEmpty();
        site.confirm();
    }

    @Test
    void fileConfirmsALocalClusterEvenIfItsDiskIsFull(@TempDir Path directory) throws IOException {
        Site site = new Site(new Residence("first", List.of(), 20));
        SoleOwnership mover = new SoleOwnership(site, () -> site.resource, directory, random);
        Files.createFile(Path.of(mover.doubt().orElseThrow().replaceAll(".* empty file ", "")));
        site.isFull = true;
        assertThat(mover.doubt()).isEmpty();

        site.isFull = false;
        assertThat(mover.doubt()).isEmpty();
        assertThat(directory).isEmptyDirectory();
        assertThat(site.mayDelete()).isTrue();
    }

    @Test
    void logicalVolumeIsKnownByTheDisksBelowIt(@TempDir Path device) throws IOException {
        Files.writeString(Files.createDirectories(device.resolve("dm")).resolve("uuid"), "LVM-1");
        Files.writeString(Files.createDirectories(device.resolve("slaves/vdb")).resolve("serial"), "S1");
        Files.writeString(
                Files.createDirectories(device.resolve("slaves/vdc")).resolve("uevent"), "MAJOR=254\nDEVNAME=vdc");

        assertThat(Residence.disksBelow(device)).containsExactlyInAnyOrder("S1 ", "DEVNAME=vdc");
    }

    @Test
    void residenceFollowsARenamedDirectory(@TempDir Path root) throws IOException {
        Path first = Files.createDirectory(root.resolve("first"));
        String id = Residence.of(first).id();

        assertThat(Residence.of(Files.move(first, root.resolve("moved"))).id()).isEqualTo(id);
        assertThat(Residence.of(Files.createDirectory(first)).id()).isNotEqualTo(id);
    }
}
