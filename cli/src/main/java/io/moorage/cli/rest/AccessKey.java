package io.moorage.cli.rest;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.cli.terminal.Failure;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An access key and its secret, as in the profile "default" of an AWS shared credentials file, which S3 clients read
 * too.
 */
public record AccessKey(String id, String secret) {
    private static final String PROFILE = "[default]";
    private static final String ID = "aws_access_key_id";
    private static final String SECRET = "aws_secret_access_key";
    private static final String NO_PROFILE = "the lines without a profile";
    /** AWS tools take a value as it is, without quotes and comments. In a file with this line, so does this class. */
    private static final String VERBATIM = "# Values are verbatim: quotes, '#' and ';' are part of them.";

    /** The form of the secrets that AWS, MinIO and Moorage generate. */
    private static final Pattern GENERATED_SECRET = Pattern.compile("[A-Za-z0-9+/_-]{40}");

    private static final Pattern QUOTED = Pattern.compile("([\"'])(.*?)\\1;?(\\s+[#;].*)?");
    private static final Pattern SETTING = Pattern.compile(
            "(?:export\\s+|set\\s+|\\$env:)?(" + ID + "|" + SECRET + ")\\s*=\\s*(.*)", Pattern.CASE_INSENSITIVE);
    private static final Map<String, String> JSON_FIELDS = Map.of(
            "accessKeyId",
            ID,
            "AccessKeyId",
            ID,
            "accessKey",
            ID,
            "secretAccessKey",
            SECRET,
            "SecretAccessKey",
            SECRET,
            "secretKey",
            SECRET);

    /**
     * Reads the profile "default" of a file, or else its only key. That may also be written as variables of a shell, or as JSON: the two
     * forms that {@code moorage user create} prints.
     *
     * @throws Failure if the file has no whole key, or several and none of them is the default
     */
    public static AccessKey read(Path file) throws IOException {
        return read(file, false);
    }

    /**
     * Like {@link #read}, for a key that a user is about to get. Its secret may have " #" or " ;", so only a quoted or a generated one can
     * be followed by a comment. A secret that was cut would be accepted ever after, in place of the real one.
     */
    public static AccessKey readForImport(Path file) throws IOException {
        return read(file, true);
    }

    private static AccessKey read(Path file, boolean isImport) throws IOException {
        String text = UserText.readLeniently(file);
        Map<String, Map<String, String>> profiles = text.matches("(?s)[\\h\\s]*\\{.*")
                ? readJson(file, text.replace('\u00a0', ' '))
                : readProfiles(file, text, isImport);
        if (profiles.size() > 1 && !profiles.containsKey(PROFILE)) {
            throw Failure.usage(file + " has keys in " + String.join(" and ", profiles.keySet())
                    + "; keep one, or name it " + PROFILE);
        }
        Map<String, String> profile = profiles.getOrDefault(
                PROFILE, profiles.values().stream().findFirst().orElse(Map.of()));
        if (profile.getOrDefault(ID, "").isEmpty()
                || profile.getOrDefault(SECRET, "").isEmpty()) {
            throw Failure.usage(
                    file + " lacks " + ID + " or " + SECRET
                            + "; add them as lines NAME = VALUE, or name another file with MOORAGE_CREDENTIALS or --import-key");
        }
        return new AccessKey(profile.get(ID), profile.get(SECRET));
    }

    /** Returns the id and the secret of each profile that has one of them. */
    private static Map<String, Map<String, String>> readProfiles(Path file, String text, boolean isImport) {
        Map<String, Map<String, String>> profiles = new LinkedHashMap<>();
        String section = NO_PROFILE;
        boolean isVerbatim = text.replace('\u00a0', ' ').contains(VERBATIM);
        for (String line : (isVerbatim ? text : text.replace('\u00a0', ' '))
                .lines()
                .map(String::strip)
                .toList()) {
            Matcher setting = SETTING.matcher(line);
            if (line.startsWith("[")) {
                section = line.replaceFirst("^\\[\\s*profile\\s", "[").replaceAll("[#;].*|\\s", "");
            } else if (setting.matches()) {
                String name = setting.group(1).toLowerCase(Locale.ROOT);
                String written = setting.group(2);
                boolean isWhole = isImport
                        && name.equals(SECRET)
                        && !QUOTED.matcher(written).matches()
                        && !GENERATED_SECRET.matcher(plain(written)).matches();
                String value = isVerbatim || isWhole ? written : plain(written);
                String earlier = profiles.computeIfAbsent(section, key -> new HashMap<>())
                        .put(name, value);
                if (earlier != null && !earlier.equals(value)) {
                    throw Failure.usage(file + " has two values of " + name + " in " + section + "; keep one");
                }
            }
        }
        return profiles;
    }

    /** Returns a value without the comment after it, and without the quotes of a shell. */
    private static String plain(String value) {
        Matcher quoted = QUOTED.matcher(value);
        return quoted.matches() ? quoted.group(2) : value.replaceFirst("\\s+[#;].*", "");
    }

    /** Also reads what {@code aws iam create-access-key} prints, and the file that MinIO's console saves. */
    private static Map<String, Map<String, String>> readJson(Path file, String text) {
        JsonNode json;
        try {
            json = new ObjectMapper()
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readTree(text);
        } catch (JsonProcessingException e) {
            // The parser's message may quote the secret.
            throw Failure.usage(file + " begins with '{', but is not one JSON object; correct it");
        }
        Map<String, String> profile = new HashMap<>();
        JSON_FIELDS.forEach((field, name) -> json.findValues(field).stream()
                .filter(JsonNode::isTextual)
                .forEach(value -> {
                    if (!profile.computeIfAbsent(name, key -> value.asText()).equals(value.asText())) {
                        throw Failure.usage(file + " has several access keys; keep one");
                    }
                }));
        return Map.of(PROFILE, profile);
    }

    public void write(Path file) throws IOException {
        String note = plain(secret).equals(secret) && secret.indexOf('\u00a0') < 0 ? "" : VERBATIM + "\n";
        PrivateFiles.replace(file, note + PROFILE + "\n" + ID + " = " + id + "\n" + SECRET + " = " + secret + "\n");
    }

    /** Without the secret. */
    @Override
    public String toString() {
        return "access key " + id;
    }
}
