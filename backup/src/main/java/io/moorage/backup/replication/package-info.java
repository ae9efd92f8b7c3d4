/**
 * Sends the changes of a volume to a second site: a standby volume of another cluster, or a bucket. Start with
 * {@link io.moorage.backup.replication.ReplicationSender}. This package knows nothing of Kubernetes.
 */
package io.moorage.backup.replication;
