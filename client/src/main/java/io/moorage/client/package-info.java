/**
 * The client library: everything that reads or writes a storage cluster goes through it.
 *
 * <p>Start with {@link io.moorage.client.volume.MoorageClient}. {@link io.moorage.client.volume.VolumeStore} has the entries of a
 * volume as files, {@link io.moorage.client.VersionedStore} their versions and what S3 adds,
 * {@link io.moorage.client.kv.Kv} the same entries as keys and values. Below them, {@code rpc} routes and retries calls,
 * {@code transfer} moves bulk data, and {@code cluster} describes nodes and groups. Managing them is the task of the module
 * {@code admin}. The library knows nothing of Kubernetes, HTTP or S3.
 *
 * <p>This package has the types that the other packages share, such as options and errors. It depends on none of them.
 */
package io.moorage.client;
