/**
 * The {@code moorage} command. Start with {@link io.moorage.cli.MoorageCommand}, which parses the command line and
 * turns failures into messages and exit codes; the commands are in {@code commands}, and get what they share from
 * {@link io.moorage.cli.session.Session}.
 */
package io.moorage.cli;
