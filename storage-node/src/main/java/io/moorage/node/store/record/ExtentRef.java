package io.moorage.node.store.record;

import org.jspecify.annotations.NullMarked;

/**
 * A reference from the state to an extent in extent files.
 *
 * @param volumeId id of the volume; for extents of other groups' volumes the owner id
 * @param storedLength bytes of the whole extent
 * @param crc32c of the whole extent
 */
@NullMarked
public record ExtentRef(long volumeId, long idHigh, long idLow, int storedLength, int crc32c) {}
