package io.moorage.console.web;

import io.moorage.protocol.PercentCoding;
import org.jspecify.annotations.NullMarked;

/** Builds URLs. Keys are always in the query, where neither browsers nor proxies normalise "//" and "..", and which no log has. */
@NullMarked
public final class Href {
    private Href() {}

    /** Returns a path with a query. Parameters are pairs of name and value; those with an empty value are left out. */
    public static String to(String path, String... parameters) {
        StringBuilder url = new StringBuilder(path);
        for (int i = 0; i < parameters.length; i += 2) {
            if (!parameters[i + 1].isEmpty()) {
                url.append(url.indexOf("?") < 0 ? '?' : '&')
                        .append(parameters[i])
                        .append('=')
                        .append(PercentCoding.encode(parameters[i + 1], "/:"));
            }
        }
        return url.toString();
    }

    /** Returns the path of a volume in the REST API. */
    public static String volume(String name) {
        return "/storage/volumes/" + PercentCoding.encode(name);
    }

    /** Returns the path of a volume in the S3 API. */
    public static String bucket(String name) {
        return "/s3/" + PercentCoding.encode(name);
    }
}
