package io.moorage.cli.files;

import com.google.common.base.Strings;
import com.google.common.base.Suppliers;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.StoreLimits;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.CheckReport;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The files at or below some paths whose bytes the store knows to be lost. The first lookup fetches the list. Thread-safe. */
@NullMarked
public final class LostFiles {
    private static final int MAX_KEYS = 100_000;

    /** Begins the positions in kept versions and snapshots, which the server lists after all current files. */
    private static final String KEPT = "\u0001";

    private final Supplier<Set<String>> keys;

    /** All paths must be in one volume. */
    public LostFiles(MoorageApi api, List<RemotePath> tops, Consumer<String> warn) {
        this(tops, after -> api.volumes().unreadable(tops.get(0).volume(), commonDirectory(tops), after), warn);
    }

    LostFiles(List<RemotePath> tops, Function<String, CheckReport.Unreadable> pageAfter, Consumer<String> warn) {
        this.keys = Suppliers.memoize(() -> list(tops, pageAfter, warn));
    }

    /** Begins to fetch the list in the background. If that fails, the first lookup tries again, and throws. */
    void prefetch() {
        DaemonThreads.named("lost-files").newThread(new FutureTask<>(keys::get)).start();
    }

    boolean contains(String key) {
        return keys.get().contains(key);
    }

    /** A grant for a prefix covers the search in this directory, but not that in the whole volume. */
    private static String commonDirectory(List<RemotePath> tops) {
        String common =
                tops.stream().map(RemotePath::key).reduce(Strings::commonPrefix).orElse("");
        return common.substring(0, common.lastIndexOf('/') + 1);
    }

    /** Returns a position shortly before a key, because a page begins after its position. */
    private static String justBefore(String key) {
        if (key.isEmpty()) {
            return "";
        }
        int last = key.codePointBefore(key.length());
        String stem = key.substring(0, key.length() - Character.charCount(last));
        return last > ' ' && last <= '~' ? stem + (char) (last - 1) + "~" : stem;
    }

    private static Set<String> list(
            List<RemotePath> tops, Function<String, CheckReport.Unreadable> pageAfter, Consumer<String> warn) {
        Comparator<String> order = StoreLimits.KEY_ORDER;
        Set<String> lost = new HashSet<>();
        String after = "";
        try {
            for (RemotePath top : tops.stream()
                    .sorted(Comparator.comparing(RemotePath::key, order))
                    .toList()) {
                String start = justBefore(top.key());
                after = order.compare(after, start) < 0 ? start : after;
                while (order.compare(after, top.key()) < 0 || (top.isDirectory() && after.startsWith(top.key()))) {
                    if (lost.size() >= MAX_KEYS) {
                        warn.accept(top + " has more lost files than one run mends; run the command again");
                        return lost;
                    }
                    CheckReport.Unreadable page = pageAfter.apply(after);
                    page.items().forEach(file -> lost.add(file.key()));
                    after = page.next();
                    if (!page.truncated() || after.startsWith(KEPT)) {
                        return lost;
                    }
                }
            }
        } catch (ApiException e) {
            // A user who may not list the directory would get a warning on every run.
            if (e.status() == 0 || e.status() == 429 || e.status() >= 500) {
                warn.accept("lost files in volume " + tops.get(0).volume()
                        + " are not mended, because they cannot be listed: " + e.getMessage());
            }
        }
        return lost;
    }
}
