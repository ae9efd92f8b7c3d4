/**
 * Calls API servers in the protocol of mount.proto: retries, idempotency keys, the session, and errors as errno. Start at {@link
 * io.moorage.mount.remote.MountClient}. The package knows nothing of FUSE.
 */
package io.moorage.mount.remote;
