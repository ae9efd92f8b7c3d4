package io.moorage.api.s3;

import com.google.common.net.InetAddresses;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses virtual-host-style requests below a domain that is not configured. Read as path style, an upload would create a bucket, and a
 * listing would be empty.
 *
 * <p>A host such as files.example.org may also be the server's own name, and "files" a bucket by chance. Requests whose path begins with
 * an existing bucket are therefore served, so that creating a bucket cannot stop the reads and writes of others.
 */
@NullMarked
final class UnknownDomains {

    private UnknownDomains() {}

    /**
     * @param target the request, read as path style
     * @param isBucket whether a bucket exists that the sender may know of
     * @throws S3Exception InvalidRequest
     */
    static void check(RequestHead head, S3Target target, List<String> domains, Predicate<String> isBucket) {
        String host = S3Target.hostName(head.host());
        if (host.indexOf('.') < 0
                || S3Target.domainOf(host, domains).isPresent()
                || InetAddresses.isUriInetAddress(host)) {
            return;
        }
        Optional<String> bucket = Optional.empty();
        for (int dot = host.indexOf('.'); dot > 0 && bucket.isEmpty(); dot = host.indexOf('.', dot + 1)) {
            bucket = Optional.of(host.substring(0, dot)).filter(isBucket);
        }
        boolean listsObjects =
                target.level() == S3Target.Level.SERVICE && head.query().has("list-type");
        if (listsObjects || (bucket.isPresent() && !isBucket.test(target.bucket()))) {
            String name = bucket.orElse(host.substring(0, host.indexOf('.')));
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The host '" + host + "' seems to name the bucket '" + name
                            + "', but virtual-host addressing is off for '" + host.substring(name.length() + 1)
                            + "'. Use path style, or add that domain to spec.api.s3.domains (moorage up --s3-domain)."
                            + " If the host is the server's own name, add '" + host + "' instead.");
        }
    }
}
