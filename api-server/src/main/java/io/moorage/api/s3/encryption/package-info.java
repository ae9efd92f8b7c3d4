/**
 * Server-side encryption. With a key of the client (SSE-C), objects are sealed before they reach the volume. With one of
 * the cluster (SSE-S3, SSE-KMS), they get an attribute, and the client library encrypts their extents. Start with
 * {@link io.moorage.api.s3.encryption.ObjectEncryption}; the format of sealed objects is described in
 * {@link io.moorage.api.s3.encryption.EncryptedStream}.
 *
 * <p>Keys of a sealed object: the client's or the cluster's key wraps the key of the object; the key of the object derives one
 * key per stream, that is, per upload or part.
 */
package io.moorage.api.s3.encryption;
