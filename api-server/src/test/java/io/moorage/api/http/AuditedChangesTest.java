package io.moorage.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AuditedChangesTest {
    @Test
    void aChangeAtTheEndOfALongListIsShown() {
        List<String> before = IntStream.range(0, 200)
                .mapToObj(i -> "volume-" + i + ":ReadOnly")
                .toList();
        List<String> after = new ArrayList<>(before);
        after.set(199, "*:Admin");

        assertThat(AuditedChanges.between(Map.of("grants", before), Map.of("grants", after), false, volume -> false)
                        .toString())
                .isEqualTo("{\"grants\":{\"removed\":[\"volume-199:ReadOnly\"],\"added\":[\"*:Admin\"]}}");
    }
}
