package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tour of the documentation, {@code docs/tutorial/tour.sh}, and the commands of the laptop tutorial. */
class TourIT {
    @TempDir
    Path directory;

    @Test
    void tourSucceedsAndEveryByteSurvivesTheKillOfTheLeader() throws Exception {
        assertThat(run("tour.sh")).contains("kill -9 of node-", "every byte is the same", "== done");
    }

    @Test
    void commandsOfTheLaptopTutorialSucceed() throws Exception {
        assertThat(run("laptop-test.sh")).contains("only one of all clients", "== done");
    }

    private String run(String script) throws Exception {
        Path log = directory.resolve("tour.log");
        ProcessBuilder tour = new ProcessBuilder("bash", "../docs/tutorial/" + script)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        tour.environment().putAll(ProcessCluster.environment());
        tour.environment().put("TOUR_JAVA_HOME", System.getProperty("java.home"));
        tour.environment().put("TOUR_PORTS", Integer.toString(FreePorts.cluster()));
        Process process = tour.start();
        boolean ended = process.waitFor(10, TimeUnit.MINUTES);
        if (!ended) {
            process.destroy();
            process.waitFor(30, TimeUnit.SECONDS);
        }
        String output = Files.readString(log);
        assertThat(ended).as(output).isTrue();
        assertThat(process.exitValue()).as(output).isZero();
        return output;
    }
}
