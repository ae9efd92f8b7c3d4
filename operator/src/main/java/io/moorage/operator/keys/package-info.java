/**
 * Manages the keys of encrypted volumes ({@code docs/development/design/encryption.md}). Start with
 * {@link io.moorage.operator.keys.KeyTasks}. No other part of Moorage sees wrapping keys. All state is in the key rings on the storage
 * nodes, not in Kubernetes.
 */
package io.moorage.operator.keys;
