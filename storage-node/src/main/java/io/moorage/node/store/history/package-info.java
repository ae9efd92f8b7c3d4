/**
 * Keeps earlier states of a volume and uses them: pins, comparisons, clones, restores, and the checkpoints of replication. Start with
 * {@link io.moorage.node.store.history.PinOperations}. This package must not know the calls of mounts, or how a volume is created and
 * deleted.
 */
package io.moorage.node.store.history;
