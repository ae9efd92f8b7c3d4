package io.moorage.api.s3.auth;

import com.google.common.collect.FluentIterable;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Address;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.protocol.PercentCoding;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The paths that a client may have signed for the bucket and key that a request addresses.
 *
 * <p>The REST port serves S3 below mount paths such as /s3, which a proxy may add or strip after the client has signed. But /s3/x can
 * also mean the key s3/x of a bucket in the host name, or the key x of a bucket named s3. Where a path has that second meaning, a
 * signature fits only the path as it arrived, and only on the port that the signed Host names. Thread-safe.
 *
 * @param isBucket may ask Kubernetes, so it is called only if the path as it arrived does not settle the matter
 */
@NullMarked
public record SignedPaths(List<String> mounts, int restPort, int s3Port, Predicate<String> isBucket) {
    /**
     * Returns the paths lazily, beginning with the one that arrived.
     *
     * @throws S3Exception AccessDenied if the request was signed for the other port, where its path means another object
     */
    Iterable<String> of(RequestHead head, S3Address address) {
        String arrived = head.rawPath();
        if (!address.mount().isEmpty()
                && !address.bucketInHost().isEmpty()
                && !head.host().endsWith(":" + restPort)) {
            // With this Host, the signer may have meant the port of S3, where the whole path is the key.
            return spellings(address.path().isEmpty() ? "/" : address.path());
        }
        if (head.host().endsWith(":" + (address.mount().isEmpty() ? restPort : s3Port))
                && hasTwoMeanings(arrived, address)) {
            throw new S3Exception(
                    S3ErrorCode.ACCESS_DENIED,
                    "The Host " + head.host()
                            + " names another port of this server; send the request to the port that it was signed for.");
        }
        String own = address.path();
        return FluentIterable.of(arrived)
                .append(FluentIterable.of("")
                        .append(mounts)
                        .filter(mount -> !mount.equals(address.mount()))
                        .filter(mount ->
                                mount.isEmpty() ? mountOf(own).isEmpty() : !hasTwoMeanings(mount + own, address))
                        .transform(mount -> mount.isEmpty() && own.isEmpty() ? "/" : mount + own))
                .transformAndConcat(SignedPaths::spellings);
    }

    private boolean hasTwoMeanings(String path, S3Address address) {
        return mountOf(path)
                .filter(mount -> !address.bucketInHost().isEmpty() || isBucket.test(mount.substring(1)))
                .isPresent();
    }

    private Optional<String> mountOf(String path) {
        String decoded = Query.decode(path, false);
        return mounts.stream().filter(mount -> S3Target.isBelow(decoded, mount)).findFirst();
    }

    /** Returns a path encoded as S3 specifies, and as it was sent. */
    static List<String> spellings(String path) {
        String canonical = PercentCoding.encodePath(Query.decode(path, false));
        return canonical.equals(path) ? List.of(path) : List.of(canonical, path);
    }
}
