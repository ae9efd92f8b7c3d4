/**
 * The fault bench for health reports. It damages small clusters within and beyond their tolerance, reads everything, and
 * compares that with the status of each volume, the nodes' metrics and {@code fsck}.
 *
 * <p>Start reading at {@link io.moorage.it.nemesis.health.HealthRound}, which has the steps, and
 * {@link io.moorage.it.nemesis.health.HealthOracle}, which has the rules. The oracle computes no health of its own: it knows only the written
 * files and the results of reads. {@code bench/health.sh} runs it.
 */
@NullMarked
package io.moorage.it.nemesis.health;

import org.jspecify.annotations.NullMarked;
