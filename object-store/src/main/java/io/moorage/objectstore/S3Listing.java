package io.moorage.objectstore;

import com.google.common.base.Strings;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListPartsRequest;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.Part;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Lists an S3 store completely, or fails: callers delete or claim what a listing does not show. Pages are fetched on demand.
 *
 * <p>Any page may be empty although more follow, for example while the store skips delete markers. The SDK's paginators know that. But
 * they end silently at a truncated page without a token, which stores without ListObjectsV2 send, and never end if a token repeats.
 */
@NullMarked
public final class S3Listing {
    private S3Listing() {}

    /** @param next the request for the following page; empty if the response has no position */
    private record Page<R, T>(R request, List<T> items, boolean isTruncated, Optional<R> next) {
        Optional<R> following(ListingBudget budget) {
            Optional<R> further = next.filter(other -> !other.equals(request));
            if (isTruncated && further.isEmpty()) {
                throw SdkClientException.create("the store cut a listing short, and did not say where it continues;"
                        + " upgrade it to a version with ListObjectsV2, or check the proxy in front of it");
            }
            further.ifPresent(position -> budget.advance(position, items.isEmpty()));
            return further;
        }
    }

    /** Returns the keys of all objects that a request selects. */
    public static Stream<String> keys(S3Client s3, ListObjectsV2Request first) {
        return objects(s3, first).map(S3Object::key);
    }

    /** Returns all objects that a request selects. */
    public static Stream<S3Object> objects(S3Client s3, ListObjectsV2Request first) {
        return items(first, request -> {
            var page = s3.listObjectsV2(request);
            return new Page<>(
                    request,
                    page.contents(),
                    Objects.equals(page.isTruncated(), true),
                    Optional.ofNullable(Strings.emptyToNull(page.nextContinuationToken()))
                            .map(token -> request.copy(next -> next.continuationToken(token))));
        });
    }

    /** Returns all unfinished uploads that a request selects. */
    public static Stream<MultipartUpload> uploads(S3Client s3, ListMultipartUploadsRequest first) {
        return items(first, request -> {
            var page = s3.listMultipartUploads(request);
            boolean isTruncated = Objects.equals(page.isTruncated(), true);
            return new Page<>(
                    request,
                    page.uploads(),
                    isTruncated,
                    Optional.of(page)
                            .filter(cut -> isTruncated
                                    && !(Strings.isNullOrEmpty(cut.nextKeyMarker())
                                            && Strings.isNullOrEmpty(cut.nextUploadIdMarker())))
                            .map(cut -> request.copy(next ->
                                    next.keyMarker(cut.nextKeyMarker()).uploadIdMarker(cut.nextUploadIdMarker()))));
        });
    }

    /** Returns all parts of an upload. */
    public static Stream<Part> parts(S3Client s3, ListPartsRequest first) {
        ListingBudget tags = new ListingBudget(SdkClientException::create);
        return items(first, request -> {
            var page = s3.listParts(request);
            page.parts().forEach(part -> tags.keep(part.eTag()));
            boolean isTruncated = Objects.equals(page.isTruncated(), true);
            return new Page<>(
                    request,
                    page.parts(),
                    isTruncated,
                    Optional.ofNullable(page.nextPartNumberMarker())
                            .filter(marker -> isTruncated)
                            .map(marker -> request.copy(next -> next.partNumberMarker(marker))));
        });
    }

    private static <R, T> Stream<T> items(R first, Function<R, Page<R, T>> fetch) {
        ListingBudget budget = new ListingBudget(SdkClientException::create);
        return Stream.iterate(
                        Optional.of(fetch.apply(first)),
                        Optional::isPresent,
                        page -> page.flatMap(last -> last.following(budget)).map(fetch))
                .flatMap(page -> page.orElseThrow().items().stream());
    }
}
