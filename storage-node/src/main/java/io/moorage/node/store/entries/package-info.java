/**
 * Replaces the current entry of a key, and keeps its extents, older versions, history, quota and change feed in step. Start with
 * {@link io.moorage.node.store.entries.CurrentEntries}. This package must not know trees, leases or clones, except through the
 * interfaces in {@code EntryContext}.
 */
package io.moorage.node.store.entries;
