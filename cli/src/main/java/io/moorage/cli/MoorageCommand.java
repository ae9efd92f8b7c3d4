package io.moorage.cli;

import io.moorage.cli.commands.BackupCommands;
import io.moorage.cli.commands.BrowseCommands;
import io.moorage.cli.commands.BusiestCommand;
import io.moorage.cli.commands.ChangeCommands;
import io.moorage.cli.commands.ConfigCommand;
import io.moorage.cli.commands.ConsoleCommand;
import io.moorage.cli.commands.DecryptChangesCommand;
import io.moorage.cli.commands.DiffCommand;
import io.moorage.cli.commands.DownCommand;
import io.moorage.cli.commands.FsckCommand;
import io.moorage.cli.commands.GetCommand;
import io.moorage.cli.commands.ImportCommand;
import io.moorage.cli.commands.JobsCommand;
import io.moorage.cli.commands.KvCommands;
import io.moorage.cli.commands.LogsCommand;
import io.moorage.cli.commands.MembersCommand;
import io.moorage.cli.commands.MkdirCommand;
import io.moorage.cli.commands.MountCommand;
import io.moorage.cli.commands.NodeCommands;
import io.moorage.cli.commands.PutCommand;
import io.moorage.cli.commands.ReadyCommand;
import io.moorage.cli.commands.RecoverCommand;
import io.moorage.cli.commands.RestoreCommand;
import io.moorage.cli.commands.ServeCommand;
import io.moorage.cli.commands.ServerCommand;
import io.moorage.cli.commands.ShareCommand;
import io.moorage.cli.commands.SnapshotCommands;
import io.moorage.cli.commands.StatusCommand;
import io.moorage.cli.commands.SupportBundleCommand;
import io.moorage.cli.commands.SyncCommand;
import io.moorage.cli.commands.TasksCommand;
import io.moorage.cli.commands.UnmountCommand;
import io.moorage.cli.commands.UpCommand;
import io.moorage.cli.commands.UserCommands;
import io.moorage.cli.commands.VolumeCommands;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.session.UsageErrors;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.BuildVersion;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.wire.Wire;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The {@code moorage} command: parses arguments, runs a command, and reports its failure in one sentence. */
@Command(
        name = "moorage",
        mixinStandardHelpOptions = true,
        scope = ScopeType.INHERIT,
        versionProvider = MoorageCommand.VersionProvider.class,
        description = {
            "Stores files in Moorage, and runs a Moorage cluster on this machine.",
            "",
            "Files are named VOLUME:PATH, as in photos:2026/a.jpg, or s3://VOLUME/PATH. Earlier states are VOLUME@SNAPSHOT:PATH and"
                    + " VOLUME@TIME:PATH, as in photos@-15m:2026/a.jpg. To start:",
            "  moorage up",
            "  moorage volume create photos",
            "  moorage put -r Pictures photos:"
        },
        parameterListHeading = "%nArguments:%n",
        optionListHeading = "%nOptions:%n",
        commandListHeading = "%nCommands:%n",
        sortOptions = false)
public final class MoorageCommand extends CliCommand {
    private static final List<Class<?>> COMMANDS = List.of(
            UpCommand.class,
            ServeCommand.class,
            ServerCommand.class,
            ReadyCommand.class,
            ConfigCommand.class,
            DownCommand.class,
            StatusCommand.class,
            ConsoleCommand.class,
            JobsCommand.class,
            TasksCommand.class,
            BusiestCommand.class,
            LogsCommand.class,
            SupportBundleCommand.class,
            NodeCommands.class,
            VolumeCommands.class,
            SnapshotCommands.class,
            BackupCommands.class,
            RestoreCommand.class,
            ImportCommand.class,
            UserCommands.class,
            UserCommands.Whoami.class,
            UserCommands.Can.class,
            PutCommand.class,
            GetCommand.class,
            GetCommand.Cat.class,
            BrowseCommands.Ls.class,
            ChangeCommands.Rm.class,
            ChangeCommands.Mv.class,
            ChangeCommands.Cp.class,
            SyncCommand.class,
            MkdirCommand.class,
            ShareCommand.class,
            BrowseCommands.Stat.class,
            BrowseCommands.Du.class,
            DiffCommand.class,
            MountCommand.class,
            UnmountCommand.class,
            DecryptChangesCommand.class,
            KvCommands.class,
            MembersCommand.class,
            FsckCommand.class,
            RecoverCommand.class,
            MoorageCommand.Completion.class,
            MoorageCommand.Help.class);

    @Mixin
    private final Session options;

    private MoorageCommand(Session session) {
        this.session = session;
        this.options = session;
    }

    public static void main(String[] arguments) {
        // picocli would search all jars for Groovy, and load converters of types that no option has.
        System.setProperty("picocli.disable.closures", "true");
        System.setProperty("picocli.converters.excludes", "java\\.(sql|time)\\..*");
        Session session = new Session(Console.ofProcess(), System.getenv());
        session.interruption().reportAtExit(session::warn);
        int exitCode = run(session, arguments);
        endHttpClients();
        System.exit(exitCode);
    }

    /** The JVM's exit waits 0.3 s for threads in native code, such as the selector of an HttpClient. */
    private static void endHttpClients() {
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().startsWith("HttpClient-") && thread.getName().endsWith("-SelectorManager")) {
                thread.interrupt();
            }
        }
    }

    /** Runs one command. @return its exit code */
    public static int run(Console console, Map<String, String> environment, String... arguments) {
        return run(new Session(console, environment), arguments);
    }

    private static int run(Session session, String... arguments) {
        Console console = session.console();
        try {
            return ServeCommand.hasNoOptions(arguments)
                    ? serve(session, arguments)
                    : commandLine(session, arguments).execute(arguments);
        } finally {
            session.interruption().leaves(() -> "");
            console.out().flush();
            console.err().flush();
        }
    }

    /** Containers have their settings in the environment, and need not wait for picocli. */
    private static int serve(Session session, String... arguments) {
        try {
            return ServeCommand.run(
                            session, Stream.of(arguments).skip(1).findFirst().map(UserText::path), Map.of())
                    .number();
        } catch (IOException | InterruptedException | RuntimeException e) {
            return handleException(session, e);
        }
    }

    /** Returns the classes of the commands directly below {@code moorage}. */
    public static List<Class<?>> commandTypes() {
        return COMMANDS;
    }

    /** Returns the commands that arguments may need. Reading the options of all takes longer than most commands run. */
    private static List<Class<?>> commandsFor(String... arguments) {
        List<Class<?>> named = COMMANDS.stream()
                .filter(type -> type != Help.class && type != Completion.class)
                .filter(type -> arguments.length > 0 && hasName(type.getAnnotation(Command.class), arguments[0]))
                .toList();
        return named.isEmpty() ? COMMANDS : named;
    }

    private static boolean hasName(Command command, String word) {
        return command.name().equals(word) || List.of(command.aliases()).contains(word);
    }

    static CommandLine commandLine(Session session, String... arguments) {
        CommandLine commands = new CommandLine(new MoorageCommand(session), new CommandFactory(session));
        commandsFor(arguments).forEach(commands::addSubcommand);
        commands.setExpandAtFiles(false);
        commands.registerConverter(Duration.class, Units::parseDuration);
        commands.registerConverter(Path.class, UserText::path);
        commands.registerConverter(Long.class, text -> Units.parseWhole(text, Long.MAX_VALUE));
        commands.registerConverter(long.class, text -> Units.parseWhole(text, Long.MAX_VALUE));
        commands.registerConverter(Integer.class, text -> (int) Units.parseWhole(text, Integer.MAX_VALUE));
        commands.registerConverter(int.class, text -> (int) Units.parseWhole(text, Integer.MAX_VALUE));
        commands.setExecutionExceptionHandler((thrown, command, parsed) -> handleException(session, thrown));
        commands.setParameterExceptionHandler((thrown, typed) -> handleWrongUsage(session, thrown, typed));
        commands.setOut(new PrintWriter(session.console().out(), true));
        commands.setErr(new PrintWriter(session.console().err(), true));
        commands.setUsageHelpAutoWidth(true);
        commands.getCommandSpec()
                .usageMessage()
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(Stream.of(ExitCode.values())
                        .collect(Collectors.toMap(
                                code -> Integer.toString(code.number()),
                                ExitCode::meaning,
                                (a, b) -> a,
                                LinkedHashMap::new)));
        return commands;
    }

    private static int handleException(Session session, Exception thrown) {
        if (session.debug()) {
            StringWriter trace = new StringWriter();
            thrown.printStackTrace(new PrintWriter(trace));
            trace.toString()
                    .lines()
                    .map(TerminalText::escapeControls)
                    .forEach(session.console().err()::println);
        }
        Throwable cause = thrown instanceof UncheckedIOException ? thrown.getCause() : thrown;
        if (cause instanceof Console.BrokenPipeException) {
            return ExitCode.FAILED.number();
        }
        if (cause instanceof ApiException error) {
            return report(session, Failure.of(error), session.json());
        }
        return report(session, cause instanceof Failure known ? known : unexpected(session, cause), session.json());
    }

    private static int handleWrongUsage(Session session, ParameterException thrown, String... arguments) {
        // The options are not parsed yet.
        boolean json = Arrays.asList(arguments).contains("--json");
        return report(session, Failure.usage(UsageErrors.describe(thrown, List.of(arguments))), json);
    }

    private static int report(Session session, Failure failure, boolean json) {
        if (json) {
            session.console().err().println(json(failure));
        } else {
            // The request id helps to find an unexpected error in the server's log.
            boolean showRequest = !failure.requestId().isEmpty() && failure.exitCode() == ExitCode.FAILED;
            session.printFailure(failure.lines(), showRequest ? " (request " + failure.requestId() + ")" : "");
        }
        return failure.exitCode().number();
    }

    private static Failure unexpected(Session session, Throwable thrown) {
        String message = Reasons.of(thrown);
        return Failure.ofFullDisk(thrown)
                .orElseGet(() -> Failure.of(
                        ExitCode.FAILED,
                        message
                                + (session.debug() || thrown instanceof IOException
                                        ? ""
                                        : " (--debug shows the stack trace)"),
                        thrown));
    }

    private static String json(Failure failure) {
        Map<String, Object> error = new LinkedHashMap<>();
        error.put("code", failure.problem());
        error.put("exitCode", failure.exitCode().number());
        error.put("message", failure.getMessage());
        error.put("requestId", failure.requestId().isEmpty() ? null : failure.requestId());
        try {
            return Wire.JSON.writeValueAsString(Map.of("error", error));
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Runs if no command is given. */
    @Override
    protected ExitCode run() {
        spec.commandLine().usage(session.console().err());
        return ExitCode.USAGE;
    }

    static final class VersionProvider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"moorage " + BuildVersion.CURRENT + ", Java " + Runtime.version()};
        }
    }

    /** Creates commands, and gives them the session. */
    private record CommandFactory(Session session) implements CommandLine.IFactory {
        @Override
        public <K> K create(Class<K> type) throws Exception {
            K created = CommandLine.defaultFactory().create(type);
            if (created instanceof CliCommand command) {
                command.setSession(session);
            }
            return created;
        }
    }

    @Command(
            name = "completion",
            description = {
                "Prints a script with which bash or zsh completes commands and options.",
                "Load it in each new shell, for example in ~/.bashrc or ~/.zshrc:",
                "  source <(moorage completion bash)"
            })
    static final class Completion extends CliCommand {
        private static final String ZSH =
                "autoload -U +X compinit && compinit\nautoload -U +X bashcompinit && bashcompinit\n";

        @Parameters(paramLabel = "SHELL", description = "bash or zsh")
        private String shell;

        @Override
        protected ExitCode run() {
            if (!shell.equals("bash") && !shell.equals("zsh")) {
                throw Failure.usage("'" + shell + "' is not supported; choose bash or zsh");
            }
            String script = AutoComplete.bash("moorage", spec.root().commandLine());
            session.console().out().print(shell.equals("zsh") ? ZSH + script : script);
            return ExitCode.DONE;
        }
    }

    @Command(name = "help", description = "Shows the help of a command, as `moorage COMMAND --help` does.")
    static final class Help extends CliCommand {
        @Parameters(arity = "0..*", paramLabel = "COMMAND", description = "for example: volume create")
        private List<String> path = List.of();

        @Override
        protected ExitCode run() {
            CommandLine command = spec.root().commandLine();
            for (String name : path) {
                command = command.getSubcommands().get(name);
                if (command == null) {
                    throw Failure.usage("there is no command '" + String.join(" ", path) + "'; see `moorage help`");
                }
            }
            command.usage(session.console().out());
            return ExitCode.DONE;
        }
    }
}
