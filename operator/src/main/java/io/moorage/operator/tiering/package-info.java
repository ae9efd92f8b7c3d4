/**
 * Moves extents to cold stores and back. Start with {@link io.moorage.operator.tiering.ColdTierTasks}. It works on the volumes that the storage
 * nodes have, also on those without a Volume, and knows neither entries nor the format of objects.
 */
package io.moorage.operator.tiering;
