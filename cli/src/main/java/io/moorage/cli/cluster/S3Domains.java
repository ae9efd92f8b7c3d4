package io.moorage.cli.cluster;

import com.google.common.net.InternetDomainName;
import io.moorage.cli.terminal.Failure;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The host names of a local cluster whose subdomains are buckets. */
@NullMarked
public final class S3Domains {

    /** OpenSSL accepts no wildcard directly below a top-level domain, so HTTPS needs the second one. */
    public static final List<String> LOCAL = List.of("localhost", "s3.localhost");

    private S3Domains() {}

    /** Returns the domains of this machine, followed by those of --s3-domain. @throws Failure if one is no host name */
    public static List<String> of(List<String> given) {
        return of("--s3-domain", given);
    }

    /** Like {@link #of(List)}, with messages that name another option or variable. */
    public static List<String> of(String setting, List<String> given) {
        return Stream.concat(LOCAL.stream(), given.stream().map(text -> parse(setting, text)))
                .distinct()
                .toList();
    }

    private static String parse(String setting, String text) {
        String name = text.strip().replaceFirst("^\\*?\\.", "");
        if (!name.matches("[-.A-Za-z0-9]+") || !InternetDomainName.isValid(name)) {
            throw Failure.usage(setting + " is '" + text
                    + "'; it must be a host name without scheme and port, such as s3.example.org");
        }
        return InternetDomainName.from(name).toString();
    }
}
