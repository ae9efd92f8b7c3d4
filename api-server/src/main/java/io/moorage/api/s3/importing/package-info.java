/**
 * Translates the bucket settings and the users of another S3 store for an import. Start with
 * {@link io.moorage.api.s3.importing.BucketTranslation}. The operator loads these classes as services and calls them in its own JVM, so they
 * are pure functions: they use the parsers of the S3 front end, but no request, volume or other part of a running server.
 */
package io.moorage.api.s3.importing;
