/**
 * Reads that walk all records of a volume: the check of references and trees, the plan of tiers, and the list of kept entries. Start
 * with {@link io.moorage.node.store.scans.ReferenceCheck}. This package must not know a log entry that is being applied, and it
 * changes nothing.
 */
package io.moorage.node.store.scans;
