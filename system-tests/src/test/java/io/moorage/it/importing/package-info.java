/** Tests imports from real stores into {@code moorage serve}. Start with {@code ImportIT}. */
package io.moorage.it.importing;
