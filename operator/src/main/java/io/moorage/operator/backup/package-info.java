/**
 * Reconciles Backups, ScheduledBackups and Restores, and fills new Volumes from backups.
 *
 * <p>Start with {@link io.moorage.operator.backup.BackupReconciler}. Copying takes long and is done in the background by
 * {@link io.moorage.operator.backup.CopyTasks}; the module {@code backup} knows how.
 */
package io.moorage.operator.backup;
