package io.moorage.api.s3.http;

import org.jspecify.annotations.NullMarked;

/**
 * What the host and the path of a request address. They are parsed once, for routing, the signature, the rights and the audit log.
 *
 * @param mount path below which the request has arrived, such as "/s3"; "" on the port of S3
 * @param path percent-encoded, without the mount
 * @param bucketInHost of a virtual-hosted request; else ""
 */
@NullMarked
public record S3Address(String mount, String path, String bucketInHost, S3Target target) {
    /** Parses an address as {@link S3Target#parse} describes. */
    public static S3Address parse(String rawPath, String mount, String bucketInHost) {
        String path = S3Target.isBelow(rawPath, mount) ? rawPath.substring(mount.length()) : rawPath;
        return new S3Address(mount, path, bucketInHost, S3Target.of(path, bucketInHost));
    }
}
