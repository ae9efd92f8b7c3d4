package io.moorage.api.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.errors.Problem;
import io.moorage.client.volume.FileBatches.SmallFile;
import io.moorage.it.fuzz.FuzzTarget;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.PosixFields;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The body of a batch, and the header X-Moorage-Posix. Only a Problem refuses one. An accepted file has a key that stays inside its
 * directory, properties that are safe in headers, and attributes that a mount could have set.
 */
@NullMarked
public final class BatchesTarget implements FuzzTarget {

    @Override
    public List<byte[]> seeds() {
        return FuzzTarget.utf8("""
                {"files":[{"key":"a/b.txt","content":"aGVsbG8=","contentType":"text/plain",
                "sha256":"LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=","metadata":{"mode":"0640","mtime":"2001-02-03T04:05:06.7Z"}},
                {"key":"a/","posix":{"uid":7,"gid":4294967294,"attributes":{"user.by":"YWRh","user.\\u00e4":""}}}]}""", "{\"uid\":0,\"gid\":1,\"attributes\":{\"user.%C3%A4\":\"AA==\"}}");
    }

    @Override
    public boolean check(byte[] input) throws IOException {
        boolean isHeader = checkHeader(new String(input, StandardCharsets.ISO_8859_1));
        try {
            for (BatchFile file : BatchFile.of(BatchFile.parse(input))) {
                checkFile(file.check(Instant.EPOCH));
            }
            return true;
        } catch (Problem e) {
            return isHeader;
        }
    }

    private static boolean checkHeader(String value) throws IOException {
        try {
            checkFields(PosixBody.ofHeader(value).toFields("a", List.of(), Instant.EPOCH));
            return true;
        } catch (Problem e) {
            return false;
        }
    }

    private static void checkFile(SmallFile file) {
        String key = file.options().key();
        assertThat("/" + key + "/").doesNotContain("/../", "/./", "\0", "\n").doesNotStartWith("//");
        assertThat(new String(key.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8))
                .isEqualTo(key);
        assertThat(file.options().contentType()).doesNotContain("\r", "\n");
        file.options().metadata().forEach(item -> assertThat(item.getName()).doesNotContain("\r", "\n", ":", " "));
        checkFields(file.options().posix());
    }

    private static void checkFields(PosixFields fields) {
        assertThat(FileModes.type(fields)).isIn(0, FileModes.REGULAR, FileModes.DIRECTORY);
        assertThat(fields.getAttributesList().stream()
                        .map(ExtendedAttribute::getName)
                        .toList())
                .isSorted()
                .doesNotHaveDuplicates()
                .allMatch(name -> name.startsWith("user.") && name.indexOf(0) < 0);
    }
}
