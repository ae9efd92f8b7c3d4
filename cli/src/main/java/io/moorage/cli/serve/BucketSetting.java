package io.moorage.cli.serve;

import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.cli.Failure;
import io.moorage.cli.serve.SettingSource.Setting;
import io.moorage.client.VolumeRef;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A bucket that {@code moorage serve} creates, written NAME[:public][:versioning][:lock]. Object Lock includes versioning. */
record BucketSetting(String name, boolean isPublic, boolean hasVersioning, boolean hasLock) {
    private static final int MAX_BUCKETS = 100;
    private static final List<String> OPTIONS = List.of("public", "versioning", "lock");

    /** @throws Failure that names the bucket and the remedy */
    static List<BucketSetting> parseAll(Setting setting) {
        if (setting.items().size() > MAX_BUCKETS) {
            throw Failure.usage(setting.name() + " has " + setting.items().size() + " buckets; name at most "
                    + MAX_BUCKETS + ", and create the others with `moorage volume create`");
        }
        Map<String, BucketSetting> byName = new LinkedHashMap<>();
        for (String item : setting.items()) {
            List<String> parts = List.of(item.split(":", -1));
            String name = parts.get(0);
            if (!BucketRegistry.isValidName(name) || name.equals(VolumeRef.SYSTEM)) {
                throw setting.refuse("'" + name
                        + "' cannot name a bucket: use 3 to 63 of a-z, 0-9, '-' and '.', with a letter or digit at"
                        + " both ends and beside each '.', and neither an IP address nor 'system'");
            }
            List<String> options = parts.subList(1, parts.size());
            if (!OPTIONS.containsAll(options)) {
                throw setting.refuse("write '" + item + "' as NAME with any of :public, :versioning and :lock");
            }
            if (byName.put(name, of(name, options)) != null) {
                throw setting.refuse("it names '" + name + "' twice; keep one");
            }
        }
        return List.copyOf(byName.values());
    }

    static BucketSetting of(String name, List<String> options) {
        boolean hasLock = options.contains("lock");
        return new BucketSetting(name, options.contains("public"), hasLock || options.contains("versioning"), hasLock);
    }

    /** The options, each with a colon before it. */
    String options() {
        return (isPublic ? ":public" : "") + (hasVersioning ? ":versioning" : "") + (hasLock ? ":lock" : "");
    }

    /** The bucket policy of a public bucket: everybody may read its objects, but not list them. */
    String publicPolicy() {
        return "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\","
                + "\"Resource\":\"arn:aws:s3:::" + name + "/*\"}]}";
    }
}
