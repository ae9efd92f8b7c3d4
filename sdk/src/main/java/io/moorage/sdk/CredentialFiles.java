package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.internal.Endpoint;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Reads credentials from their files again once a second, and after a server has refused them. Thread-safe. */
@NullMarked
final class CredentialFiles implements Endpoint.Source {
    private static final long MAX_AGE_NANOS = 1_000_000_000;
    private static final int MAX_BYTES = 1 << 20;

    private final Supplier<Endpoint> reader;
    private final LongSupplier nanoTime;
    private volatile Endpoint last;
    private volatile long readNanos;

    CredentialFiles(Supplier<Endpoint> reader, LongSupplier nanoTime) {
        this.reader = reader;
        this.nanoTime = nanoTime;
        this.last = reader.get();
        this.readNanos = nanoTime.getAsLong();
    }

    @Override
    public Endpoint current() {
        return nanoTime.getAsLong() - readNanos < MAX_AGE_NANOS ? last : renewed();
    }

    @Override
    public synchronized Endpoint renewed() {
        try {
            last = reader.get();
        } catch (ApiException.Invalid e) {
            // A file is being replaced. The former credentials may still work.
        }
        readNanos = nanoTime.getAsLong();
        return last;
    }

    /** The kubelet swaps all entries of a Secret at once, by the link ..data. Reading through one target never mixes two keys. */
    static Endpoint withKeyOf(Path mounted, Endpoint server) {
        Path directory;
        try {
            directory = mounted.resolve("..data").toRealPath();
        } catch (IOException e) {
            directory = mounted;
        }
        Path authority = directory.resolve("ca.crt");
        return server.withKey(read(directory.resolve("accessKeyId")), read(directory.resolve("secretAccessKey")))
                .trusting(Files.exists(authority) ? read(authority) : "")
                .withRemedy("they are from the Secret in " + mounted);
    }

    /** Returns the text of a file without the blanks around it. Editors of Windows add a byte order mark, or save UTF-16. */
    static String read(Path file) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_BYTES + 1);
        } catch (IOException e) {
            throw ApiErrors.invalid(
                    file + " cannot be read (" + e + "); check the path, and that the Secret is mounted");
        }
        boolean isWide = bytes.length > 1 && (bytes[0] == (byte) 0xff || bytes[0] == (byte) 0xfe);
        String text = new String(bytes, isWide ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
                .replace("\ufeff", "")
                .strip();
        if (text.isEmpty() || bytes.length > MAX_BYTES) {
            throw ApiErrors.invalid(file + " is empty or larger than 1 MiB; name the file with the credential");
        }
        return text;
    }
}
