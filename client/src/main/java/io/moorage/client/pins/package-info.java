/**
 * Keeps entries and earlier states readable while they are read. Start with {@link io.moorage.client.pins.PinManager}. This package
 * transfers no content.
 */
package io.moorage.client.pins;
