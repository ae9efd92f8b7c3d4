package io.moorage.it.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.cli.MoorageCommand;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.mounts.MountCalls;
import io.moorage.it.s3.S3Clients;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.RemoveCall;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.Tag;

/** A name that one API can create, every other can list, read and delete. */
@NullMarked
@ExtendWith(S3Fixture.class)
class NamesAcrossApisTest {

    private static final String TREE = "names-tree";
    private static final String FLAT = "names-flat";
    private static final String DEEP = ("d".repeat(255) + "/").repeat(4);

    /** @param creators initials of the APIs that can create it */
    private record Name(String volume, String key, String creators) {
        String content() {
            return "content " + key.hashCode();
        }
    }

    private static final List<Name> NAMES = List.of(
            new Name(TREE, "back\\slash %41+%?#&<\"*: ", "MSRK"),
            new Name(TREE, " dot.", "MSRK"),
            new Name(TREE, "non" + (char) 0xFFFE + (char) 0xFFFF + (char) 0xFDD0 + "0041" + (char) 0x2028, "MSRK"),
            new Name(TREE, "line\nfeed\r\t\n", "MSK"),
            new Name(TREE, "control\1\33[2J\177\205", "MSK"),
            new Name(TREE, DEEP + "f".repeat(100), "MK"),
            new Name(TREE, DEEP + "e/" + "é".repeat(127), "MK"),
            new Name(FLAT, "/a//b", "SK"),
            new Name(FLAT, "a/./b/../c", "SK"),
            new Name(FLAT, "..", "K"),
            new Name(FLAT, "../".repeat(6) + "up", "K"),
            new Name(FLAT, "k".repeat(1280), "K"));

    @TempDir
    static Path directory;

    private static S3Client s3;
    private static RestClient rest;
    private static MountCalls mount;
    private static long root;

    @BeforeAll
    static void createVolumes() throws Exception {
        s3 = S3Clients.of(S3Fixture.alice(), S3Fixture.endpoint()).build();
        rest = new RestClient(S3Fixture.api().toString());
        S3Fixture.volume(FLAT);
        S3Fixture.volume(TREE);
        new AccessKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret()).write(directory.resolve("key"));
        moorage("volume", "set", TREE, "--mountable");
        mount = new MountCalls(S3Fixture.api(), S3Fixture.alice(), TREE, "");
        root = mount.open();
        long parent = root;
        for (String part : (DEEP + "e").split("/", -1)) {
            parent = mount.create(parent, part, FileModes.DIRECTORY | 0755);
        }
    }

    @AfterAll
    static void close() {
        s3.close();
    }

    static Stream<Arguments> pairs() {
        return Stream.of("Mount", "S3", "REST", "KV")
                .flatMap(creator -> Stream.of("Mount", "S3", "S3 batch", "REST", "KV", "command")
                        .filter(reader -> !reader.equals(creator))
                        .map(reader -> Arguments.of(creator, reader)));
    }

    @ParameterizedTest(name = "{0} creates, {1} reads")
    @MethodSource("pairs")
    void listsReadsAndDeletes(String creator, String reader) throws Exception {
        for (Name name : NAMES) {
            boolean hasNoPath = reader.equals("Mount") && name.volume().equals(FLAT);
            // The HTTP server refuses a path that leads above its root.
            boolean leavesRoot = reader.equals("S3") && name.key().startsWith("../");
            if (name.creators().contains(creator.substring(0, 1)) && !hasNoPath && !leavesRoot) {
                create(creator, name);
                switch (reader) {
                    case "Mount" -> consumeByMount(name);
                    case "S3" -> consumeByS3(name);
                    case "S3 batch" -> consumeByBatch(name);
                    case "REST" -> consumeByJson(files(name), files(name) + "?recursive=true&prefix=", name);
                    case "KV" -> consumeByJson(keys(name), keys(name) + "?prefix=", name);
                    default -> consumeByCommand(name);
                }
                RestClient.assertStatus(rest.send("GET", files(name) + encoded(name), null), 404);
            }
        }
    }

    private static String files(Name name) {
        return "/storage/volumes/" + name.volume() + "/files/";
    }

    private static String keys(Name name) {
        return "/kv/" + name.volume() + "/";
    }

    private static String encoded(Name name) {
        return PercentCoding.encode(name.key());
    }

    private static void create(String creator, Name name) throws Exception {
        switch (creator) {
            case "Mount" ->
                mount.write(
                        mount.create(parent(name), last(name), FileModes.REGULAR | 0644),
                        0,
                        name.content().getBytes(UTF_8));
            case "S3" ->
                s3.putObject(b -> b.bucket(name.volume()).key(name.key()), RequestBody.fromString(name.content()));
            case "REST" -> RestClient.assertStatus(rest.send("PUT", files(name) + encoded(name), name.content()), 201);
            default -> RestClient.assertStatus(rest.send("PUT", keys(name) + encoded(name), name.content()), 201);
        }
    }

    private static long parent(Name name) throws Exception {
        List<String> parts = List.of(name.key().split("/", -1));
        long id = root;
        for (String part : parts.subList(0, parts.size() - 1)) {
            id = mount.lookup(id, part).getPosix().getFileId();
        }
        return id;
    }

    private static String last(Name name) {
        return name.key().substring(name.key().lastIndexOf('/') + 1);
    }

    private static void consumeByMount(Name name) throws Exception {
        long parent = parent(name);
        assertThat(mount.names(FileRef.newBuilder().setId(parent))).contains(last(name));
        assertThat(mount.read(mount.lookup(parent, last(name)).getPosix().getFileId(), 0, 100))
                .asString(UTF_8)
                .isEqualTo(name.content());
        mount.ok(MountRequest.newBuilder()
                .setRemove(RemoveCall.newBuilder().setDirectoryId(parent).setName(last(name))));
    }

    private static void consumeByS3(Name name) {
        String bucket = name.volume();
        String key = name.key();
        assertThat(s3.listObjects(b -> b.bucket(bucket).prefix(key).marker(key).encodingType(EncodingType.URL))
                        .contents())
                .isEmpty();
        assertThat(s3.headObject(b -> b.bucket(bucket).key(key)).contentLength())
                .isEqualTo(name.content().length());
        assertThat(s3.getObjectAsBytes(b -> b.bucket(bucket).key(key)).asUtf8String())
                .isEqualTo(name.content());
        s3.putObjectTagging(b -> b.bucket(bucket)
                .key(key)
                .tagging(t -> t.tagSet(Tag.builder().key("a").value("b").build())));
        assertThat(s3.getObjectTagging(b -> b.bucket(bucket).key(key)).tagSet()).hasSize(1);
        s3.copyObject(b ->
                b.sourceBucket(bucket).sourceKey(key).destinationBucket(FLAT).destinationKey("copy"));
        assertThat(s3.getObjectAsBytes(b -> b.bucket(FLAT).key("copy")).asUtf8String())
                .isEqualTo(name.content());
        s3.deleteObject(b -> b.bucket(bucket).key(key));
    }

    private static void consumeByBatch(Name name) {
        assertThat(s3
                        .listObjectsV2Paginator(b -> b.bucket(name.volume())
                                .prefix(name.key())
                                .maxKeys(1)
                                .encodingType(EncodingType.URL))
                        .contents()
                        .stream()
                        .map(S3Object::key))
                .containsExactly(name.key());
        assertThat(s3.deleteObjects(b -> b.bucket(name.volume())
                                .delete(d -> d.objects(ObjectIdentifier.builder()
                                        .key(name.key())
                                        .build())))
                        .deleted())
                .hasSize(1);
    }

    private static void consumeByJson(String base, String listing, Name name) throws Exception {
        List<String> listed = new ArrayList<>();
        RestClient.json(rest.send("GET", listing + encoded(name), null))
                .path("items")
                .forEach(item -> listed.add(item.path("key").asText()));
        assertThat(listed).containsExactly(name.key());
        HttpResponse<byte[]> read = rest.send("GET", base + encoded(name), null);
        assertThat(RestClient.text(read)).isEqualTo(name.content());
        assertThat(rest.send("DELETE", base + encoded(name), null).statusCode()).isIn(200, 204);
    }

    private static void consumeByCommand(Name name) {
        assertThat(moorage("ls", "-R", name.volume() + ":").lines()).contains(TerminalText.escape(name.key()));
        String place = name.volume() + ":/" + name.key();
        assertThat(moorage("cat", place)).isEqualTo(name.content());
        moorage("rm", "-r", place);
    }

    private static String moorage(String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(output, true, UTF_8);
        int exitCode = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), printer, printer, false),
                Map.of(
                        "MOORAGE_API",
                        S3Fixture.api().toString(),
                        "MOORAGE_CREDENTIALS",
                        directory.resolve("key").toString()),
                arguments);
        assertThat(exitCode).as(output.toString(UTF_8)).isZero();
        return output.toString(UTF_8);
    }
}
