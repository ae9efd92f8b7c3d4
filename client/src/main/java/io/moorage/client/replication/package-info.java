/**
 * A volume's side of the replication between two sites. Start with {@link io.moorage.client.replication.RoleChanges}, which decides
 * who may write. This package knows neither Kubernetes nor HTTP; the sender is in the module {@code backup}.
 */
package io.moorage.client.replication;
