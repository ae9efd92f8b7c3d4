package io.moorage.cli.commands;

import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Table;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.model.BusiestNames;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@NullMarked
@Command(
        name = "busiest",
        description = {
            "Shows the volumes, users and keys with the most traffic in the last 30 to 60 s.",
            "",
            "The figures are those of the API server that answers. Needs the cluster role Viewer, and shows only keys that you may list and read."
        })
public final class BusiestCommand extends CliCommand {
    @Option(names = "--by", paramLabel = "MEASURE", description = "requests (the default) or bytes")
    private String measure = "requests";

    @Option(names = "--limit", paramLabel = "N", description = "rows of each list, 1 to 100 (default: 10)")
    private int limit = 10;

    @Override
    protected ExitCode run() throws IOException {
        BusiestNames busiest = session.client().cluster().busiest(measure, limit);
        if (session.json()) {
            session.printJson(busiest);
            return ExitCode.DONE;
        }
        Table table = new Table().row("KIND", "REQUESTS/S", "BYTES/S", "NAME");
        busiest.volumes().forEach(each -> add(table, "volume", each));
        busiest.users().forEach(each -> add(table, "user", each));
        busiest.keys()
                .forEach(each -> add(
                        table,
                        "key",
                        new BusiestNames.Named(
                                new RemotePath(each.volume(), each.key()).toString(),
                                each.requestsPerSecond(),
                                each.bytesPerSecond())));
        session.print(table);
        return ExitCode.DONE;
    }

    private static void add(Table table, String kind, BusiestNames.Named item) {
        table.row(
                kind,
                String.format(Locale.ROOT, "%.2f", item.requestsPerSecond()),
                ByteSize.format(item.bytesPerSecond()),
                item.name());
    }
}
