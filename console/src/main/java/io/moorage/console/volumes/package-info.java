/** The pages about volumes and their settings. To add a setting, add a line to {@link io.moorage.console.volumes.VolumeSetting#ALL}. */
package io.moorage.console.volumes;
