package io.moorage.node.store;

import com.google.protobuf.ByteString;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.state.EntryCursor.EntryPage;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.ListResponse;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Adds the values to a page of keys. The result equals that of a range in a transaction, but needs no log entry. */
@NullMarked
public final class ValuePages {
    private ValuePages() {}

    /**
     * Returns the keys of a page with their values, until they have 1 MiB.
     *
     * @param page was listed from the same view, with the same {@code asOf} and {@code hidden}, and without a delimiter
     */
    public static ListResponse.Builder of(StoreView view, long volume, EntryPage page, long asOf, boolean hidden) {
        ListResponse.Builder response = ListResponse.newBuilder();
        long bytes = 0;
        String last = "";
        for (Entry listed : page.entries()) {
            if (bytes > EntryCursor.MAX_PAGE_BYTES) {
                return response.setTruncated(true).setNextStartAfter(last);
            }
            KeyValue.Builder item = KeyValue.newBuilder().setEntry(listed);
            view.stat(volume, listed.getKey(), asOf, hidden)
                    .filter(entry -> entry.getSize() <= StoreLimits.MAX_VALUE_BYTES)
                    .flatMap(entry -> value(view, volume, entry))
                    .ifPresentOrElse(item::setValue, () -> item.setValueOmitted(true));
            KeyValue complete = item.build();
            response.addKeyValues(complete);
            bytes += complete.getSerializedSize();
            last = listed.getKey();
        }
        return response.setTruncated(page.truncated()).setNextStartAfter(page.next());
    }

    /** Empty if a part of the value is in extent files. */
    private static Optional<ByteString> value(StoreView view, long volume, Entry entry) {
        ByteString value = ByteString.EMPTY;
        for (Extent extent : view.locate(volume, entry).getExtentsList()) {
            Optional<ByteString> part = extent.getHole()
                    ? Optional.of(ByteString.copyFrom(new byte[extent.getLength()]))
                    : extent.getInline() ? view.inlineIfReadable(volume, extent) : Optional.empty();
            if (part.isEmpty()) {
                return part;
            }
            value = value.concat(part.get());
        }
        return Optional.of(value);
    }
}
