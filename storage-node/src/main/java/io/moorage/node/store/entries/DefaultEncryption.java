package io.moorage.node.store.entries;

import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.Transact;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Enforces the default encryption of a volume. Only clients have the cluster's keys, so they encrypt. This class refuses commands whose
 * bytes are plain, and marks a file as encrypted when all of its bytes are.
 *
 * <p>The rule is about the bytes that enter a volume. Those that it had before stay as they are, so a file may have both kinds.
 */
@NullMarked
public final class DefaultEncryption {
    private DefaultEncryption() {}

    public static boolean applies(VolumeState volume, int format) {
        return format >= StoreFormat.RULES && EntryEncryption.isRequired(volume.spec);
    }

    /**
     * Checks a command for a volume to which the rule applies.
     *
     * @throws Refusal CONFLICT if the client can encrypt the bytes and send them again; INVALID_ARGUMENT if they are values of keys
     */
    public static void check(String volume, Command command) {
        Transact transact = command.getTransact();
        if (Stream.concat(transact.getSuccessList().stream(), transact.getOtherwiseList().stream())
                .anyMatch(operation -> operation.hasIncrement()
                        || !operation.getPut().getValue().isEmpty())) {
            throw Refusal.invalid("volume '" + volume
                    + "' has a default encryption with a key of the cluster, which cannot protect the values of"
                    + " keys; write them as files, or use an encrypted volume without such a default");
        }
        if (contents(command).anyMatch(content -> !isEncrypted(content, name -> !name.isEmpty()))) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_CONFLICT,
                    "volume '" + volume + "' has got a default encryption, and the bytes lack it; send them again");
        }
    }

    private static Stream<Content> contents(Command command) {
        Put put = command.getPut();
        boolean isExempt = EntryEncryption.isSealed(put.getAttributesList())
                || FileModes.isLinkTarget(
                        put.getPosix(),
                        put.getContent().hasStored()
                                ? -1
                                : put.getContent().getInline().size());
        return command.hasPut() && isExempt ? Stream.empty() : CommandTraits.of(command).contents().stream();
    }

    private static boolean isEncrypted(Content content, Predicate<String> isKeyName) {
        return content.getInline().isEmpty()
                && content.getStored().getExtentsList().stream()
                        .allMatch(extent -> extent.getHole()
                                || isKeyName.test(extent.getForm().getKeyName()));
    }

    /** Whether content may be added to a file without making its attribute untrue. */
    public static boolean fits(Entry file, Content content) {
        List<MetadataItem> attributes = file.getAttributesList();
        return EntryEncryption.find(attributes).isEmpty()
                || (!EntryEncryption.isSealed(attributes)
                        && isEncrypted(content, EntryEncryption.keyName(attributes)::equals));
    }

    /** Gives a file the attribute of its encryption, unless it has one. The content must be all the bytes that it has. */
    public static void mark(VolumeState volume, int format, Entry.Builder file, Content content) {
        if (applies(volume, format)) {
            mark(
                    volume,
                    file,
                    content.getStored().getExtentsList().stream()
                            .filter(extent -> !extent.getHole())
                            .map(extent -> extent.getForm().getKeyName()));
        }
    }

    /** Like the other {@code mark}, for a file that takes its bytes from other entries. */
    public static void mark(VolumeState volume, int format, Entry.Builder file, List<Entry> sources) {
        if (applies(volume, format)) {
            mark(
                    volume,
                    file,
                    sources.stream()
                            .filter(source -> ExtentLists.allocatedBytes(source.getExtentsList()) > 0)
                            .map(source -> EntryEncryption.keyName(source.getAttributesList())));
        }
    }

    private static void mark(VolumeState volume, Entry.Builder file, Stream<String> keysOfBytes) {
        List<String> keys = keysOfBytes.distinct().toList();
        if (keys.size() != 1
                || keys.get(0).isEmpty()
                || EntryEncryption.find(file.getAttributesList()).isPresent()) {
            return;
        }
        MetadataItem attribute =
                EntryEncryption.attribute(volume.spec.getDefaultEncryption().getKms(), keys.get(0), file.getSize());
        long bytes = Stream.concat(Stream.of(attribute), file.getAttributesList().stream())
                .mapToLong(item ->
                        item.getNameBytes().size() + item.getValueBytes().size())
                .sum();
        if (bytes <= StoreLimits.MAX_ATTRIBUTE_BYTES) {
            long before = file.getAttributesList().stream()
                    .filter(item -> item.getName().compareTo(attribute.getName()) < 0)
                    .count();
            file.addAttributes((int) before, attribute);
        }
    }
}
