/**
 * What all parts of the store share: the volumes in memory, the group's time, the history window, and a cursor over entries. Start
 * with {@link io.moorage.node.store.state.CommandContext}, which every operation gets, and with {@code Volumes}. This package must not
 * know the packages that carry out commands.
 */
package io.moorage.node.store.state;
