package io.moorage.api.s3.lifecycle;

import io.moorage.api.http.InternalRequest;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.protocol.PercentCoding;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Lets the console add or remove a lifecycle rule. S3 can only replace all rules, which would lose a rule that another client sets between
 * the console's read and its write. A request that is marked by {@link InternalRequest#asEdit} changes the stored rules instead, within the
 * compare-and-set of the spec. It needs the same permission as the plain request.
 */
@NullMarked
public final class LifecycleEdits {
    /** Header with the percent-encoded id of the rule that an edit removes. */
    public static final String RULE = "x-moorage-rule";

    private LifecycleEdits() {}

    /** Returns the rules after PutBucketLifecycle. */
    public static List<LifecycleRule> afterPut(
            S3Exchange exchange, List<LifecycleRule> stored, List<LifecycleRule> sent) {
        if (!InternalRequest.isEdit(exchange.http())) {
            return sent;
        }
        for (LifecycleRule rule : sent) {
            if (stored.stream().anyMatch(other -> other.id().equals(rule.id()))) {
                throw S3Exception.invalidArgument(
                        "There is a rule '" + rule.id() + "' already; choose another name, or remove that rule first.",
                        "ID",
                        rule.id());
            }
        }
        return Stream.concat(stored.stream(), sent.stream()).toList();
    }

    /** Returns the rules after a DeleteBucketLifecycle that is marked as an edit. */
    public static List<LifecycleRule> withoutNamedRule(S3Exchange exchange, List<LifecycleRule> stored) {
        String id = PercentCoding.decode(exchange.header(RULE).orElse(""));
        List<LifecycleRule> kept =
                stored.stream().filter(rule -> !rule.id().equals(id)).toList();
        if (kept.size() == stored.size()) {
            throw new S3Exception(
                    S3ErrorCode.NO_SUCH_LIFECYCLE_CONFIGURATION, "There is no rule '" + id + "'; reload the page.");
        }
        return kept;
    }
}
