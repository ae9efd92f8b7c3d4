package io.moorage.protocol.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class JvmOptionsTest {
    private static final Pattern METHOD = Pattern.compile(",([\\w.]+)::(\\w+),");

    /** A JVM ignores a command for a method that it does not have. */
    @Test
    void theMethodsThatAreCompiledEarlyExist() throws Exception {
        List<Matcher> commands = JvmOptions.of("crypto_early").stream()
                .map(METHOD::matcher)
                .filter(Matcher::find)
                .toList();
        assertThat(commands).isNotEmpty();
        for (Matcher command : commands) {
            assertThat(Class.forName(command.group(1)).getDeclaredMethods())
                    .extracting(Method::getName)
                    .contains(command.group(2));
        }
    }
}
