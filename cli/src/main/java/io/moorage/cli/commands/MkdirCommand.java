package io.moorage.cli.commands;

import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.TargetChecks;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@NullMarked
@Command(name = "mkdir", description = "Makes directories in volumes. A directory that exists already stays as it is.")
public final class MkdirCommand extends CliCommand {
    @Parameters(arity = "1..*", paramLabel = "VOLUME:PATH", description = "directories to make")
    private List<String> places = List.of();

    @SuppressWarnings("unused")
    @Option(
            names = {"-p", "--parents"},
            description = "also make the directories above them, which is the default")
    private boolean parents;

    @Override
    protected ExitCode run() throws IOException {
        List<RemotePath> paths = places.stream()
                .map(RemotePath::parse)
                .map(RemotePath::directory)
                .toList();
        MoorageApi api = session.client();
        paths.forEach(path -> check(new RemoteFiles(api), path));
        long created = 0;
        for (RemotePath path : paths) {
            created += create(api, path) ? 1 : 0;
        }
        if (session.json()) {
            session.printJson(Map.of("created", created));
        }
        return ExitCode.DONE;
    }

    private void check(RemoteFiles remote, RemotePath path) {
        if (path.isVolume()) {
            throw Failure.usage(path + " is a whole volume; create it with `" + session.moorage() + " volume create "
                    + path.volume() + "`");
        }
        TargetChecks.checkName(path);
        for (int end = path.key().indexOf('/'); end >= 0; end = path.key().indexOf('/', end + 1)) {
            RemotePath file = path.withKey(path.key().substring(0, end));
            if (TargetChecks.holds(() -> remote.find(file).isPresent())) {
                throw Failure.of(ExitCode.CONFLICT, file + " is a file, so nothing was changed; choose another name");
            }
        }
    }

    private static boolean create(MoorageApi api, RemotePath path) {
        try {
            path.files(api).put(path.key(), RequestBody.NONE, WriteOptions.ifAbsent());
            return true;
        } catch (ApiException.ConditionFailed e) {
            return false;
        }
    }
}
