/**
 * One run of a command: the options that all commands share, and the cluster that they name. Start with
 * {@link io.moorage.cli.session.Session}. This package knows no single command.
 */
package io.moorage.cli.session;
