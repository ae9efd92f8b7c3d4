package io.moorage.admin.checksum;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;

class ContentFactsProperties {

    @Property(seed = "1")
    void decodingReversesEncoding(
            @ForAll @Size(max = 30) List<@LongRange(min = 0, max = 3) Long> sizes,
            @ForAll boolean tagged,
            @ForAll ChecksumAlgorithm algorithm) {
        ContentFacts facts = new ContentFacts(
                7,
                tagged ? Optional.of("d41d8cd98f00b204e9800998ecf8427e-2") : Optional.empty(),
                Optional.of(new ObjectChecksum(algorithm, ObjectChecksum.Type.COMPOSITE, "AAAA/+==-12")),
                sizes,
                sizes.stream().map(size -> "AAAA/+==").toList());
        assertThat(ContentFacts.decode(facts.encode())).contains(facts);
    }

    @Property(seed = "1")
    void otherTextHasNoFacts(@ForAll String text) {
        ContentFacts.decode(text).ifPresent(facts -> assertThat(text).contains("size="));
    }

    @Example
    void equalPartSizesEncodeCompactly() {
        ContentFacts facts = new ContentFacts(
                1, Optional.of("x-10000"), Optional.empty(), Collections.nCopies(10_000, 5_242_880L), List.of());
        assertThat(facts.encode()).hasSizeLessThan(100);
        assertThat(ContentFacts.decode(facts.encode()).orElseThrow().partSizes())
                .hasSize(10_000);
    }
}
