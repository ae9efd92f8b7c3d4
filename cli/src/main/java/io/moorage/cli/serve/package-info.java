/**
 * {@code moorage serve}: a cluster of one node in one process. Start at {@link io.moorage.cli.serve.ServedCluster}. This package only
 * wires the programs of a cluster together, and turns settings into resources. Rules about data, users and volumes do not belong here.
 */
@NullMarked
package io.moorage.cli.serve;

import org.jspecify.annotations.NullMarked;
