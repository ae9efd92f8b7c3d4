package io.moorage.it.fuzz;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A parser, and the properties that it has for every input. {@link Fuzzer} lists all targets, and bounds their memory and time. */
@NullMarked
public interface FuzzTarget {

    /** Returns valid inputs, from which the fuzzer starts. {@link #check} must accept each. */
    List<byte[]> seeds() throws Exception;

    /**
     * Parses an input. Anything that this throws is a finding.
     *
     * @return false if the parser refused the input in its documented way
     */
    boolean check(byte[] input) throws Exception;

    static List<byte[]> utf8(String... texts) {
        return Arrays.stream(texts)
                .map(text -> text.getBytes(StandardCharsets.UTF_8))
                .toList();
    }
}
