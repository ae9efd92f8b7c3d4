package io.moorage.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ClassArchiveTest {
    private static final String OBJECT = "java/lang/Object id: 0";
    private static final String INVOKER =
            "@lambda-form-invoker [LF_RESOLVE] java.lang.invoke.Invokers$Holder invoker L_L";
    private static final String RATIS = "org/apache/ratis/util/LifeCycle id: 1";
    private static final String RATIS_CONSTANTS = "@cp org/apache/ratis/util/LifeCycle 1 7";
    private static final String JETTY = "org/eclipse/jetty/server/Server id: 2";
    private static final String PICOCLI = "picocli/CommandLine id: 3";
    private static final List<String> LIST = List.of(
            OBJECT,
            INVOKER,
            RATIS,
            RATIS_CONSTANTS,
            JETTY,
            PICOCLI,
            "@cp picocli/CommandLine 2 9",
            "@lambda-proxy io/moorage/cli/MoorageCommand convert ()Lpicocli/CommandLine$ITypeConverter;");

    @Test
    void serversGetTheLinesOfTheirLibraries() {
        assertThat(ClassArchive.NODE.select(LIST)).containsExactly(OBJECT, INVOKER, RATIS, RATIS_CONSTANTS);
        assertThat(ClassArchive.CONTROL_PLANE.select(LIST))
                .contains(OBJECT, JETTY)
                .doesNotContain(RATIS, RATIS_CONSTANTS, PICOCLI);
        assertThat(ClassArchive.IMAGE.select(LIST))
                .containsExactly(OBJECT, INVOKER, RATIS, RATIS_CONSTANTS, JETTY, PICOCLI);
        assertThat(ClassArchive.SERVE.select(LIST)).containsExactly(OBJECT, INVOKER, RATIS, RATIS_CONSTANTS, JETTY);
    }

    @Test
    void commandsGetPicocliButNothingThatLinksIt() {
        assertThat(ClassArchive.COMMAND.select(LIST)).containsExactly(OBJECT, INVOKER, PICOCLI);
    }
}
