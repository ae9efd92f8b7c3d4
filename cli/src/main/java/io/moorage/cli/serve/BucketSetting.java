package io.moorage.cli.serve;

import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.cli.serve.SettingSource.Setting;
import io.moorage.cli.terminal.Failure;
import io.moorage.client.VolumeRef;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A bucket that {@code moorage serve} creates, written NAME[:public][:versioning][:lock]. Object Lock includes versioning.
 *
 * @param anonymous what everybody may do without a key: any of public, download and upload, in this order
 */
record BucketSetting(String name, List<String> anonymous, boolean hasVersioning, boolean hasLock) {
    static final String UPLOAD = "upload";

    private static final String DOWNLOAD = "download";
    private static final String PUBLIC = "public";
    private static final int MAX_BUCKETS = 100;
    private static final List<String> OPTIONS = List.of(PUBLIC, "versioning", "lock");

    /** The policies of {@code mc anonymous set}. Its "public" also lets everybody write. */
    private static final Map<String, List<String>> MINIO_POLICIES = Map.of(
            "",
            List.of(),
            "none",
            List.of(),
            "private",
            List.of(),
            DOWNLOAD,
            List.of(DOWNLOAD),
            UPLOAD,
            List.of(UPLOAD),
            PUBLIC,
            List.of(DOWNLOAD, UPLOAD));

    /** @throws Failure that names the bucket and the remedy */
    static List<BucketSetting> parseAll(Setting setting) {
        return parse(setting, setting.items(), (item, options) -> {
            if (!OPTIONS.containsAll(options)) {
                throw setting.refuse("write '" + item + "' as NAME with any of :public, :versioning and :lock");
            }
            return options;
        });
    }

    /** Reads MINIO_DEFAULT_BUCKETS of Bitnami's image: NAME[:POLICY], separated by commas, semicolons or blanks. */
    static List<BucketSetting> parseBitnamis(Setting setting) {
        List<String> items = new Setting(setting.name(), setting.text().replace(';', ',')).items();
        return parse(
                setting,
                items.stream().distinct().toList(),
                (item, options) -> Optional.ofNullable(MINIO_POLICIES.get(String.join(":", options)))
                        .orElseThrow(() -> setting.refuse(
                                "write '" + item + "' as NAME, or with one of :none, :download, :upload and :public")));
    }

    /** @param checked returns the options for an item and the words after its name */
    private static List<BucketSetting> parse(
            Setting setting, List<String> items, BiFunction<String, List<String>, List<String>> checked) {
        if (items.size() > MAX_BUCKETS) {
            throw Failure.usage(setting.name() + " has " + items.size() + " buckets; name at most " + MAX_BUCKETS
                    + ", and create the others with `moorage volume create`");
        }
        Map<String, BucketSetting> byName = new LinkedHashMap<>();
        for (String item : items) {
            List<String> parts = List.of(item.split(":", -1));
            String name = parts.get(0);
            if (!BucketRegistry.isValidName(name) || name.equals(VolumeRef.SYSTEM)) {
                throw setting.refuse("'" + name
                        + "' cannot name a bucket: use 3 to 63 of a-z, 0-9, '-' and '.', with a letter or digit at"
                        + " both ends and beside each '.', and neither an IP address nor 'system'");
            }
            if (byName.put(name, of(name, checked.apply(item, parts.subList(1, parts.size())))) != null) {
                throw setting.refuse("it names '" + name + "' twice; keep one");
            }
        }
        return List.copyOf(byName.values());
    }

    static BucketSetting of(String name, List<String> options) {
        boolean hasLock = options.contains("lock");
        return new BucketSetting(
                name,
                Stream.of(PUBLIC, DOWNLOAD, UPLOAD).filter(options::contains).toList(),
                hasLock || options.contains("versioning"),
                hasLock);
    }

    /** The options, each with a colon before it. */
    String options() {
        return anonymous.stream().map(option -> ":" + option).collect(Collectors.joining())
                + (hasVersioning ? ":versioning" : "")
                + (hasLock ? ":lock" : "");
    }

    /** The bucket policy; "" for a private bucket. With public, everybody may read objects, but not list them. */
    String policy() {
        List<String> statements = new ArrayList<>();
        Set<String> ofBucket = new TreeSet<>();
        Set<String> ofObjects = new TreeSet<>();
        if (anonymous.contains(PUBLIC) || anonymous.contains(DOWNLOAD)) {
            ofObjects.add("GetObject");
        }
        if (anonymous.contains(DOWNLOAD)) {
            ofBucket.addAll(List.of("GetBucketLocation", "ListBucket"));
        }
        if (anonymous.contains(UPLOAD)) {
            ofBucket.addAll(List.of("GetBucketLocation", "ListBucketMultipartUploads"));
            ofObjects.addAll(List.of("PutObject", "DeleteObject", "AbortMultipartUpload", "ListMultipartUploadParts"));
        }
        // `mc anonymous get` sees a kind of access only if one statement has all its actions.
        allow(ofBucket, "").ifPresent(statements::add);
        allow(ofObjects, "/*").ifPresent(statements::add);
        return statements.isEmpty()
                ? ""
                : "{\"Version\":\"2012-10-17\",\"Statement\":[" + String.join(",", statements) + "]}";
    }

    private Optional<String> allow(Set<String> actions, String keys) {
        String names = actions.stream().map(action -> "\"s3:" + action + "\"").collect(Collectors.joining(","));
        return actions.isEmpty()
                ? Optional.empty()
                : Optional.of("{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":"
                        + (actions.size() == 1 ? names : "[" + names + "]") + ",\"Resource\":\"arn:aws:s3:::" + name
                        + keys + "\"}");
    }
}
