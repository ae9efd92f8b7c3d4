/**
 * The client of a cluster, and the operations on its volumes. Start with {@link io.moorage.client.volume.MoorageClient}, which opens a
 * {@link io.moorage.client.volume.VolumeStore}. No other package of the module depends on this one.
 */
package io.moorage.client.volume;
