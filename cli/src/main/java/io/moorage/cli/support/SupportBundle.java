package io.moorage.cli.support;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.protocol.errors.Reasons;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A ZIP archive for a bug report. All content passes {@link Redaction}, and missing.txt lists what could not be collected. Not thread-safe. */
@NullMarked
public final class SupportBundle implements Closeable {
    /** How much of the end of each log is collected. */
    static final int LOG_LINES = 5000;

    /** Collects one part. */
    public interface Collector {
        void collect() throws IOException;
    }

    private final ZipOutputStream zip;
    private final Redaction redaction = new Redaction();
    private final List<String> missing = new ArrayList<>();

    /** Unlike the failure of a source, this one spoils the archive. */
    private @Nullable IOException writeFailure;

    public SupportBundle(OutputStream out) {
        zip = new ZipOutputStream(out);
    }

    /** Returns whether the part was collected. A failure is noted, because a bundle matters most when things are broken. */
    public boolean attempt(String part, Collector collector) {
        try {
            collector.collect();
            return true;
        } catch (IOException | RuntimeException e) {
            noteMissing(part, Reasons.of(e));
            return false;
        }
    }

    public void noteMissing(String part, String reason) {
        missing.add(redaction.clean(part + ": " + reason));
    }

    public List<String> missing() {
        return List.copyOf(missing);
    }

    /** Keeps the values of a Secret out of everything that is added later. */
    void hide(JsonNode secret) {
        redaction.learn(secret);
    }

    public void addJson(String name, Object content) {
        write(
                name + ".json",
                redaction.clean(JSON.<JsonNode>valueToTree(content)).toPrettyString() + "\n");
    }

    void addLog(String name, String text) {
        write("logs/" + name, printable(redaction.clean(text).lines()));
    }

    private static String printable(Stream<String> lines) {
        return lines.map(line -> TerminalText.escapeControls(line) + "\n").collect(Collectors.joining());
    }

    private void write(String name, String text) {
        try {
            zip.putNextEntry(new ZipEntry(name));
            zip.write(text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            writeFailure = e;
        }
    }

    @Override
    public void close() throws IOException {
        write("missing.txt", printable(missing.stream()));
        zip.close();
        if (writeFailure != null) {
            throw writeFailure;
        }
    }
}
