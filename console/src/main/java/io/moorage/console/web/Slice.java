package io.moorage.console.web;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * A page of a list that is sorted by name.
 *
 * @param next name after which the next page begins; "" if this is the last one
 */
@NullMarked
public record Slice<T>(List<T> items, int total, String filter, boolean isFirst, String next) {
    /** The rows of a page. */
    public static final int SIZE = 100;

    /** Returns where the next page begins if it shows this list and another one. It skips no name of either. */
    public String nextBeside(Slice<?> other) {
        return next.isEmpty() || (!other.next.isEmpty() && other.next.compareTo(next) < 0) ? other.next : next;
    }

    /** Selects by the parameters {@code filter}, a part of the name, and {@code after}. */
    public static <T> Slice<T> of(Visit visit, List<T> all, Function<T, String> name) {
        String filter = visit.param("filter").strip();
        String after = visit.param("after");
        List<T> rest = all.stream()
                .filter(item ->
                        name.apply(item).contains(filter) && name.apply(item).compareTo(after) > 0)
                .limit(SIZE + 1)
                .toList();
        return rest.size() > SIZE
                ? new Slice<>(
                        rest.subList(0, SIZE), all.size(), filter, after.isEmpty(), name.apply(rest.get(SIZE - 1)))
                : new Slice<>(rest, all.size(), filter, after.isEmpty(), "");
    }
}
