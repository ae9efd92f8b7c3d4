/**
 * The commands that name keys: put, append, delete, copy, rename, compose, transactions, and changes of single versions. Start with
 * {@link io.moorage.node.store.operations.EntryOperations}. This package must not know pins, restores or the calls of mounts.
 */
package io.moorage.node.store.operations;
