package io.moorage.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonAnswerTest {
    record Value(String text) {}

    @Test
    void aRefusalByTheStreamIsNotWrapped() throws IOException {
        RuntimeException refusal = new IllegalStateException("too long");
        JsonAnswer answer = new JsonAnswer(new ObjectMapper(), new Value("a".repeat(1 << 20)));

        assertThatThrownBy(() -> answer.writeTo(new OutputStream() {
                    private boolean hasRefused;

                    @Override
                    public void write(int oneByte) {
                        if (!hasRefused) {
                            hasRefused = true;
                            throw refusal;
                        }
                    }
                }))
                .isSameAs(refusal);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5000, 52_427, 52_428, 1 << 20})
    void theTextAndItsLengthAreThoseOfJacksonWhetherItIsKeptOrNot(int repeats) throws IOException {
        ObjectMapper json = new ObjectMapper();
        Value value = new Value("\0üé".repeat(repeats));
        byte[] expected = json.writeValueAsBytes(value);

        JsonAnswer answer = new JsonAnswer(json, value);
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        answer.writeTo(sent);

        assertThat(answer.length()).isEqualTo(expected.length);
        assertThat(sent.toByteArray()).isEqualTo(expected);
        assertThat(answer.kept().orElse(null)).isEqualTo(expected.length > JsonAnswer.MAX_KEPT_BYTES ? null : expected);
    }
}
