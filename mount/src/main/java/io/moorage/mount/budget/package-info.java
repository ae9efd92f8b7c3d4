/**
 * The memory, threads and local disk space that all mounts of a daemon share. Start at {@link io.moorage.mount.budget.DaemonBudget}. The
 * package knows nothing of files.
 */
package io.moorage.mount.budget;
