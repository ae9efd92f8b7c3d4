/**
 * Encrypts the log and the state of a replica ({@code docs/decisions/0045}). Start with {@link io.moorage.node.encryption.NodeKeys}, which
 * holds the keys. This package knows neither Raft nor the wrapping keys.
 */
package io.moorage.node.encryption;
