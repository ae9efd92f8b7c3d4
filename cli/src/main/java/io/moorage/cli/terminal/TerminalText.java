package io.moorage.cli.terminal;

import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/**
 * Makes text safe to show on a terminal. Keys, values and labels may contain any character, so one user could otherwise forge lines,
 * reorder them, or send escape sequences to the terminal of another.
 *
 * <p>Control characters (C0, DEL, C1), line and paragraph separators, and invisible format characters, among them the bidirectional
 * controls, are written as in a JSON string (RFC 8259 §7). {@link Session} and {@link Table} apply this to all that they print, so
 * commands pass them raw text.
 */
@NullMarked
public final class TerminalText {
    private static final int ZERO_WIDTH_NON_JOINER = 0x200c;
    private static final int ZERO_WIDTH_JOINER = 0x200d;
    private static final int LAST_ASCII = 0x7f;

    private TerminalText() {}

    /** Escapes a text, and doubles its backslashes, so that different texts have different results. */
    public static String escape(String text) {
        return escapeControls(text.replace("\\", "\\\\").replace("\t", "\\t"));
    }

    /** As {@link #escape}, but keeps backslashes and tabs. For log lines and error messages, whose authors have quoted names already. */
    public static String escapeControls(String text) {
        StringBuilder shown = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            if (c == '\n') {
                shown.append("\\n");
            } else if (c == '\r') {
                shown.append("\\r");
            } else if (c == '\t' || isVisible(c) || isJoinerInWord(c, shown)) {
                shown.appendCodePoint(c);
            } else {
                for (char unit : Character.toChars(c)) {
                    shown.append("\\u").append(HexFormat.of().toHexDigits(unit));
                }
            }
            i += Character.charCount(c);
        }
        return shown.toString();
    }

    private static boolean isVisible(int c) {
        return switch (Character.getType(c)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.SURROGATE -> false;
            default -> true;
        };
    }

    /** Persian, Indic scripts and emoji are spelled with joiners. After ASCII, a joiner only makes two names look alike. */
    private static boolean isJoinerInWord(int c, StringBuilder before) {
        return (c == ZERO_WIDTH_JOINER || c == ZERO_WIDTH_NON_JOINER)
                && !before.isEmpty()
                && before.charAt(before.length() - 1) > LAST_ASCII;
    }
}
