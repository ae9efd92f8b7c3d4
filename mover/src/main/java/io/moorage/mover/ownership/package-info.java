/** Tells the original cluster from a copy of its disks. Start at {@link io.moorage.mover.ownership.SoleOwnership}. It knows nothing of jobs. */
package io.moorage.mover.ownership;
