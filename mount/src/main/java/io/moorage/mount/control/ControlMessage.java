package io.moorage.mount.control;

import io.moorage.mount.linux.Descriptor;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.mount.linux.UnixSocket;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.MountInfo;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request of a holder, or an answer or event of a daemon: properties, and perhaps a FUSE descriptor. Each request has a connection of
 * its own. An answer is of the type "ok", or "error" with a kind and a text.
 */
@NullMarked
public final class ControlMessage {
    /** Request with settings. The answer has the MountInfo. */
    public static final String DESCRIBE = "describe";
    /** As DESCRIBE. Only a holder of the last release sends it, for an exclusive mount. */
    public static final String DESCRIBE_EXCLUSIVE = "describe-exclusive";
    /** As DESCRIBE. A daemon of the last release refuses it, because it would ignore {@link MountSettings#writingMachine}. */
    public static final String DESCRIBE_ONE_MACHINE = "describe-one-machine";
    /** Request with settings, facts and a descriptor. For a mount that is served already, it replaces the {@link ApiAccess}. */
    public static final String SERVE = "serve";
    /** Request whose text is an incarnation. The answer has its settings, facts and descriptor. */
    public static final String FETCH = "fetch";
    /** Request whose text is an incarnation. The answer has its status. */
    public static final String STATUS = "status";
    /** Request. The answer's text has the metrics of all mounts, in the format of Prometheus. */
    public static final String METRICS = "metrics";
    /** Request whose text lists the holder's incarnations. The daemon takes others that it does not serve for dead. */
    public static final String PRUNE = "prune";
    /** Request whose text is an incarnation. The daemon stops waiting for the cluster, and drops the unsent writes. */
    public static final String DISCARD = "discard";
    /** Request. The answer's text lists the served incarnations. Events follow until the daemon ends. */
    public static final String WATCH = "watch";

    /** As WATCH, from a process that holds no mount. Its text is MAJOR:MINOR, and the answer lists only the mount of that device. */
    public static final String FOLLOW = "follow";

    /** Request whose text is an incarnation. After up to 10 s, the answer has its status, and as text why earlier changes are not committed. */
    public static final String DRAIN = "drain";

    /** Event whose text is an incarnation, a space, and what the mount before that one has lost. It follows a WARNING. */
    public static final String LOST = "lost";
    /** Event whose text is an incarnation: the file system is gone, and all its writes are committed or refused. Lost changes add a space and a message. */
    public static final String ENDED = "ended";
    /** Event whose text is an incarnation, a space, and a message for the user. */
    public static final String WARNING = "warning";

    public static final String OK = "ok";

    private static final String ERROR = "error";
    private static final String LABEL = "label.";

    private final Properties fields = new Properties();
    private @Nullable Descriptor descriptor;

    public ControlMessage(String type, String text) {
        put("type", type).put("text", text);
    }

    public static Path socketIn(Path stateDirectory) {
        return stateDirectory.resolve("daemon.sock");
    }

    /** Creates a state directory that only this user can enter: it has users' bytes, and its socket hands out credentials. */
    public static void createStateDirectory(Path directory) throws IOException {
        Files.createDirectories(directory);
        if (!Files.getAttribute(directory, "unix:uid").equals(KernelMounts.userId())) {
            throw new IOException("the state directory " + directory + " belongs to another user; choose another one");
        }
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    }

    public static ControlMessage of(MountException failure) {
        return new ControlMessage(ERROR, Reasons.of(failure)).put("kind", failure.kind());
    }

    /** Waits for a message; without a timeout, until the peer ends. The caller must close the message's descriptor. */
    public static ControlMessage receive(UnixSocket socket, @Nullable Duration timeout) throws IOException {
        UnixSocket.Received received = socket.receive(timeout);
        ControlMessage message = new ControlMessage("", "");
        message.descriptor = received.descriptor();
        message.fields.load(
                new StringReader(StandardCharsets.UTF_8.decode(received.bytes()).toString()));
        return message;
    }

    public void send(UnixSocket socket) throws IOException {
        StringWriter text = new StringWriter();
        fields.store(text, null);
        socket.send(text.toString().getBytes(StandardCharsets.UTF_8), descriptor);
    }

    /** Returns this answer, or throws the failure that it reports. */
    public ControlMessage orThrow() throws MountException {
        if (type().equals(ERROR)) {
            throw new MountException(
                    Stream.of(MountException.Kind.values())
                            .filter(kind -> kind.name().equals(get("kind")))
                            .findAny()
                            .orElse(MountException.Kind.FAILED),
                    text());
        }
        return this;
    }

    public String type() {
        return get("type");
    }

    public String text() {
        return get("text");
    }

    /** Returns the text as a list that is separated by spaces. */
    public List<String> words() {
        return text().isEmpty() ? List.of() : List.of(text().split(" ", -1));
    }

    public ControlMessage with(Descriptor connection) {
        descriptor = connection;
        return this;
    }

    public ControlMessage with(MountSettings settings) {
        settings.labels().forEach((name, value) -> put(LABEL + name, value));
        return put("id", settings.id())
                .put("path", settings.path())
                .put("url", settings.access().url())
                .put("certificateAuthority", settings.access().certificateAuthority())
                .put("authorization", settings.access().authorization())
                .put("portOwner", settings.access().portOwner())
                .put("volume", settings.volume())
                .put("state", settings.state())
                .put("directory", settings.directory())
                .put("readOnly", settings.readOnly())
                .put("kernelLocks", settings.kernelLocks())
                .put("exclusiveHolder", settings.exclusiveHolder())
                .put("allowOther", settings.allowOther());
    }

    public ControlMessage with(MountFacts facts) {
        return put("incarnation", facts.incarnation())
                .put("device", facts.device())
                .put("rootId", facts.rootId())
                .put("stateVersion", facts.stateVersion())
                .put("readOnlyReason", facts.readOnlyReason())
                .put("volumeEpoch", facts.volumeEpoch())
                .put("locksAsReader", facts.locksAsReader())
                .put("isEncrypted", facts.isEncrypted())
                .put("stateSecret", facts.stateSecret());
    }

    public ControlMessage with(MountStatus status) {
        return put("served", status.served())
                .put("problem", status.problem())
                .put("failing", status.isFailing())
                .put("unsentBytes", status.unsentBytes())
                .put("readOnlyReason", status.readOnlyReason());
    }

    public ControlMessage with(MountInfo info) {
        return put("info", Base64.getEncoder().encodeToString(info.toByteArray()));
    }

    public Descriptor descriptor() throws IOException {
        if (descriptor == null) {
            throw new IOException("a descriptor of /dev/fuse was lost on its way; raise the limit of open files");
        }
        return descriptor;
    }

    public MountSettings settings() {
        return new MountSettings(
                get("id"),
                Path.of(get("path")),
                new ApiAccess(get("url"), get("certificateAuthority"), get("authorization"), get("portOwner")),
                get("volume"),
                get("state"),
                get("directory"),
                is("readOnly"),
                is("kernelLocks"),
                is("allowOther"),
                get("exclusiveHolder"),
                fields.stringPropertyNames().stream()
                        .filter(name -> name.startsWith(LABEL))
                        .collect(Collectors.toMap(name -> name.substring(LABEL.length()), this::get)));
    }

    public MountFacts facts() {
        return new MountFacts(
                get("incarnation"),
                get("device"),
                number("rootId"),
                number("stateVersion"),
                get("readOnlyReason"),
                number("volumeEpoch"),
                is("locksAsReader"),
                is("isEncrypted"),
                get("stateSecret"));
    }

    public MountStatus status() {
        return new MountStatus(
                is("served"), get("problem"), is("failing"), number("unsentBytes"), get("readOnlyReason"));
    }

    public MountInfo info() throws IOException {
        return MountInfo.parseFrom(Base64.getDecoder().decode(get("info")));
    }

    private ControlMessage put(String name, Object value) {
        fields.setProperty(name, value.toString());
        return this;
    }

    private String get(String name) {
        return fields.getProperty(name, "");
    }

    private boolean is(String name) {
        return Boolean.parseBoolean(get(name));
    }

    private long number(String name) {
        return Long.parseLong(fields.getProperty(name, "0"));
    }
}
