package io.moorage.api.s3.http;

import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.protocol.StoreLimits;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Bucket and key that a request addresses.
 *
 * @param bucket empty: the request is about the service (ListBuckets)
 * @param key empty: the request is about the bucket
 */
public record S3Target(String bucket, String key) {
    /** Longest key of a new object, in bytes of UTF-8. Mounts and the key-value API create longer ones. */
    public static final int MAX_KEY_BYTES = 1024;

    /** Follows a key that ends with "/" in the key of the file that holds its content. */
    public static final String CONTENT_OF_DIRECTORY = ObjectRecords.CONTENT_OF_DIRECTORY;

    /** The root of a snapshot, which does not count for the length of a key. */
    private static final Pattern SNAPSHOT_ROOT = Pattern.compile("^\\.snapshot/[^/]{1,512}/");

    /** The three kinds of resource that S3 has operations on. */
    public enum Level {
        SERVICE,
        BUCKET,
        OBJECT
    }

    /**
     * Reads path-style addresses (/bucket/key) and, if the host is a label in front of one of the domains,
     * virtual-host-style ones. Removes exactly one slash before the key; further slashes belong to the key. A plus in a
     * path is a plus.
     *
     * @param rawPath percent-encoded
     * @param mount path below which S3 is served, such as "/s3"; empty: the root
     * @param host the Host header; its port is ignored
     * @param domains domains whose subdomains are buckets, without a leading dot
     * @throws S3Exception InvalidURI, KeyTooLongError
     */
    public static S3Target parse(String rawPath, String mount, String host, List<String> domains) {
        return S3Address.parse(rawPath, mount, bucketInHost(host, domains)).target();
    }

    static S3Target of(String path, String virtualHost) {
        String rest = path.startsWith("/") ? path.substring(1) : path;
        if (!virtualHost.isEmpty()) {
            return new S3Target(virtualHost, key(rest));
        }
        int slash = rest.indexOf('/');
        if (slash == 0) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_URI, "Couldn't parse the specified URI: the path has a key but no bucket.");
        }
        return slash < 0
                ? new S3Target(Query.decode(rest, false), "")
                : new S3Target(Query.decode(rest.substring(0, slash), false), key(rest.substring(slash + 1)));
    }

    /** Whether a path is the mount path itself or below it. */
    public static boolean isBelow(String rawPath, String mount) {
        return rawPath.startsWith(mount)
                && (rawPath.length() == mount.length() || rawPath.charAt(mount.length()) == '/');
    }

    private static String key(String raw) {
        String key = Query.decode(raw, false);
        checkKeyLength(key);
        return key;
    }

    /**
     * Checks a key that an entry may have, whichever API created it.
     *
     * @throws S3Exception KeyTooLongError; InvalidArgument for the end that {@link #CONTENT_OF_DIRECTORY} reserves
     */
    public static void checkKeyLength(String key) {
        if (key.endsWith("/" + CONTENT_OF_DIRECTORY)) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_ARGUMENT,
                    "A key cannot end with '/' and U+0001; leave out the last character.");
        }
        checkLength(SNAPSHOT_ROOT.matcher(key).replaceFirst(""), StoreLimits.MAX_KEY_BYTES);
    }

    /** Checks the key of an object that S3 is to create. @throws S3Exception KeyTooLongError */
    public static void checkNewKey(String key) {
        checkLength(key, MAX_KEY_BYTES);
    }

    private static void checkLength(String key, int maxBytes) {
        int bytes = key.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > maxBytes) {
            throw new S3Exception(S3ErrorCode.KEY_TOO_LONG)
                    .with("Size", Integer.toString(bytes))
                    .with("MaxSizeAllowed", Integer.toString(maxBytes));
        }
    }

    /** Returns the bucket of a virtual-host-style address; else "". Of nested domains the longest counts, and a domain is no bucket. */
    public static String bucketInHost(String host, List<String> domains) {
        String name = hostName(host);
        return domainOf(name, domains)
                .filter(domain -> name.length() > domain.length())
                .map(domain -> name.substring(0, name.length() - domain.length() - 1))
                .orElse("");
    }

    /** Returns the longest of the domains that a host name is, or is below. */
    public static Optional<String> domainOf(String name, List<String> domains) {
        return domains.stream()
                .filter(domain -> ("." + name).endsWith("." + domain.toLowerCase(Locale.ROOT)))
                .max(Comparator.comparingInt(String::length));
    }

    /** Returns a Host header in lower case, without its port and final dot. */
    public static String hostName(String host) {
        String name = host.toLowerCase(Locale.ROOT);
        int port = name.startsWith("[") ? name.indexOf("]:") + 1 : name.lastIndexOf(':');
        if (port > 0) {
            name = name.substring(0, port);
        }
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    public Level level() {
        return bucket.isEmpty() ? Level.SERVICE : key.isEmpty() ? Level.BUCKET : Level.OBJECT;
    }
}
