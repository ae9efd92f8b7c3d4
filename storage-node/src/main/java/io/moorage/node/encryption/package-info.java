/**
 * Encrypts the log and the state of a replica ({@code docs/development/design/encryption.md}). Start with
 * {@link io.moorage.node.encryption.NodeKeys}, which holds the keys. This package knows neither Raft nor the wrapping keys.
 */
package io.moorage.node.encryption;
