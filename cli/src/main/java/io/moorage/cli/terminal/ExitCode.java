package io.moorage.cli.terminal;

/** Exit codes of commands. Scripts rely on the numbers: they never change. */
public enum ExitCode {
    DONE(0, "done"),
    FAILED(1, "failed"),
    USAGE(2, "wrong usage or invalid input"),
    NOT_FOUND(3, "not found"),
    CONFLICT(4, "conflict, or a condition does not hold"),
    UNAVAILABLE(5, "the cluster is not available"),
    NO_SPACE(6, "no space left, or a quota is exceeded");

    private final int number;
    private final String meaning;

    ExitCode(int number, String meaning) {
        this.number = number;
        this.meaning = meaning;
    }

    public int number() {
        return number;
    }

    public String meaning() {
        return meaning;
    }
}
