package io.moorage.cli.commands;

import io.moorage.cli.cluster.ClusterConfig;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "config",
        description = "Writes a file for `moorage up --config`, with all settings, their defaults, and comments.")
public final class ConfigCommand extends CliCommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "FILE",
            defaultValue = "cluster.yaml",
            description = "new file, or - for standard output (default: ${DEFAULT-VALUE})")
    private String file;

    private record Result(String file) {}

    @Override
    protected ExitCode run() throws IOException {
        String content = ClusterConfig.template(session.dataDirectory());
        if (file.equals("-")) {
            content.lines().forEach(session::printVerbatim);
            return ExitCode.DONE;
        }
        try {
            Files.writeString(Path.of(file), content, StandardOpenOption.CREATE_NEW);
        } catch (FileAlreadyExistsException e) {
            throw Failure.of(ExitCode.CONFLICT, file + " exists already; name another file, or delete it", e);
        }
        session.printAnswer(
                new Result(file),
                "Wrote " + file + "; edit it, then run `" + session.moorage() + " up --config " + file + "`");
        return ExitCode.DONE;
    }
}
