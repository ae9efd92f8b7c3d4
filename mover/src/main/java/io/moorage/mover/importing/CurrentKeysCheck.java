package io.moorage.mover.importing;

import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.importing.BucketPass.PassContext;
import io.moorage.mover.importing.SourceListing.ListingPosition;
import io.moorage.mover.importing.SourceListing.SourcePage;
import io.moorage.objectstore.S3Source;
import io.moorage.protocol.EntryEncryption;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Checks that the volume has each object that ListObjectsV2 shows. Applications use that listing, and some stores list versions less
 * reliably. Each step checks one page. Not thread-safe.
 */
@NullMarked
final class CurrentKeysCheck {
    private final SourceListing listing;
    private final VolumeStore store;
    private final Function<String, Optional<String>> targetKeys;
    private final BiConsumer<Object, Boolean> pages = S3Source.pageCounter();
    private ListingPosition position = ListingPosition.START;

    /** @param targetKeys gives the key in the volume; empty if another pass has the key */
    CurrentKeysCheck(SourceListing versions, VolumeStore store, Function<String, Optional<String>> targetKeys) {
        this.listing = new SourceListing(
                versions.bucket().toBuilder().setVersioned(false).build(), versions.prefix(), false);
        this.store = store;
        this.targetKeys = targetKeys;
    }

    /** Returns whether more steps follow. */
    boolean step(S3Source source, PassContext context, ImportThreads threads, PassTally tally)
            throws IOException, InterruptedException {
        SourcePage page = listing.fetch(source, position);
        ImportThreads.awaitAll(page.keys().stream()
                .map(List::getLast)
                .<Future<?>>map(object -> threads.run(() -> check(object, context, tally)))
                .toList());
        page.next().ifPresent(next -> pages.accept(next.landmark(), page.keys().isEmpty()));
        position = page.next().orElse(position);
        return page.next().isPresent();
    }

    private void check(SourceVersion object, PassContext context, PassTally tally) throws IOException {
        Optional<String> key = targetKeys.apply(object.key()).filter(name -> !name.endsWith("/"));
        if (key.isEmpty() || tally.skips(context.idOf("object", object.key()))) {
            return;
        }
        boolean isCopied = store.stat(key.get(), CallOptions.DEFAULT)
                .filter(entry -> EntryEncryption.plainSize(entry) == object.size())
                .isPresent();
        // SeaweedFS also lists an object that a delete marker hides.
        if (!isCopied && context.objects().currentId(object.key()).isPresent()) {
            tally.add(
                    context.idOf(PassTally.UNREADABLE, object.key()),
                    "the source has the object, but its listing of versions lacks it; write it again there");
        }
    }
}
