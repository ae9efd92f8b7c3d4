package io.moorage.cli.files;

import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.Failure;
import io.moorage.console.web.ShellLine;
import io.moorage.protocol.PointInTime;
import io.moorage.protocol.StoreLimits;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.KeysClient;
import io.moorage.sdk.MoorageApi;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a file or directory in a volume, written VOLUME:PATH, s3://VOLUME/PATH or VOLUME@STATE:PATH. Immutable.
 *
 * @param state the name of a snapshot, or an absolute time; "" for the present state
 * @param key "" for the whole volume; ends with "/" if it is written as a directory
 */
public record RemotePath(String volume, String state, String key) {
    /** VOLUME, and then @STATE, :PATH, both or nothing. */
    private static final Pattern SYNTAX = Pattern.compile("([^:/@]+)(?:@([^:/].*)|(:.*))?", Pattern.DOTALL);

    /** As in the tools of AWS, the key is not percent-encoded. */
    private static final Pattern S3_URL = Pattern.compile("[sS]3://([^:/@]+)(?:/(.*))?", Pattern.DOTALL);

    /** Creates a path in the present state. */
    public RemotePath(String volume, String key) {
        this(volume, "", key);
    }

    /** Parses a path in the present state. @throws Failure if the text is not VOLUME:PATH */
    public static RemotePath parse(String text) {
        RemotePath path = parseSource(text);
        if (!path.state.isEmpty()) {
            throw Failure.usage("'" + text + "' names an earlier state, which can only be read; write "
                    + new RemotePath(path.volume, path.key) + " for the present one");
        }
        return path;
    }

    /** Parses a path whose state, if it may be a name, is a snapshot. @throws Failure if the text is not VOLUME[@STATE]:PATH */
    public static RemotePath parseSource(String text) {
        return parse(text, true, StateNames.offline());
    }

    /** Parses a path that is only read. @throws Failure if the text is not VOLUME[@STATE]:PATH */
    public static RemotePath parseSource(String text, Session session) {
        return parse(text, true, StateNames.of(session));
    }

    /** As {@link #parseSource(String)}, but the colon after a volume may be omitted. */
    public static RemotePath parseVolumeOrPath(String text) {
        return parse(text, false, StateNames.offline());
    }

    /** As {@link #parseSource(String, Session)}, but the colon after a volume may be omitted. */
    public static RemotePath parseVolumeOrPath(String text, Session session) {
        return parse(text, false, StateNames.of(session));
    }

    static RemotePath parse(String text, boolean needsColon, StateNames states) {
        if (text.startsWith("s3://") || text.startsWith("S3://")) {
            Matcher url = S3_URL.matcher(text);
            if (!url.matches()) {
                throw notAPath(text);
            }
            return new RemotePath(url.group(1), url.group(2) == null ? "" : url.group(2));
        }
        Matcher parts = SYNTAX.matcher(text);
        if (!parts.matches()) {
            throw notAPath(text);
        }
        String volume = parts.group(1);
        String state = "";
        String rest = parts.group(3) == null ? "" : parts.group(3);
        if (parts.group(2) != null) {
            int length = states.length(volume, parts.group(2));
            state = parts.group(2).substring(0, length);
            rest = parts.group(2).substring(length);
        }
        if (needsColon && rest.isEmpty() || state.contains("/") && !PointInTime.isTime(state)) {
            throw notAPath(text);
        }
        // Keys are relative to the volume, but people also write photos:/a.jpg.
        return new RemotePath(volume, states.resolve(volume, state), rest.replaceFirst("^:/?", ""));
    }

    private static Failure notAPath(String text) {
        return Failure.usage(
                "'" + text
                        + "' does not name a volume; write VOLUME:PATH, as in photos:2026/a.jpg. `put` and `get` copy files from and to this machine");
    }

    /** Returns the files of this volume, in this state. */
    public FilesClient files(MoorageApi api) {
        FilesClient files = api.files(volume);
        return state.isEmpty() ? files : PointInTime.isTime(state) ? files.at(moment()) : files.inSnapshot(state);
    }

    public KeysClient keys(MoorageApi api) {
        KeysClient keys = api.keys(volume);
        return state.isEmpty() ? keys : PointInTime.isTime(state) ? keys.at(moment()) : keys.inSnapshot(state);
    }

    private Instant moment() {
        return PointInTime.parse(state, Instant.now());
    }

    /** Returns another path in the same state of the volume. */
    public RemotePath withKey(String other) {
        return new RemotePath(volume, state, other);
    }

    /** Returns the path of something in this directory. */
    public RemotePath child(String name) {
        return withKey(directory().key + name);
    }

    /** Returns the same path, written as a directory. */
    public RemotePath directory() {
        return isDirectory() ? this : withKey(key + "/");
    }

    /** Whether the path is written as a directory; one that is not may still name a directory. */
    public boolean isDirectory() {
        return key.isEmpty() || key.endsWith("/");
    }

    /** Whether the key leaves room for the "/" of a directory. */
    public boolean mayBeDirectory() {
        return isDirectory() || key.getBytes(StandardCharsets.UTF_8).length != StoreLimits.MAX_KEY_BYTES;
    }

    /** Whether another path is this directory, or lies in it. */
    public boolean contains(RemotePath other) {
        return volume.equals(other.volume)
                && state.equals(other.state)
                && other.directory().key.startsWith(directory().key);
    }

    public boolean isVolume() {
        return key.isEmpty();
    }

    /** Returns the last part of the path; for a whole volume its name. */
    public String name() {
        String trimmed = key.endsWith("/") ? key.substring(0, key.length() - 1) : key;
        return trimmed.isEmpty() ? volume : trimmed.substring(trimmed.lastIndexOf('/') + 1);
    }

    @Override
    public String toString() {
        return ShellLine.path(volume, state, key);
    }
}
