package io.moorage.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A whole request or answer of HTTP/1.1, as a {@link FaultProxy} holds it.
 *
 * @param lines the first line and the headers
 */
@NullMarked
record HttpMessage(List<String> lines, ByteString body) {
    static HttpMessage readHead(InputStream in) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String line = readLine(in); !line.isEmpty(); line = readLine(in)) {
            lines.add(line);
        }
        return new HttpMessage(lines, ByteString.EMPTY);
    }

    private static String readLine(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    /** Returns this head with its body, framed by a length. Without framing, an answer lasts to the end of the stream. */
    HttpMessage readBody(InputStream in, boolean isAnswer) throws IOException {
        ByteString.Output content = ByteString.newOutput();
        if (header("Transfer-Encoding").isPresent()) {
            for (int size = Integer.parseInt(readLine(in), 16); size > 0; size = Integer.parseInt(readLine(in), 16)) {
                content.write(in.readNBytes(size));
                readLine(in);
            }
            readLine(in);
        } else if (isAnswer) {
            return new HttpMessage(lines, ByteString.readFrom(in));
        } else {
            int length = header("Content-Length").map(Integer::parseInt).orElse(0);
            content.write(in.readNBytes(length));
            if (content.size() < length) {
                throw new EOFException();
            }
        }
        return without("Transfer-Encoding").withBody(content.toByteString());
    }

    Optional<String> header(String name) {
        return lines.stream()
                .filter(line -> isHeader(line, name))
                .map(line -> line.substring(name.length() + 1).strip())
                .findFirst();
    }

    private static boolean isHeader(String line, String name) {
        return line.regionMatches(true, 0, name + ":", 0, name.length() + 1);
    }

    HttpMessage without(String name) {
        return new HttpMessage(
                lines.stream().filter(line -> !isHeader(line, name)).toList(), body);
    }

    HttpMessage with(String name, String value) {
        return new HttpMessage(
                Stream.concat(without(name).lines.stream(), Stream.of(name + ": " + value))
                        .toList(),
                body);
    }

    HttpMessage withBody(ByteString content) {
        return new HttpMessage(lines, content).with("Content-Length", Integer.toString(content.size()));
    }

    /** Drops the end of the body, and keeps the headers. */
    HttpMessage cut(int keptBytes) {
        return new HttpMessage(lines, body.substring(0, keptBytes));
    }

    void writeTo(OutputStream out) throws IOException {
        OutputStream buffered = new BufferedOutputStream(out);
        buffered.write((String.join("\r\n", lines) + "\r\n\r\n").getBytes(ISO_8859_1));
        body.writeTo(buffered);
        buffered.flush();
    }
}
