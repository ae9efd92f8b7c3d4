/**
 * Reads and writes the records and ids of S3 versions, and enforces their locks. Start with
 * {@link io.moorage.node.store.versions.VersionRecords}, which defines how a version is stored. This package must not know who
 * replaces a current entry, or why.
 */
package io.moorage.node.store.versions;
