/**
 * What a holder and a daemon tell each other over the Unix socket in their state directory. Start at {@link
 * io.moorage.mount.control.ControlMessage}. The two may be of different releases, so messages only ever gain fields.
 */
package io.moorage.mount.control;
