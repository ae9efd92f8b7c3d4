package io.moorage.cli.terminal;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Standard input, output and error of a command. Results go to standard output; messages and progress to standard
 * error.
 *
 * @param out buffered; flushed when the command ends
 * @param terminal whether standard error is a terminal, on which progress is drawn
 * @param screen present if standard output is a terminal too
 */
public record Console(InputStream in, PrintStream out, PrintStream err, boolean terminal, Optional<Screen> screen) {
    private static final int BUFFER = 64 * 1024;

    /** The size of a terminal in characters, when the command started. */
    public record Screen(int rows, int columns) {
        /** Parses the output of {@code stty size}; empty if it names no size. */
        static Optional<Screen> parse(String text) {
            Matcher size = Pattern.compile("([1-9]\\d{0,4}) ([1-9]\\d{0,4})").matcher(text);
            return size.matches()
                    ? Optional.of(new Screen(Integer.parseInt(size.group(1)), Integer.parseInt(size.group(2))))
                    : Optional.empty();
        }
    }

    /** A console whose standard output is no terminal. */
    public Console(InputStream in, PrintStream out, PrintStream err, boolean terminal) {
        this(in, out, err, terminal, Optional.empty());
    }

    /**
     * The console of this process. The launcher script passes on whether standard error is a terminal, because Java
     * cannot tell.
     */
    public static Console ofProcess() {
        Charset charset = Charset.forName(System.getProperty("stdout.encoding", System.getProperty("native.encoding")));
        PrintStream out = new PrintStream(
                new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER), false, charset);
        return new Console(
                new StandardInput(System.in),
                out,
                System.err,
                Boolean.getBoolean("moorage.terminal"),
                Screen.parse(System.getProperty("moorage.screen", "")));
    }

    /** Standard output for bytes. Unlike a PrintStream it throws when the reader has closed the pipe. */
    public OutputStream bytes() {
        return new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                write(new byte[] {(byte) b}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
                if (out.checkError()) {
                    throw new BrokenPipeException();
                }
            }

            @Override
            public void flush() throws IOException {
                if (out.checkError()) {
                    throw new BrokenPipeException();
                }
            }
        };
    }

    /** The reader of standard output has gone, as in {@code moorage ls | head}. The command ends silently. */
    public static final class BrokenPipeException extends IOException {
        private static final long serialVersionUID = 1L;

        BrokenPipeException() {
            super("standard output is closed");
        }
    }
}
