package io.moorage.cli.session;

import com.google.common.base.Strings;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.MoorageApi;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Base of all commands. */
public abstract class CliCommand implements Callable<Integer> {
    /** Commands that would change the local cluster although --api names another one. */
    private static final String LOCAL_ONLY =
            "moorage (up|down|node stop|node start|backup create|backup confirm-password|restore|import)";

    /** Commands whose work the cluster carries out, so that Ctrl-C does not end it. */
    private static final String CHANGES_BY_REQUEST =
            ".* (create|clone|set|rm|mv|cp|mkdir|put|cas|del|txn|restore|recover|encrypt|rotate-key"
                    + "|add|remove|transfer|cordon|uncordon|drain)";

    /** Set before the command runs. */
    protected Session session;

    @Spec
    protected CommandSpec spec;

    public final void setSession(Session shared) {
        session = shared;
    }

    @Override
    public final Integer call() throws Exception {
        RepeatedOptions.check(spec.root().commandLine().getParseResult());
        String name = spec.qualifiedName();
        if (name.matches(LOCAL_ONLY)) {
            session.checkIsLocal(name);
        }
        if (name.matches("moorage (serve|server)")
                && !Strings.isNullOrEmpty(spec.findOption("--api").getValue())) {
            throw Failure.usage("`" + name + "` starts a server, and --address says where it listens; omit --api");
        }
        if (name.matches(CHANGES_BY_REQUEST)) {
            session.interruption()
                    .leaves(() -> "if the cluster has already accepted a change, that change stays or continues there");
        }
        return run().number();
    }

    /** The value of --timeout, which every command inherits. */
    protected final Duration timeout() {
        return spec.findOption("--timeout").getValue();
    }

    /** Returns a client of the local cluster, also if MOORAGE_API and MOORAGE_CREDENTIALS are set for another one. */
    protected final MoorageApi localClient() throws IOException {
        if (session.remoteApi().isEmpty()) {
            return session.client();
        }
        Session local = new Session(
                session.console(),
                Map.of("MOORAGE_DATA", session.dataDirectory().toString()));
        // Without a cluster, this fails instead of using the default address.
        local.cluster();
        return Clients.of(local.endpoint(), timeout(), "see `" + session.moorage() + " logs`");
    }

    /** @throws Failure that tells the user what went wrong, and what to do */
    protected abstract ExitCode run() throws Exception;

    /** A command that only has subcommands. */
    public abstract static class Group extends CliCommand {
        @Override
        protected final ExitCode run() {
            throw Failure.usage("Missing subcommand: choose one of " + UsageErrors.subcommands(spec) + ". See `"
                    + spec.qualifiedName() + " --help`");
        }
    }
}
