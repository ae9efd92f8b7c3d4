/**
 * The CSI driver, by which pods mount volumes. Start reading at {@link io.moorage.mount.csi.CsiMain}; docs/development/design/mounts.md has
 * the reasons.
 *
 * <p>The controller turns claims into Volumes and StorageUsers, and VolumeSnapshots into Snapshots. It reads no Secret and no data. The node
 * plugin and the mount daemon run on each machine. They do not know the Kubernetes API: the kubelet passes the credentials of a claim with each call.
 */
@NullMarked
package io.moorage.mount.csi;

import org.jspecify.annotations.NullMarked;
