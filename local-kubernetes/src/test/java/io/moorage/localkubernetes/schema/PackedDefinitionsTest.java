package io.moorage.localkubernetes.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.junit.jupiter.api.Test;

class PackedDefinitionsTest {
    @Test
    void theyEqualTheDefinitionsOfTheChart() {
        assertThat(PackedDefinitions.read(new ObjectMapper()))
                .isNotEmpty()
                .isEqualTo(PackedDefinitions.readOriginals());
    }
}
