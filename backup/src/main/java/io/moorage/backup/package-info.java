/**
 * Copies volumes to a place outside of the cluster, and back.
 *
 * <p>Start with {@link io.moorage.backup.VolumeBackup} and {@link io.moorage.backup.VolumeRestore};
 * {@link io.moorage.backup.InPlaceRestore} restores into a volume that is in use. Both restores write saved versions through
 * {@link io.moorage.backup.VersionRestore}. Each copy advances in the steps of a
 * {@link io.moorage.backup.VolumeCopy}. {@link io.moorage.backup.TreeWriter}
 * turns the sorted keys of a volume into directories, and {@link io.moorage.backup.TreeReader} turns them back. They store them in a
 * {@link io.moorage.backup.repository.Repository}, whose format is that of {@code restic}.
 */
package io.moorage.backup;
