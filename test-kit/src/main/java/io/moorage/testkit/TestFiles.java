package io.moorage.testkit;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.EntryChange;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Reproducible file content, and whole files to and from a volume in one call. */
public final class TestFiles {
    private TestFiles() {}

    /** Returns pseudo-random bytes that depend on the size only. */
    public static byte[] content(int size) {
        return content("", size);
    }

    /** Returns pseudo-random bytes that depend on the name and the size, so that mixed-up files are noticed. */
    public static byte[] content(String name, int size) {
        byte[] bytes = new byte[size];
        SplittableRandom random = new SplittableRandom(31L * name.hashCode() + size);
        for (int i = 0; i < size; i += Long.BYTES) {
            long next = random.nextLong();
            for (int j = i; j < Math.min(size, i + Long.BYTES); j++) {
                bytes[j] = (byte) next;
                next >>>= Byte.SIZE;
            }
        }
        return bytes;
    }

    public static EntryChange put(VolumeStore volume, String key, byte[] content, CallOptions options)
            throws IOException {
        return volume.put(PutOptions.of(key), new ByteArrayInputStream(content), content.length, options);
    }

    /** Reads a whole file that must exist. */
    public static byte[] get(VolumeStore volume, String key, CallOptions options) throws IOException {
        try (EntryReader reader = volume.open(key, options).orElseThrow()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(0, reader.entry().getSize(), out);
            return out.toByteArray();
        }
    }

    /** Returns the texts in a ZIP archive by their names. */
    public static Map<String, String> unzip(Path archive) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        try (ZipFile zip = new ZipFile(archive.toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                texts.put(
                        entry.getName(), new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return texts;
    }
}
