package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.moorage.backup.repository.FuzzedRepository;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.it.fuzz.FuzzTarget;
import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The files of a restic repository, which other programs write too. The first line of an input names a kind of file, and the rest is its
 * plain text. Opening the repository and reading a whole backup fails only with an IOException. Each blob that is read has its hash.
 */
@NullMarked
public final class ResticTarget implements FuzzTarget {

    private static final String TREE = "tree";
    private static final String TIMES = "\"mtime\":\"2020-01-01T00:00:00Z\",\"ctime\":\"2020-01-01T00:00:00+01:00\"";

    @Override
    public List<byte[]> seeds() {
        FuzzedRepository repository = new FuzzedRepository();
        byte[] volume = volume(repository);
        List<byte[]> seeds = new ArrayList<>(List.of(Bytes.concat(utf8(TREE + "\n"), volume)));
        repository
                .files(top(repository, volume))
                .forEach((kind, content) -> seeds.add(Bytes.concat(utf8(kind + "\n"), content)));
        return seeds;
    }

    /** Adds the blobs of a volume, and returns its tree. */
    private static byte[] volume(FuzzedRepository repository) {
        String content = repository.add(utf8("hello"));
        String below = repository.add(utf8("{\"nodes\":[{\"name\":\"%2E\",\"type\":\"fifo\"," + TIMES + "}]}"));
        return utf8("""
                {"nodes":[{"name":"a","type":"file","mode":420,%1$s,"inode":7,"size":5,"content":["%2$s"],"moorage_blob_digest":true,
                "extended_attributes":[{"name":"user.moorage.entry","value":""}]},
                {"name":"%%part-1","type":"dir",%1$s,"subtree":"%3$s"},
                {"name":"b%%dir","moorage_name":"b","type":"dir",%1$s,"subtree":"%3$s","extended_attributes":[]},
                {"name":"l","type":"symlink",%1$s,"linktarget":"a","linktarget_raw":"/w==","moorage_entry":""}]}""".formatted(TIMES, content, below));
    }

    private static String top(FuzzedRepository repository, byte[] volume) {
        return repository.add(utf8("{\"nodes\":[{\"name\":\"v\",\"type\":\"dir\"," + TIMES + ",\"subtree\":\""
                + repository.add(volume) + "\"}]}"));
    }

    @Override
    public boolean check(byte[] input) {
        int lineEnd = Bytes.indexOf(input, (byte) '\n');
        String kind = new String(input, 0, Math.max(0, lineEnd), StandardCharsets.UTF_8);
        byte[] content = Arrays.copyOfRange(input, lineEnd + 1, input.length);
        FuzzedRepository files = new FuzzedRepository();
        byte[] volume = volume(files);
        files.replace(kind, content);
        List<String> damaged = new ArrayList<>();
        try (Repository repository = files.open(top(files, kind.equals(TREE) ? content : volume))) {
            for (StoredBackup backup : repository.backups()) {
                read(repository, TreeReader.of(repository, backup, "", damaged::add));
            }
            return damaged.isEmpty() && repository.damagedMetadata().isEmpty();
        } catch (IOException e) {
            assertThat(e).message().isNotBlank();
            return false;
        }
    }

    /** Asks each node what a restore and the next backup ask it. */
    private static void read(Repository repository, TreeReader tree) throws IOException {
        while (tree.peek().isPresent()) {
            TreeNode node = tree.peek().orElseThrow().node();
            Entry same =
                    node.entry().toBuilder().setVersion(7).setSize(node.size()).build();
            assertThat(!node.hasVersionOf(same) || node.inode().intValue() == 7).isTrue();
            assertThat(node.target().isEmpty() || !node.isDirectory()).isTrue();
            for (String blob : node.content() == null ? List.<String>of() : node.content()) {
                assertThat(Hashing.sha256().hashBytes(repository.load(blob))).hasToString(blob);
            }
            tree.advance();
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
