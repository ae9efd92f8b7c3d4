/**
 * Damages each kind of file in a data directory, follows the advice that Moorage prints, and checks that the damage stays with the entries
 * that it hit. Start with {@link io.moorage.it.sweep.Round}. The sweep acts as a user does: it knows the command, the APIs and the names of
 * files, but no file's format.
 */
package io.moorage.it.sweep;
