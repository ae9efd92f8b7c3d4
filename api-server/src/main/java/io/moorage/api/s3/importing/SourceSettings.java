package io.moorage.api.s3.importing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlTree;
import io.moorage.crds.BucketImportRules.Destination;
import io.moorage.crds.BucketImportRules.SourceBucket;
import io.moorage.crds.ImportObstacle;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The documents of one bucket of a source, and the obstacles and notes that their translation finds. Not thread-safe. */
@NullMarked
final class SourceSettings {
    /** The status of an Import shows the reasons, and they quote the source's texts. */
    private static final int MAX_CAUSE_LENGTH = 300;

    /** SeaweedFS answers the request for a setting that it does not know with a listing of the bucket. */
    private static final Pattern LISTING = Pattern.compile("\\s*(<\\?xml[^>]*>\\s*)?<ListBucketResult[\\s>/]");

    /** Translates a setting or a part of one. It refuses by throwing {@link S3Exception}, as the parsers of the front end do. */
    @FunctionalInterface
    interface Translator<F, T> {
        Optional<T> apply(F from) throws IOException;
    }

    private final SourceBucket bucket;
    private final Destination destination;
    private final Set<String> asked = new LinkedHashSet<>();
    private final Map<String, String> reasons = new LinkedHashMap<>();
    private final Set<String> notes = new LinkedHashSet<>();

    SourceSettings(SourceBucket bucket, Destination destination) {
        this.bucket = bucket;
        this.destination = destination;
    }

    SourceBucket bucket() {
        return bucket;
    }

    Destination destination() {
        return destination;
    }

    /** Returns empty if the bucket lacks the setting. */
    Optional<String> text(String setting) {
        asked.add(setting);
        return Optional.ofNullable(bucket.documents().get(setting))
                .map(String::strip)
                .filter(text -> !text.isEmpty() && !LISTING.matcher(text).lookingAt());
    }

    /** Translates an XML setting. Returns empty if the bucket lacks it, or if it is an obstacle. */
    <T> Optional<T> read(String setting, String root, String skipping, Translator<XmlTree, T> translator) {
        return text(setting)
                .flatMap(text -> attempt(
                        setting,
                        skipping,
                        text,
                        document -> translator.apply(XmlReader.read(
                                new ByteArrayInputStream(document.getBytes(UTF_8)), root, XmlReader::tree))));
    }

    /** Translates something, and returns empty if that has failed and is an obstacle now. The other parameters are those of {@link #obstruct}. */
    <F, T> Optional<T> attempt(String path, String skipping, F from, Translator<F, T> translator) {
        try {
            return translator.apply(from);
        } catch (S3Exception | IOException e) {
            String cause = Objects.requireNonNullElse(e.getMessage(), "It cannot be read");
            obstruct(
                    path,
                    cause.replace(S3ErrorCode.MALFORMED_XML.message() + ":", "Moorage cannot read it:")
                            .replace(S3ErrorCode.MALFORMED_XML.message(), "It is no well-formed XML"),
                    skipping);
            return Optional.empty();
        }
    }

    /**
     * Records an obstacle. Several with one path become one.
     *
     * @param path the name of a setting, followed by a slash and an id for a part of it
     * @param skipping completes the sentence "If you skip it, "
     */
    void obstruct(String path, String cause, String skipping) {
        String shown = Ascii.truncate(cause, MAX_CAUSE_LENGTH, "...");
        String reason = shown + (shown.endsWith(".") ? "" : ".") + " If you skip it, " + skipping + ".";
        reasons.merge(path, reason, (first, next) -> first.contains(next) ? first : first + " " + next);
    }

    boolean isObstacle(String path) {
        return reasons.containsKey(path);
    }

    /** @param text completes the sentence "In the bucket NAME, " */
    void note(String text) {
        notes.add("In the bucket " + bucket.name() + ", " + text + ".");
    }

    /** Returns the obstacles, with one for each document that no translation has asked for. */
    List<ImportObstacle> obstacles() {
        bucket.documents().keySet().stream()
                .filter(setting -> !asked.contains(setting))
                .sorted()
                .forEach(setting -> obstruct(setting, "Moorage does not know this setting", "the bucket lacks it"));
        return reasons.entrySet().stream()
                .map(each -> new ImportObstacle("setting:" + bucket.name() + "/" + each.getKey(), each.getValue()))
                .toList();
    }

    List<String> notes() {
        return List.copyOf(notes);
    }

    /** Returns the id of a rule or statement, which differs from those that are taken, and adds it to them. Positions count from 1. */
    static String uniqueId(String written, String kind, int position, Set<String> taken) {
        String id = written.isEmpty() ? kind + "-" + position : written;
        while (!taken.add(id)) {
            id += "-" + position;
        }
        return id;
    }
}
