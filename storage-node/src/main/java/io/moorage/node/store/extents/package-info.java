/**
 * Counts the references to extents, and records where each extent is: in this group, in a data group, or with a volume that lends it.
 * Start with {@link io.moorage.node.store.extents.ExtentReferences}. This package must not know keys, versions or the change feed, and
 * it touches no extent file.
 */
package io.moorage.node.store.extents;
