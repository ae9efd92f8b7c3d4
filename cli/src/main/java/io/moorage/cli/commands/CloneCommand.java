package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Units;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.ApiClient.Answer;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.protocol.PointInTime;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "clone",
        description = {
            "Creates a volume from the present or an earlier state of another one.",
            "",
            "Both share the bytes of files above 64 KiB, and either can be changed or deleted. The clone can be used at once."
        })
final class CloneCommand extends CliCommand {
    @Mixin
    private VolumeCommands.Settings settings;

    @Parameters(
            index = "0",
            paramLabel = "VOLUME[@STATE]",
            description = "volume to clone; STATE is a snapshot, or a time such as -15m")
    private String source;

    @Parameters(index = "1", paramLabel = "NAME", description = "name of the new volume")
    private String name;

    @Override
    protected ExitCode run() throws IOException {
        Map<String, Object> body = settings.json();
        body.put("name", name);
        body.put("cloneFrom", cloneFrom());
        Answer<JsonNode> answer = session.client()
                .exchange(ApiRequest.of("POST", VolumeCommands.VOLUMES).json(body));
        JsonNode volume = answer.body();
        String progress = "";
        while (isPending(volume) && !VolumeCommands.reason(volume).equals(progress)) {
            progress = VolumeCommands.reason(volume);
            session.info(progress);
            volume = session.client().get(VolumeCommands.path(name) + "?wait=10s");
        }
        if (isPending(volume)) {
            session.printAnswer(
                    volume,
                    "volume " + name + " is not ready yet: " + progress + VolumeCommands.checkAgain(session, name));
            return ExitCode.UNAVAILABLE;
        }
        session.printAnswer(
                volume,
                answer.status() == HttpURLConnection.HTTP_OK
                        ? "volume " + name + " exists already; it was cloned from " + source + " at "
                                + volume.path("createdAt").asText()
                        : "volume " + name + " is a clone of " + source + " with "
                                + Units.count(volume.at("/usage/entries").asLong(), "entry", "entries"));
        return ExitCode.DONE;
    }

    private Map<String, String> cloneFrom() {
        RemotePath from = RemotePath.parseVolumeOrPath(source, session);
        if (!from.isVolume()) {
            throw Failure.usage(
                    "'" + source + "' names a path, and only whole volumes can be cloned; leave the path out");
        }
        return from.state().isEmpty()
                ? Map.of("volume", from.volume())
                : Map.of("volume", from.volume(), PointInTime.isTime(from.state()) ? "at" : "snapshot", from.state());
    }

    private static boolean isPending(JsonNode volume) {
        return volume.at("/status/phase").asText().equals("Pending");
    }
}
