/**
 * The ETags and checksums of S3 objects: how they are computed, and how an entry stores them. API servers and imports share them. Start
 * with {@link io.moorage.admin.checksum.ContentFacts}. This package knows nothing of HTTP.
 */
package io.moorage.admin.checksum;
