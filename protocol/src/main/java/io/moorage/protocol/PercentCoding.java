package io.moorage.protocol;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Percent-encoding of UTF-8 text in URLs (RFC 3986 §2.1), strict in both directions. Java's URLEncoder and URLDecoder
 * do HTML forms instead: they turn spaces into '+' and let malformed UTF-8 pass.
 */
public final class PercentCoding {
    private static final byte[] HEX = "0123456789ABCDEF".getBytes(StandardCharsets.US_ASCII);

    private PercentCoding() {}

    /** Encodes every octet but letters, digits and "-._~" as %XX (as "UriEncode" of AWS Signature Version 4). */
    public static String encode(String text) {
        return encode(text, "");
    }

    /** Encodes like {@link #encode(String)} but leaves slashes, which separate the segments of a path. */
    public static String encodePath(String path) {
        return encode(path, "/");
    }

    /** @param kept ASCII characters that stay as they are in addition to letters, digits and "-._~" */
    public static String encode(String text, String kept) {
        byte[] octets = text.getBytes(StandardCharsets.UTF_8);
        byte[] out = new byte[octets.length * 3];
        int length = 0;
        for (byte octet : octets) {
            if (isUnreserved(octet) || kept.indexOf(octet) >= 0) {
                out[length++] = octet;
            } else {
                out[length++] = '%';
                out[length++] = HEX[(octet >> 4) & 15];
                out[length++] = HEX[octet & 15];
            }
        }
        return new String(out, 0, length, StandardCharsets.US_ASCII);
    }

    /**
     * Decodes a path or a part of it; '+' stays '+'.
     *
     * @throws IllegalArgumentException if a '%' is not followed by two hex digits, or the decoded octets are not UTF-8
     */
    public static String decode(String raw) {
        return decode(raw, false);
    }

    /** Decodes a name or a value of a query or a form like {@link #decode(String)}; '+' stands for a space. */
    public static String decodeQuery(String raw) {
        return decode(raw, true);
    }

    private static String decode(String raw, boolean plusIsSpace) {
        byte[] in = raw.getBytes(StandardCharsets.UTF_8);
        if (in.length == raw.length() && raw.indexOf('%') < 0 && raw.indexOf('+') < 0) {
            return new String(in, StandardCharsets.US_ASCII);
        }
        byte[] out = new byte[in.length];
        int length = 0;
        for (int i = 0; i < in.length; i++) {
            byte octet = in[i];
            if (octet == '%') {
                int high = i + 2 < in.length ? digit(in[i + 1]) : -1;
                int low = i + 2 < in.length ? digit(in[i + 2]) : -1;
                if (high < 0 || low < 0) {
                    throw new IllegalArgumentException("'%' at octet " + i + " is not followed by two hex digits");
                }
                out[length++] = (byte) (high << 4 | low);
                i += 2;
            } else {
                out[length++] = octet == '+' && plusIsSpace ? (byte) ' ' : octet;
            }
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(Arrays.copyOf(out, length)))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("it is not valid UTF-8 once its %XX are decoded", e);
        }
    }

    private static int digit(byte octet) {
        // Character.digit would also take digits of other scripts.
        return octet < 0 ? -1 : Character.digit((char) octet, 16);
    }

    private static boolean isUnreserved(byte octet) {
        return octet >= 'A' && octet <= 'Z'
                || octet >= 'a' && octet <= 'z'
                || octet >= '0' && octet <= '9'
                || octet == '-'
                || octet == '.'
                || octet == '_'
                || octet == '~';
    }
}
