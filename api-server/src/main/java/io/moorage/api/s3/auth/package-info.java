/**
 * Signatures and policies of S3. {@link io.moorage.api.s3.auth.SignatureV4Verifier} turns a
 * signature into a caller; {@link io.moorage.api.s3.auth.BucketPolicy} and {@link io.moorage.api.s3.auth.PostPolicy}
 * decide on what the caller asks for. Every handler gets the authenticated request as an {@link
 * io.moorage.api.s3.auth.S3Exchange}. This package knows neither buckets nor grants: {@link
 * io.moorage.api.s3.bucket.Authorization} combines them with policies.
 */
package io.moorage.api.s3.auth;
