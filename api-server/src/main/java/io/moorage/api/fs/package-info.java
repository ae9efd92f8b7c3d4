/**
 * The API server's side of mounts: {@code POST /mounts/{volume}}, as mount.proto defines it. Start with {@link io.moorage.api.fs.MountsApi}.
 * The package checks rights and passes calls on. It keeps no state, and knows no rule of the file system: those are in the home group.
 */
package io.moorage.api.fs;
