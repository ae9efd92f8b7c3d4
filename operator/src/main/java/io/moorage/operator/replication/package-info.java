/**
 * Gives Volumes their declared role, runs their replication to a second site in the background, and reports it. Start with
 * {@link io.moorage.operator.replication.VolumeSites}. The state is on the storage nodes, so the operator can be killed at any point.
 */
package io.moorage.operator.replication;
