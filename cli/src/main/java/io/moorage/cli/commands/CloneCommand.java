package io.moorage.cli.commands;

import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.PointInTime;
import io.moorage.sdk.http.ApiClient.Answer;
import io.moorage.sdk.model.NewVolume;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.net.HttpURLConnection;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "clone",
        description = {
            "Creates a volume from the present or an earlier state of another one.",
            "",
            "Both share the bytes of files above 64 KiB, and either can be changed or deleted. The clone can be used at once."
                    + " Its policy has each Deny of the source."
        })
final class CloneCommand extends CliCommand {
    @Mixin
    private VolumeCommands.Settings settings;

    @Parameters(
            index = "0",
            paramLabel = "VOLUME[@STATE]",
            description = "volume to clone; STATE is a snapshot, or a time such as -15m")
    private String source;

    @Parameters(index = "1", paramLabel = "NAME", converter = VolumeName.class, description = "name of the new volume")
    private String name;

    @Override
    protected ExitCode run() throws IOException {
        NewVolume body = NewVolume.named(name).withSettings(settings.changes()).clonedFrom(cloneFrom());
        Answer<VolumeInfo> answer = session.client().volumes().create(body, VolumeCommands.WAIT);
        VolumeInfo volume = answer.body();
        String progress = "";
        while (volume.isPending() && !VolumeCommands.reason(volume).equals(progress)) {
            progress = VolumeCommands.reason(volume);
            session.info(progress);
            volume = session.client().volumes().await(name, VolumeCommands.WAIT);
        }
        if (volume.isPending()) {
            session.printAnswer(
                    volume,
                    "volume " + name + " is not ready yet: " + progress + VolumeCommands.checkAgain(session, name));
            return ExitCode.UNAVAILABLE;
        }
        session.printAnswer(
                volume,
                answer.status() == HttpURLConnection.HTTP_OK
                        ? "volume " + name + " exists already; it was cloned from " + source + " at "
                                + volume.createdAt()
                        : "volume " + name + " is a clone of " + source + " with "
                                + Units.count(volume.usage().entries(), "entry", "entries"));
        return ExitCode.DONE;
    }

    private NewVolume.Origin cloneFrom() {
        RemotePath from = RemotePath.parseVolumeOrPath(source, session);
        if (!from.isVolume()) {
            throw Failure.usage(
                    "'" + source + "' names a path, and only whole volumes can be cloned; leave the path out");
        }
        boolean isTime = PointInTime.isTime(from.state());
        return new NewVolume.Origin(
                from.volume(), from.state().isEmpty() || isTime ? null : from.state(), isTime ? from.state() : null);
    }
}
