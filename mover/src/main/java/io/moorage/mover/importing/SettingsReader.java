package io.moorage.mover.importing;

import com.google.protobuf.ByteString;
import io.moorage.admin.jobs.Skips;
import io.moorage.objectstore.S3Source;
import io.moorage.objectstore.S3Source.SourceReply;
import io.moorage.objectstore.S3Source.SourceRequest;
import io.moorage.protocol.v1.ImportBucket;
import io.moorage.protocol.v1.ImportWork;
import io.moorage.protocol.v1.SourceSurvey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Reads the names and settings of a source's buckets, and the users of a MinIO, one bucket in each step. Not thread-safe. */
@NullMarked
final class SettingsReader {
    private static final int MAX_BUCKETS = 10_000;

    /** Half of what the answer to the operator may have. */
    private static final int MAX_BYTES = 32 << 20;

    private static final List<String> SETTINGS = List.of(
            "versioning",
            "object-lock",
            "encryption",
            "policy",
            "lifecycle",
            "cors",
            "tagging",
            "notification",
            "website",
            "publicAccessBlock",
            "replication",
            "acl",
            "logging");

    private static final Pattern RELEASE = Pattern.compile("\"version\":\"(\\d{4}-\\d\\d-\\d\\d)T");

    private final ImportWork work;
    private final SourceSurvey.Builder settings = SourceSurvey.newBuilder();
    private final Queue<String> unread = new ArrayDeque<>();
    private long bytes;

    SettingsReader(S3Source source, ImportWork work) throws IOException {
        this.work = work;
        Set<String> names = new TreeSet<>();
        work.getBucketsList().stream().map(ImportBucket::getName).forEach(names::add);
        if (names.isEmpty()) {
            listBuckets(source, names);
        }
        unread.addAll(names);
    }

    private void listBuckets(S3Source source, Set<String> names) throws IOException {
        // Amazon answers only requests for a page once an account may have more than 10,000 buckets.
        String token = "";
        for (int page = 0; page == 0 || !token.isEmpty(); page++) {
            SourceRequest request = new SourceRequest(
                    "",
                    "",
                    token.isEmpty()
                            ? Map.of("max-buckets", "10000")
                            : Map.of("max-buckets", "10000", "continuation-token", token));
            SourceReply reply = source.read(request);
            if (!reply.isSuccess()) {
                throw source.refusal(request, reply);
            }
            noteServer(reply);
            SourceXml list = SourceXml.parse(reply.body(), "ListAllMyBuckets");
            list.items("Buckets", "Bucket").forEach(bucket -> names.add(bucket.text("Name")));
            token = list.text("ContinuationToken");
            if (names.size() > MAX_BUCKETS || page > MAX_BUCKETS) {
                throw new IOException("the source has more than " + MAX_BUCKETS
                        + " buckets; import them in groups, with spec.buckets");
            }
        }
    }

    /** A proxy may replace the header Server, so the admin API is asked as well. */
    private void noteServer(SourceReply reply) {
        if (reply.header("Server").filter(name -> name.startsWith("MinIO")).isPresent()) {
            settings.setMinio(true);
        }
    }

    /** Returns whether more steps follow. */
    boolean step(S3Source source) throws IOException {
        String name = unread.peek();
        if (name == null) {
            readUsers(source);
            return false;
        }
        boolean isSkipped = new Skips(work.getSkipList()).covers("bucket:" + name);
        SourceSurvey.Bucket bucket =
                isSkipped ? SourceSurvey.Bucket.newBuilder().setName(name).build() : readBucket(source, name);
        if (bytes + bucket.getSerializedSize() > MAX_BYTES) {
            throw new IOException(
                    "the settings of the source's buckets have more than 32 MiB; import them in groups, with spec.buckets");
        }
        bytes += bucket.getSerializedSize();
        settings.addBuckets(bucket);
        unread.remove();
        return true;
    }

    private SourceSurvey.Bucket readBucket(S3Source source, String name) throws IOException {
        SourceSurvey.Bucket.Builder bucket = SourceSurvey.Bucket.newBuilder().setName(name);
        for (String setting : SETTINGS) {
            SourceRequest request = new SourceRequest(name, "", Map.of(setting, ""));
            SourceReply reply = source.read(request);
            noteServer(reply);
            if (reply.errorCode().equals("NoSuchBucket") || reply.status() / 100 == 3) {
                throw source.refusal(request, reply);
            }
            add(bucket, setting, reply);
        }
        SourceReply quota = source.read(admin("get-bucket-quota", Map.of("bucket", name)));
        if (quota.isSuccess() && isJson(quota)) {
            settings.setMinio(true);
        }
        if (settings.getMinio()) {
            add(bucket, "quota", quota);
        }
        return bucket.build();
    }

    private static boolean isJson(SourceReply reply) {
        return reply.header("Content-Type").orElse("").startsWith("application/json")
                && reply.header("ETag").isEmpty();
    }

    private static void add(SourceSurvey.Bucket.Builder bucket, String setting, SourceReply reply) throws IOException {
        if (reply.isSuccess()) {
            String document = new String(reply.body().readAllBytes(), StandardCharsets.UTF_8);
            // Some stores ignore a parameter that they do not know, and list the bucket.
            if (!document.isBlank() && !document.contains("<ListBucketResult")) {
                bucket.putDocuments(setting, document);
            }
        } else if (!saysAbsent(reply)) {
            bucket.putRefusals(setting, reply.describe());
        }
    }

    /** Whether the bucket lacks a setting, or the store does not know it. */
    private static boolean saysAbsent(SourceReply reply) {
        return reply.status() == 404
                || reply.status() == 405
                || reply.status() == 501
                || reply.errorCode().matches("NotImplemented|.*NotFound.*|NoSuch.*");
    }

    private void readUsers(S3Source source) throws IOException {
        if (!settings.getMinio() || new Skips(work.getSkipList()).covers(Skips.ALL_USERS)) {
            return;
        }
        SourceReply reply = source.read(admin("export-iam", Map.of()));
        if (reply.isSuccess()) {
            settings.setUsers(ByteString.readFrom(reply.body()));
            String info =
                    new String(source.read(admin("info", Map.of())).body().readAllBytes(), StandardCharsets.UTF_8);
            RELEASE.matcher(info)
                    .results()
                    .map(found -> found.group(1))
                    .max(String::compareTo)
                    .ifPresent(settings::setMinioRelease);
        } else {
            settings.setUsersRefusal("it answers " + reply.describe());
        }
    }

    private static SourceRequest admin(String call, Map<String, String> query) {
        return new SourceRequest("minio", "admin/v3/" + call, query);
    }

    SourceSurvey result() {
        return settings.build();
    }
}
