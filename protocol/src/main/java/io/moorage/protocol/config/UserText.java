package io.moorage.protocol.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Reads text as editors and shells save it: in UTF-8, or in UTF-16 with a byte order mark, with the line ends of any system. All files and
 * Secret values that users write are read here.
 */
@NullMarked
public final class UserText {
    private static final int MAX_FILE_BYTES = 16 << 20;

    /** Also after a line end, where concatenating files leaves one. */
    private static final Pattern BYTE_ORDER_MARKS = Pattern.compile("(?m)^\\uFEFF+");

    private static final Pattern LINE_END = Pattern.compile("\\r+\\n|\\r");
    private static final Pattern OUTER_BLANKS = Pattern.compile("^[\\h\\s]+|(?<![\\h\\s])[\\h\\s]+$");

    private UserText() {}

    /** A file that is not text. The message names it, the cause and the remedy, and never its content. */
    public static final class NotTextException extends IOException {
        private static final long serialVersionUID = 1L;

        NotTextException(String message) {
            super(message);
        }
    }

    /** Returns the text of a file, with \n as line end. */
    public static String read(Path file) throws IOException {
        return decode(readBytes(file), file.toString());
    }

    /** As {@link #read}, but decodes as {@link #decodeLeniently} does. */
    public static String readLeniently(Path file) throws IOException {
        return refuseZeros(decodeLeniently(readBytes(file)), file.toString());
    }

    /** Returns the bytes of a file or pipe of at most 16 MiB. */
    public static byte[] readBytes(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new NotTextException(file + " is a directory; name a file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new NotTextException(file + " is longer than 16 MiB; check that it is the right file");
            }
            return bytes;
        }
    }

    /**
     * Returns the text of some bytes, with \n as line end.
     *
     * @param source names them in the message
     */
    public static String decode(byte[] bytes, String source) throws NotTextException {
        Charset charset = charsetOf(bytes);
        CharBuffer text = CharBuffer.allocate(bytes.length);
        boolean isMalformed =
                charset.newDecoder().decode(ByteBuffer.wrap(bytes), text, true).isError();
        String decoded = normalize(text.flip().toString());
        if (isMalformed) {
            long line = 1 + decoded.chars().filter(c -> c == '\n').count();
            throw new NotTextException(source + ", line " + line + ", is not " + charset + " text; save it as UTF-8");
        }
        return refuseZeros(decoded, source);
    }

    /** Whether {@link #decode} accepts the bytes. */
    public static boolean isText(byte[] bytes) {
        return !charsetOf(bytes)
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes), CharBuffer.allocate(bytes.length), true)
                .isError();
    }

    /** Returns a PEM text as parsers expect it: in UTF-8, without blanks around its lines. */
    public static byte[] pem(byte[] bytes) {
        return decodeLeniently(bytes)
                .lines()
                .map(line -> line.strip() + "\n")
                .collect(Collectors.joining())
                .getBytes(StandardCharsets.UTF_8);
    }

    /** As {@link #decode}, but malformed bytes become U+FFFD. For formats whose data is ASCII, and whose comments may be anything. */
    public static String decodeLeniently(byte[] bytes) {
        return normalize(new String(bytes, charsetOf(bytes)));
    }

    /** Returns a token, an access key or a PEM text without the blanks and line ends around it. */
    public static String value(byte[] bytes) {
        return value(decodeLeniently(bytes));
    }

    /** As {@link #value(byte[])}, for a text that is decoded already. */
    public static String value(String text) {
        return OUTER_BLANKS.matcher(normalize(text)).replaceAll("").strip();
    }

    /** Returns the path that a user wrote where no shell expands it: ~ at its start is the home directory. */
    public static Path path(String text) {
        if (!text.equals("~") && !text.startsWith("~/")) {
            return Path.of(text);
        }
        // As in a shell, HOME wins over the account's directory.
        String home = System.getenv().getOrDefault("HOME", "");
        return Path.of(home.isEmpty() ? System.getProperty("user.home") : home, text.substring(1));
    }

    private static String normalize(String text) {
        return BYTE_ORDER_MARKS.matcher(LINE_END.matcher(text).replaceAll("\n")).replaceAll("");
    }

    private static String refuseZeros(String text, String source) throws NotTextException {
        if (text.contains("\0")) {
            throw new NotTextException(
                    source + " has zero bytes, as UTF-16 without a byte order mark has; save it as UTF-8");
        }
        return text;
    }

    /** The decoder of UTF-16 takes the byte order from the mark. */
    private static Charset charsetOf(byte[] bytes) {
        int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
        return mark == 0xfeff || mark == 0xfffe ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    }
}
