/**
 * Makes the salvaged records of a group's only copy a consistent state, and names what was lost. Start with
 * {@link io.moorage.node.store.repair.StateRepair}. This package must not know the files from which the records were salvaged. No
 * other package of the store may use it.
 */
package io.moorage.node.store.repair;
