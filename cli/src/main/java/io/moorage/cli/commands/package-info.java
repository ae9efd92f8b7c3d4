/**
 * The subcommands of {@code moorage}, one class for each or for a group of similar ones. The descriptions in their
 * annotations are the help texts; the reference of commands is generated from them. A command parses its options,
 * calls {@code cluster}, {@code files} or {@code rest}, and prints the result.
 */
package io.moorage.cli.commands;
