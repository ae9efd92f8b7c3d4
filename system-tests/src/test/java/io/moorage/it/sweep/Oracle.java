package io.moorage.it.sweep;

import com.google.common.collect.Maps;
import com.google.common.util.concurrent.ExecutionError;
import com.google.common.util.concurrent.Futures;
import io.moorage.crds.Moorage;
import io.moorage.crds.Volume;
import io.moorage.it.sweep.Item.State;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.VolumeInfo;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.core.exception.SdkException;

/** Compares what can be read with what was stored, and with what Moorage says about it. */
@NullMarked
final class Oracle {
    /** A read of lost bytes fails only after the server's retries, so reads run side by side. */
    private static final int READERS = 12;

    private static final int NAMED_BY_FSCK = 100;

    private static final Pattern RANGE = Pattern.compile("names from (the first|\\S+) to (the last|\\S+)");

    private final Site site;
    private final Administrator administrator;
    private final List<Item> everStored;

    Oracle(Site site, Administrator administrator, List<Item> everStored) {
        this.site = site;
        this.administrator = administrator;
        this.everStored = everStored;
    }

    /** Reads items, and returns those that fail, with their errors. Wrong bytes are a finding. */
    Map<Item, String> failing(List<Item> items) {
        ExecutorService readers = Executors.newFixedThreadPool(READERS);
        try {
            Map<Item, Future<String>> reads = new LinkedHashMap<>();
            items.stream()
                    .filter(item -> item.state() != State.UPLOAD)
                    .forEach(item -> reads.put(item, readers.submit(() -> errorOf(item))));
            Map<Item, String> errors = new LinkedHashMap<>(Maps.transformValues(reads, Futures::getUnchecked));
            errors.values().removeIf(String::isEmpty);
            return errors;
        } catch (ExecutionError e) {
            throw (Error) e.getCause();
        } finally {
            readers.shutdownNow();
        }
    }

    private String errorOf(Item item) {
        byte[] read;
        try {
            read = item.read(site);
        } catch (SdkException | ApiException | UncheckedIOException e) {
            return e.toString();
        }
        if (Arrays.equals(read, item.bytes())) {
            return "";
        }
        // A mount creates a file empty.
        boolean isEarlier = (read.length == 0 && item.volume().equals(LastWrites.MOUNTED))
                || everStored.stream()
                        .anyMatch(other -> other.key().equals(item.key()) && Arrays.equals(read, other.bytes()));
        Finding.unless(
                isEarlier && administrator.hasAcceptedLoss(),
                "wrong bytes",
                item + " has " + (isEarlier ? "its earlier content" : read.length + " other bytes"));
        return "it has its earlier content";
    }

    /** Returns the lost items of a volume, once fsck, `volume unreadable` and the status agree with the reads. */
    Set<Item> examine(String volume, List<Item> items) {
        Set<Item> lost = new LinkedHashSet<>();
        Finding.unlessSoon("naming", () -> {
            administrator.attend();
            // Before the reads, because fsck must find the damage by itself.
            Site.Answer fsck = site.run("fsck", volume);
            Site.Answer list = site.run("volume", "unreadable", volume);
            if (list.exitCode() != 0) {
                return "`volume unreadable " + volume + "` fails: " + list.text();
            }
            Map<Item, String> failing = failing(items);
            lost.clear();
            lost.addAll(failing.keySet());
            for (Item item : items) {
                boolean isNamed = names(list.text(), item);
                // fsck names only the first lost files.
                if (names(fsck.text(), item)
                        ? !isNamed
                        : isNamed && list.text().lines().count() <= NAMED_BY_FSCK) {
                    return "only one of them names " + item + ": " + fsck.text() + list.text();
                }
                if (isNamed) {
                    lost.add(item);
                } else if (lost.contains(item)
                        && !(administrator.hasAcceptedLoss()
                                && isForgotten(failing.get(item))
                                && isInLostRange(list.text(), item))) {
                    return item + " is not named, but " + failing.get(item) + "; " + fsck.text() + list.text();
                }
            }
            boolean hasLoss = list.text().lines().count() > 1;
            return hasLoss == (fsck.exitCode() == 0) ? "fsck and the list differ: " + fsck + list.text() : "";
        });
        Finding.unlessSoon("status", () -> statusProblem(volume));
        return lost;
    }

    private static boolean isForgotten(String error) {
        return error.matches("(?s).*(Status Code: 404|NotFound|earlier content).*");
    }

    /** Whether a file "lost+found" stands for the item. Its name has a range of percent-coded names, unless any name may be lost. */
    private static boolean isInLostRange(String report, Item item) {
        return report.lines()
                .filter(line -> line.contains("lost+found"))
                .map(RANGE::matcher)
                .anyMatch(range -> !range.find()
                        || ((range.group(1).equals("the first")
                                        || URLDecoder.decode(range.group(1), StandardCharsets.UTF_8)
                                                        .compareTo(item.key())
                                                <= 0)
                                && (range.group(2).equals("the last")
                                        || URLDecoder.decode(range.group(2), StandardCharsets.UTF_8)
                                                        .compareTo(item.key())
                                                >= 0)));
    }

    private static boolean names(String report, Item item) {
        return report.lines()
                .anyMatch(line -> item.state() == State.CURRENT
                        ? line.endsWith(" " + item.key())
                        : line.contains(item.key() + " cannot be read in ")
                                && (item.state() != State.SNAPSHOT || line.contains(item.id())));
    }

    boolean hasLoss(String volume) {
        CheckReport.Unreadable list = site.api().volumes().unreadable(volume, "");
        return !list.items().isEmpty() || !list.kept().isEmpty();
    }

    private String statusProblem(String volume) {
        boolean hasLoss = hasLoss(volume);
        VolumeInfo.Status status = site.api().volumes().get(volume).status();
        return status.phase().equals("Ready") == hasLoss
                ? volume + (hasLoss ? " has lost files" : " is whole") + ", but is " + status
                : "";
    }

    /** Waits until the operator agrees too, which may take one of its routine rounds. */
    void checkResource(String volume) {
        Finding.unlessSoon("status", () -> {
            var ready =
                    site
                            .kubernetes()
                            .resources(Volume.class)
                            .withName(volume)
                            .require()
                            .getStatus()
                            .conditions()
                            .stream()
                            .filter(condition -> condition.getType().equals(Moorage.READY))
                            .findFirst()
                            .orElseThrow();
            return ready.getStatus().equals("True") == hasLoss(volume) ? "Volume " + volume + " has " + ready : "";
        });
    }
}
