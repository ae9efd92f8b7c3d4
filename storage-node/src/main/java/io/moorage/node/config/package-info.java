/**
 * The configuration of a storage node: {@link io.moorage.node.config.NodeConfig} reads, checks and holds it, and has all keys,
 * defaults and ranges. It knows no other package of the node.
 *
 * <p>To add a key, add a component to a record in {@code NodeConfig}, and read it in {@code NodeConfig.build} with a
 * description for the reference. On Kubernetes it can then be set in {@code spec.config} of a StorageCluster.
 */
package io.moorage.node.config;
