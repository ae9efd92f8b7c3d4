package io.moorage.testkit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Starts further JVMs of a test, which live for seconds. The property {@code test.jvm} of pom.xml explains the options. */
@NullMarked
public final class TestJvm {
    private TestJvm() {}

    /** Returns a modifiable command line of this JDK, which ends with the given options, main class and arguments. */
    public static List<String> command(String... words) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:MetaspaceSize=256m",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-XX:+UseTransparentHugePages"));
        command.addAll(List.of(words));
        return command;
    }
}
