/**
 * Fuzzes the parsers that we wrote. Start at {@link io.moorage.it.fuzz.FuzzTarget}. A target that needs package-private classes is in the
 * package of its parser. {@code bench/fuzz.sh} runs Jazzer; {@code ./mvnw verify} only replays the seeds and the earlier findings, without
 * instrumentation or native code.
 */
package io.moorage.it.fuzz;
