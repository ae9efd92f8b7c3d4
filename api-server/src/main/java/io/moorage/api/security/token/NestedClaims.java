package io.moorage.api.security.token;

import com.nimbusds.jwt.JWTClaimsSet;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a claim by a path such as {@code realm_access.roles}. Names may contain dots themselves, as in {@code https://example.org/groups},
 * so at each level the longest name that leads to a value wins.
 */
@NullMarked
final class NestedClaims {
    private NestedClaims() {}

    /** Returns null if there is no such claim. */
    static @Nullable Object find(JWTClaimsSet claims, String path) {
        return find(claims.getClaims(), path);
    }

    private static @Nullable Object find(Map<?, ?> object, String path) {
        Object found = object.get(path);
        for (int dot = path.lastIndexOf('.'); found == null && dot > 0; dot = path.lastIndexOf('.', dot - 1)) {
            if (object.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
                found = find(inner, path.substring(dot + 1));
            }
        }
        return found;
    }
}
