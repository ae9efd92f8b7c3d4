package io.moorage.cli.terminal;

import io.moorage.node.disk.NoSpaceErrors;
import io.moorage.protocol.errors.Reasons;
import io.moorage.sdk.http.ApiException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Ends a command with an exit code and a message for the user: what happened, to which named thing, and what to do. */
public final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ExitCode exitCode;
    private final String problem;
    private final String requestId;
    private final String[] lines;

    private Failure(ExitCode exitCode, String problem, String message, String requestId, Throwable cause) {
        this(exitCode, problem, Collections.singletonList(message), requestId, cause);
    }

    private Failure(ExitCode exitCode, String problem, List<String> lines, String requestId, Throwable cause) {
        super(String.join("\n", lines), cause);
        this.lines = lines.stream().map(String::valueOf).toArray(String[]::new);
        this.exitCode = exitCode;
        this.problem = problem;
        this.requestId = requestId;
    }

    public static Failure of(ExitCode exitCode, String message) {
        return of(exitCode, message, null);
    }

    /** @param cause shown with --debug; may be null */
    public static Failure of(ExitCode exitCode, String message, Throwable cause) {
        return ofLines(exitCode, Collections.singletonList(message), cause);
    }

    /** A message of several lines. Line breaks inside a message or a line are shown escaped, because they may be part of a key. */
    public static Failure ofLines(ExitCode exitCode, List<String> lines, Throwable cause) {
        String problem = exitCode.name().toLowerCase(Locale.ROOT).replace('_', '-');
        return new Failure(exitCode, problem, lines, "", cause);
    }

    public static Failure usage(String message) {
        return of(ExitCode.USAGE, message);
    }

    /** Returns a failure with the exit code NO_SPACE if an exception says that a disk or a quota of this machine is full. */
    public static Optional<Failure> ofFullDisk(Throwable thrown) {
        Throwable cause = thrown instanceof UncheckedIOException ? thrown.getCause() : thrown;
        // The message of a FileSystemException includes the file's name, which may be any text.
        return cause instanceof IOException
                        && NoSpaceErrors.isIn(String.valueOf(
                                cause instanceof FileSystemException file ? file.getReason() : cause.getMessage()))
                ? Optional.of(of(
                        ExitCode.NO_SPACE,
                        Reasons.of(cause) + "; make room on this machine, and run the command again",
                        cause))
                : Optional.empty();
    }

    /** Converts an error of the client. */
    public static Failure of(ApiException error) {
        ExitCode exitCode = exitCodeOf(error);
        return error.status() == 0
                ? of(exitCode, error.getMessage(), error)
                : new Failure(exitCode, error.code(), error.getMessage(), error.requestId(), error);
    }

    /** Takes what a clause for both a Failure and an error of the client has caught. */
    public static Failure from(RuntimeException caught) {
        return caught instanceof ApiException error ? of(error) : (Failure) caught;
    }

    private static ExitCode exitCodeOf(ApiException error) {
        if (error instanceof ApiException.Invalid) {
            return error.code().equals("digest-mismatch") || error.code().equals("length-mismatch")
                    ? ExitCode.FAILED
                    : ExitCode.USAGE;
        }
        if (error instanceof ApiException.Unavailable) {
            return ExitCode.UNAVAILABLE;
        }
        return switch (error.status()) {
            case 404, 410 -> ExitCode.NOT_FOUND;
            case 409, 412 -> ExitCode.CONFLICT;
            case 507 -> ExitCode.NO_SPACE;
            default -> ExitCode.FAILED;
        };
    }

    /** Returns the same failure with a message that fits the command better. */
    public Failure withMessage(String message) {
        return new Failure(exitCode, problem, message, requestId, this);
    }

    /** Like {@link #withMessage}, for a message of several lines. */
    public Failure withLines(List<String> message) {
        return new Failure(exitCode, problem, message, requestId, this);
    }

    public List<String> lines() {
        return List.of(lines);
    }

    public ExitCode exitCode() {
        return exitCode;
    }

    /**
     * The kind of failure, for programs: the last part of the server's problem type, such as "volume-not-found"; or, if
     * this program found it, the name of the exit code.
     */
    public String problem() {
        return problem;
    }

    /** Id of the failed request in the server's log; "" if unknown. */
    public String requestId() {
        return requestId;
    }
}
