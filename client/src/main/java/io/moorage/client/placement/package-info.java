/**
 * Keeps the extents that data groups store in step with the home groups of their volumes, and moves extents and volumes between groups.
 *
 * <p>Start with {@link io.moorage.client.placement.ExtentReleases}, which tells data groups what they can free;
 * {@link io.moorage.client.placement.ExtentAudit}, which compares everything; and {@link io.moorage.client.placement.Relocation}.
 * {@link io.moorage.client.placement.VolumeMigration} gives a volume another home group.
 * All of this may stop at any point and be repeated by another process. Nothing here knows Kubernetes.
 */
package io.moorage.client.placement;
