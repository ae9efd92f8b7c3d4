package io.moorage.api.kv;

import com.google.common.base.Strings;
import io.moorage.api.errors.Problem;
import io.moorage.client.CallOptions;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.ChangeSet;
import io.moorage.client.kv.Position;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.sdk.model.ChangeEvent;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/** Changes of a volume, and positions among them, as JSON. */
public final class ChangeJson {
    private ChangeJson() {}

    public static ChangeEvent.Page page(ChangeSet set) {
        return page(set, null);
    }

    static ChangeEvent.Page page(ChangeSet set, Long epoch) {
        return new ChangeEvent.Page(
                set.changes().stream().map(ChangeJson::of).toList(),
                set.next().toString(),
                set.more(),
                set.feed().getHorizon(),
                epoch);
    }

    public static ChangeEvent of(Change change) {
        KvJson.Value value = change.getHasValue() ? KvJson.Value.of(change.getValue()) : KvJson.Value.NONE;
        return new ChangeEvent(
                change.getVersion() + "-" + Integer.toUnsignedString(change.getOrdinal()),
                change.getVersion(),
                kind(change.getKind()),
                change.getKey(),
                Strings.emptyToNull(change.getOtherKey()),
                change.getEntryKind() == EntryKind.ENTRY_KIND_DIRECTORY ? "directory" : "file",
                change.getSize(),
                KvJson.ifTrue(change.getDeleteMarker()),
                KvJson.unlessZero(change.getPreviousVersion()),
                KvJson.unlessZero(change.getLeaseId()),
                Instant.ofEpochMilli(change.getTimeMs()),
                value.text(),
                value.base64());
    }

    static String kind(ChangeKind kind) {
        String[] words = kind.name().substring("CHANGE_KIND_".length()).split("_");
        StringBuilder name = new StringBuilder(words[0].toLowerCase(Locale.ROOT));
        for (int i = 1; i < words.length; i++) {
            name.append(words[i].charAt(0)).append(words[i].substring(1).toLowerCase(Locale.ROOT));
        }
        return name.toString();
    }

    /** Parses "oldest" (empty), "now", or a position. */
    public static Optional<Position> since(String since, Kv kv) {
        switch (since) {
            case "oldest":
                return Optional.empty();
            case "now":
                return Optional.of(
                        Position.after(kv.await(0, CallOptions.DEFAULT).getAppliedVersion()));
            default:
                return Optional.of(position(since));
        }
    }

    /** @throws Problem 400 if the text is not a position */
    public static Position position(String text) {
        try {
            return Position.parse(text);
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(
                    "position '" + text + "' must be oldest, now, a version, or the id of a change (such as 8192-0)");
        }
    }
}
