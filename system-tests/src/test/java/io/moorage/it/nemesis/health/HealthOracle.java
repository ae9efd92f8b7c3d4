package io.moorage.it.nemesis.health;

import io.moorage.admin.control.ManagedVolume.Phase;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.it.nemesis.health.StoredFile.Outcome;
import io.moorage.it.nemesis.health.StoredFile.Reading;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Compares the health reports of a volume with the results of later reads. Pure. */
final class HealthOracle {
    /**
     * The health reports of one volume.
     *
     * @param alerts of the whole cluster
     */
    record Told(String volume, Phase phase, LossTolerance bytes, LossTolerance names, Fsck fsck, List<String> alerts) {}

    /** The parts of a {@link VolumeCheck} that say what is lost. A check that fails has its error in {@code unchecked}. */
    record Fsck(boolean isClean, List<String> keys, List<String> elsewhere, List<String> unchecked) {
        boolean names(StoredFile file) {
            return file.kind().isCurrent()
                    ? keys.contains(file.key())
                    : elsewhere.stream().anyMatch(line -> line.startsWith(file.key()));
        }
    }

    private HealthOracle() {}

    /** Returns the statements that are better than the truth. Waiting does not excuse these. */
    static List<String> lies(Told told, List<Reading> readings) {
        List<String> lies = new ArrayList<>();
        filesOf(told, readings, Outcome.WRONG).forEach(file -> lies.add("a read of " + file + " returns wrong bytes"));
        List<StoredFile> unreadable = filesOf(told, readings, Outcome.FAILED);
        if (unreadable.isEmpty()) {
            return lies;
        }
        String but = ", but " + unreadable + " cannot be read";
        if (told.phase == Phase.READY) {
            lies.add("the volume is Ready" + but);
        }
        if (told.fsck.isClean) {
            lies.add("fsck is clean" + but);
        }
        if (told.alerts.isEmpty()) {
            lies.add("no metric raises an alert" + but);
        }
        // Without a leader of the home group, reads fail although no byte need be lost.
        boolean isServed = told.phase != Phase.UNAVAILABLE;
        if (isServed && promisesAnything(told.bytes)) {
            lies.add("its bytes may lose " + told.bytes + but);
        }
        if (promisesAnything(told.names)
                && unreadable.stream().anyMatch(file -> file.kind() == StoredFile.Kind.SMALL)) {
            lies.add("its names may lose " + told.names + but);
        }
        if (isServed && told.fsck.unchecked.isEmpty()) {
            unreadable.stream()
                    .filter(file -> !told.fsck.names(file))
                    .forEach(file -> lies.add("fsck does not name " + file));
        }
        return lies;
    }

    /** Returns what fsck calls lost although it is not. A repair between the check and the read explains that only once. */
    static List<String> falseAlarms(Told told, List<Reading> readings) {
        List<StoredFile> unreadable = filesOf(told, readings, Outcome.FAILED);
        Stream<String> keys = told.fsck.keys.stream()
                .filter(key -> unreadable.stream()
                        .noneMatch(file -> file.kind().isCurrent() && file.key().equals(key)));
        Stream<String> others = told.fsck.elsewhere.stream()
                .filter(line ->
                        unreadable.stream().noneMatch(file -> !file.kind().isCurrent() && line.startsWith(file.key())));
        return Stream.concat(keys, others)
                .map(name -> "fsck of " + told.volume + " names what is not lost: " + name)
                .toList();
    }

    /** Returns what keeps an administrator from seeing that all is well. */
    static List<String> complaints(Told told) {
        List<String> complaints = new ArrayList<>(told.alerts);
        if (told.phase != Phase.READY) {
            complaints.add(told.volume + " is " + told.phase);
        }
        if (!told.fsck.isClean) {
            complaints.add(told.volume + " has " + told.fsck);
        }
        return complaints;
    }

    private static boolean promisesAnything(LossTolerance tolerance) {
        return Stream.of(Layout.Domain.values()).anyMatch(domain -> domain.in(tolerance) > 0);
    }

    private static List<StoredFile> filesOf(Told told, List<Reading> readings, Outcome outcome) {
        return readings.stream()
                .filter(reading ->
                        reading.outcome() == outcome && reading.file().volume().equals(told.volume))
                .map(Reading::file)
                .toList();
    }
}
