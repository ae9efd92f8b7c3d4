/**
 * Scrubs: reading everything on a node's disk from time to time, so that data that nobody reads does not decay unnoticed. Start with
 * {@link io.moorage.node.scrub.Scrubber}.
 */
package io.moorage.node.scrub;
