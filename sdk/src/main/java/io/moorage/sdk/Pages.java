package io.moorage.sdk;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns a paged list into a stream that fetches each page when its first item is needed. */
@NullMarked
final class Pages {
    /** The next position is empty after the last page. */
    record Page<T>(List<T> items, String next) {}

    private Pages() {}

    /** The function gets "" for the first page. */
    static <T> Stream<T> stream(Function<String, Page<T>> after) {
        return StreamSupport.stream(
                new Spliterators.AbstractSpliterator<>(Long.MAX_VALUE, Spliterator.ORDERED) {
                    private Iterator<T> items = Collections.emptyIterator();
                    private @Nullable String next = "";

                    @Override
                    public boolean tryAdvance(Consumer<? super T> action) {
                        while (!items.hasNext()) {
                            if (next == null) {
                                return false;
                            }
                            Page<T> page = after.apply(next);
                            items = page.items().iterator();
                            next = page.next().isEmpty() ? null : page.next();
                        }
                        action.accept(items.next());
                        return true;
                    }
                },
                false);
    }
}
