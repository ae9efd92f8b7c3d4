/**
 * What the mover shares with those who ask it for work. The operator and API servers call it with {@link
 * io.moorage.admin.jobs.MoverClient}, and put its answers into words with {@link io.moorage.admin.jobs.JobText}. {@link
 * io.moorage.admin.jobs.RetentionRules} chooses the snapshots and backups to keep, and {@link
 * io.moorage.admin.jobs.DeletionLog} logs their automatic deletion. This package runs no job.
 */
package io.moorage.admin.jobs;
