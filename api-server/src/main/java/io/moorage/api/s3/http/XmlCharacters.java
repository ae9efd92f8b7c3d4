package io.moorage.api.s3.http;

import java.util.HexFormat;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The characters that keys may have and XML 1.0 (§2.2) forbids: most control characters, U+FFFE and U+FFFF. Clients send them as they are, or
 * as character references, and a conforming parser refuses both. So they pass the parser masked, as U+FDD0 and four hex digits.
 */
@NullMarked
public final class XmlCharacters {

    private static final char MASK = 0xFDD0;
    private static final String FORBIDDEN = "\\x00-\\x08\\x0B\\x0C\\x0E-\\x1F\\uFFFE\\uFFFF";
    private static final Pattern ONE_FORBIDDEN = Pattern.compile("[" + FORBIDDEN + "]");
    private static final Pattern TO_MASK = Pattern.compile("[" + FORBIDDEN + MASK + "]");
    private static final Pattern MASKED = Pattern.compile(MASK + "(\\p{XDigit}{4})");

    /** Matches comments and CDATA sections as a whole, because they have no references. */
    private static final Pattern REFERENCE = Pattern.compile(
            "<!--.*?(?:-->|\\z)|<!\\[CDATA\\[.*?(?:]]>|\\z)|&#x0*+(\\p{XDigit}{1,4});|&#0*+(\\d{1,5});",
            Pattern.DOTALL);

    private XmlCharacters() {}

    static boolean isForbidden(char c) {
        return (c < ' ' && c != '\t' && c != '\n' && c != '\r') || c >= 0xFFFE;
    }

    /** Replaces forbidden characters by U+FFFD. */
    static String replaceForbidden(String text) {
        return ONE_FORBIDDEN.matcher(text).replaceAll(Character.toString(0xFFFD));
    }

    /** Masks the forbidden characters of a document, and the references to them. */
    static String mask(String document) {
        return REFERENCE
                .matcher(maskText(document))
                .replaceAll(found -> Matcher.quoteReplacement(maskReference(found)));
    }

    private static String maskText(String text) {
        return TO_MASK.matcher(text)
                .replaceAll(
                        found -> MASK + HexFormat.of().toHexDigits(found.group().charAt(0)));
    }

    private static String maskReference(MatchResult found) {
        if (found.group(1) == null && found.group(2) == null) {
            return found.group();
        }
        String character = Character.toString(
                found.group(1) == null ? Integer.parseInt(found.group(2)) : Integer.parseInt(found.group(1), 16));
        return TO_MASK.matcher(character).matches() ? maskText(character) : found.group();
    }

    /** Restores a text of a document that {@link XmlReader#readMasked} reads. */
    public static String unmask(String text) {
        return MASKED.matcher(text)
                .replaceAll(
                        found -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(found.group(1), 16))));
    }
}
