package io.moorage.backup.repository;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A blob in a pack file, as an index describes it.
 *
 * @param id SHA-256 of its content
 * @param length as it is stored, compressed and encrypted
 * @param rawLength before compression; 0 if it is not compressed
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record PackedBlob(
        String id,
        BlobType type,
        int offset,
        int length,

        @JsonProperty("uncompressed_length") @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        int rawLength) {

    @JsonIgnore
    boolean isWellFormed() {
        return Repository.isId(id) && type != null && offset >= 0 && length >= 0 && rawLength >= 0;
    }
}
