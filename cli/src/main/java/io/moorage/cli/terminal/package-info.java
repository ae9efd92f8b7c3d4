/**
 * The streams of a command, the text that it prints, and how it fails. Start with {@link io.moorage.cli.terminal.Failure}, which has the
 * message and the exit code of an error. This package knows no other package of the command.
 */
package io.moorage.cli.terminal;
