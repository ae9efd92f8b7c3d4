package io.moorage.it.sweep;

import io.moorage.testkit.DiskDamage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * What was done to one file.
 *
 * @param file relative to the site's root
 * @param bytes how many bytes were changed or removed, from {@code offset}
 * @param size of the file before
 */
@NullMarked
record Damage(FileKind kind, Harm harm, Path file, long offset, long bytes, long size) {
    enum Harm {
        FLIP,
        ZERO,
        CUT,
        DELETE,
        /** Gives the file its earlier content, as a disk that has lost writes does. A file that did not exist then becomes empty. */
        AGE
    }

    private static final int BLOCK = 4096;
    private static final int TABLE_END_BYTES = 8192;
    private static final int MAX_ITEMS_OF_BLOCKS = 400;

    /** Damages a seeded place. The zeros with which Raft logs are preallocated are left out. */
    static Damage inflict(Template template, FileKind kind, Harm harm, Path file, SplittableRandom random)
            throws IOException {
        byte[] content = Files.readAllBytes(template.site.root.resolve(file));
        int used = content.length;
        while (used > 1 && content[used - 1] == 0) {
            used--;
        }
        int offset = (int) (random.nextDouble() * used);
        // Headers and footers are small, and matter most.
        return inflict(
                template,
                kind,
                harm,
                file,
                switch (random.nextInt(8)) {
                    case 0 -> offset % 32;
                    case 1 -> Math.max(0, used - 1 - offset % 32);
                    default -> offset;
                });
    }

    /** Changes the file in place, so that a process that has it open sees the damage. */
    static Damage inflict(Template template, FileKind kind, Harm harm, Path file, long offset) throws IOException {
        Path path = template.site.root.resolve(file);
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            long size = channel.size();
            return switch (harm) {
                case FLIP -> {
                    DiskDamage.flipBit(path, offset);
                    yield new Damage(kind, harm, file, offset, 1, size);
                }
                case ZERO -> {
                    long from = offset / BLOCK * BLOCK;
                    yield new Damage(
                            kind,
                            harm,
                            file,
                            from,
                            channel.write(ByteBuffer.allocate((int) Math.min(BLOCK, size - from)), from),
                            size);
                }
                case CUT -> {
                    channel.truncate(offset);
                    yield new Damage(kind, harm, file, offset, size - offset, size);
                }
                case DELETE -> {
                    Files.delete(path);
                    yield new Damage(kind, harm, file, 0, size, size);
                }
                case AGE -> {
                    Path earlier = template.earlier.resolve(file);
                    byte[] content = Files.exists(earlier) && Files.mismatch(earlier, path) >= 0
                            ? Files.readAllBytes(earlier)
                            : new byte[0];
                    channel.truncate(0).write(ByteBuffer.wrap(content), 0);
                    yield new Damage(kind, harm, file, 0, size, size);
                }
            };
        }
    }

    /** Whether the damage of an only copy can have cost these items. {@code groups} has the home group of each volume. */
    boolean explains(Collection<Item> lost, Map<String, String> groups) {
        return switch (kind.cost) {
            case TRIFLE, NOTHING -> lost.isEmpty();
            case RECORDS ->
                lost.stream().allMatch(item -> file.toString().contains(groups.get(item.volume())))
                        && (!hitsOnlyBlocks() || lost.size() <= MAX_ITEMS_OF_BLOCKS);
            // The damaged range may touch one content at each end. All others must fit into it.
            case CONTENTS ->
                lost.stream().collect(Collectors.toMap(Item::content, Item::size, Math::max)).values().stream()
                                .sorted(Comparator.reverseOrder())
                                .skip(Math.min(2, bytes))
                                .mapToLong(size -> size)
                                .sum()
                        <= bytes;
        };
    }

    /** Whether the damage lies within two data blocks of a table. A table ends with its filter, index and footer. */
    private boolean hitsOnlyBlocks() {
        return kind == FileKind.TABLE && bytes <= BLOCK && offset + bytes + TABLE_END_BYTES < size;
    }

    @Override
    public String toString() {
        return harm + " " + kind + " " + file + " (" + bytes + " bytes from " + offset + ")";
    }
}
