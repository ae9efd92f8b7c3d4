package io.moorage.it.nemesis;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * File content that identifies itself: a first line with its number and size, then bytes that follow from these.
 *
 * @param size in bytes; at least the length of the first line
 */
record Content(long number, int size) {
    private static final int MAX_FIRST_LINE = 40;
    private static final int MIN_SIZE = 64;
    /** Below the 64 KiB that are stored inside a log entry. */
    private static final int MAX_SMALL_SIZE = 60_000;

    /** Returns content that no other call has returned for this counter; half of it is small. */
    static Content next(AtomicLong counter, SplittableRandom random, int maxSize) {
        int size = MIN_SIZE + random.nextInt(random.nextBoolean() ? MAX_SMALL_SIZE : maxSize);
        return new Content(counter.incrementAndGet(), size);
    }

    String name() {
        return number + " " + size;
    }

    byte[] bytes() {
        byte[] bytes = new byte[size];
        new SplittableRandom(number * 31 + size).nextBytes(bytes);
        byte[] line = (name() + "\n").getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(line, 0, bytes, 0, line.length);
        return bytes;
    }

    static Optional<Content> parseFirstLine(byte[] bytes) {
        for (int i = 0; i < Math.min(bytes.length, MAX_FIRST_LINE); i++) {
            if (bytes[i] == '\n') {
                return Optional.of(new String(bytes, 0, i, StandardCharsets.US_ASCII))
                        .filter(name -> name.matches("\\d{1,18} \\d{1,9}"))
                        .map(name -> name.split(" "))
                        .map(parts -> new Content(Long.parseLong(parts[0]), Integer.parseInt(parts[1])));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the name of the content that was read.
     *
     * @param torn gets the name if the bytes are not exactly those of the content of this name
     */
    static String identify(byte[] bytes, Consumer<String> torn) {
        Optional<Content> content = parseFirstLine(bytes);
        String name = content.map(Content::name).orElse("(nameless)");
        boolean whole = content.filter(c -> c.size() == bytes.length)
                .filter(c -> Arrays.equals(c.bytes(), bytes))
                .isPresent();
        if (!whole) {
            torn.accept(name + " (" + bytes.length + " bytes, the first difference at "
                    + content.map(c -> Arrays.mismatch(c.bytes(), bytes)).orElse(0) + ")");
        }
        return name;
    }
}
