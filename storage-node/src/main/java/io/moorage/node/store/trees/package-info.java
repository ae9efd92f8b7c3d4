/**
 * Keeps the keys of a mountable volume a tree with file ids, POSIX fields and hard links, whichever command changes them. Start with
 * {@link io.moorage.node.store.trees.FileTree}. This package must not know how a command is carried out.
 */
package io.moorage.node.store.trees;
