package io.moorage.protocol;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Generates access keys, of the lengths that S3 clients expect, and recognizes them by their form. The form needs no stored mark, so it also
 * holds for the keys of earlier releases, after a restore, and for a key that was imported from another cluster.
 */
@NullMarked
public final class GeneratedKeys {
    private static final String BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    private static final String PREFIX = "MOOR";
    private static final int ID_LENGTH = 20;
    private static final int SECRET_BYTES = 30;
    private static final Pattern ID = Pattern.compile(PREFIX + "[A-Z2-7]{16}");
    private static final Pattern SECRET = Pattern.compile("[A-Za-z0-9+/]{40}");

    /** A random secret has 30 on average, and fewer than this about once in a million. A padded or repeated word has fewer. */
    private static final int MIN_DISTINCT_CHARACTERS = 20;

    private static final SecureRandom RANDOM = new SecureRandom();

    private GeneratedKeys() {}

    /** Returns 20 characters with 80 random bits. */
    public static String newId() {
        StringBuilder id = new StringBuilder(PREFIX);
        while (id.length() < ID_LENGTH) {
            id.append(BASE32.charAt(RANDOM.nextInt(BASE32.length())));
        }
        return id.toString();
    }

    /** Returns 40 characters with 240 random bits. */
    public static String newSecret() {
        byte[] bytes = new byte[SECRET_BYTES];
        String secret;
        do {
            RANDOM.nextBytes(bytes);
            secret = Base64.getEncoder().encodeToString(bytes);
        } while (!looksRandom(secret));
        return secret;
    }

    /** Whether both parts of a key have the form that this class generates. */
    public static boolean isGenerated(String id, String secret) {
        return ID.matcher(id).matches() && looksRandom(secret);
    }

    private static boolean looksRandom(String secret) {
        return SECRET.matcher(secret).matches() && secret.chars().distinct().count() >= MIN_DISTINCT_CHARACTERS;
    }
}
