/**
 * Imports the buckets of another S3 store ({@code docs/development/design/imports.md}). Start with {@link
 * io.moorage.mover.importing.ImportJob}. A {@code BucketPass} walks the listings of a bucket and of its volume side by side, and a {@code
 * KeyCopy} makes the versions of one key equal. The package knows nothing of Kubernetes, and does not interpret a bucket's settings.
 */
package io.moorage.mover.importing;
