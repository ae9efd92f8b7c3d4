/**
 * The commands on whole volumes: create, change, delete, and migrate to another group. Start with
 * {@link io.moorage.node.store.volumes.VolumeManagement}. This package must not know the calls of mounts.
 */
package io.moorage.node.store.volumes;
