package io.moorage.api.s3.http;

import io.moorage.api.security.ConditionKeys;
import io.moorage.protocol.Hashes;
import java.util.HexFormat;

/**
 * The owner of a bucket or an object, as responses name it.
 *
 * @param id canonical user id: SHA-256 of the user's name, 64 hex digits
 * @param displayName the user's name
 */
public record Owner(String id, String displayName) {

    /** The one account of a cluster, in ARNs and as the expected owner of every bucket. */
    public static final String ACCOUNT = ConditionKeys.ACCOUNT;

    public static Owner of(String user) {
        return new Owner(idOf(user), user);
    }

    public static String idOf(String user) {
        return HexFormat.of().formatHex(Hashes.sha256(user));
    }

    /** Writes ID and DisplayName into an element of the given name. */
    public void write(XmlWriter xml, String element) {
        xml.element(element, () -> {
            xml.text("ID", id);
            xml.text("DisplayName", displayName);
        });
    }
}
