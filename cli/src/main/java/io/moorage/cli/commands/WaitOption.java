package io.moorage.cli.commands;

import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** The option of commands whose work the operator carries out, and which may take hours. */
@NullMarked
final class WaitOption {
    @Option(names = "--no-wait", description = "return as soon as the change is recorded, before it is in effect")
    private boolean noWait;

    boolean isWanted() {
        return !noWait;
    }
}
