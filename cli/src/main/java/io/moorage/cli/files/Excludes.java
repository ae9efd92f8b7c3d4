package io.moorage.cli.files;

import com.google.common.base.Splitter;
import io.moorage.cli.terminal.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The patterns of {@code --exclude}, as docs/reference/cli.md describes them. Remembers which have matched. Thread-safe. */
@NullMarked
public final class Excludes {
    private static final Pattern TOKEN = Pattern.compile("(?<![^/])\\*\\*/|\\*+|\\\\.|\\[[^]]+]|.", Pattern.DOTALL);

    private static final int MAX_ALTERNATIVES = 1000;

    private static final Pattern WILDCARD = Pattern.compile("[*?\\[\\\\]");

    /** Splits at each "/" that is neither escaped nor between brackets. */
    private static final Splitter SEGMENTS =
            Splitter.onPattern("(?<!\\\\)/(?![^\\[]*])").omitEmptyStrings();

    /**
     * A pattern that has matched nothing, with its braces expanded.
     *
     * @param topName the argument's name and "/", or empty if patterns do not see the name
     * @param hasDirectory whether the tree has the pattern's {@link #leadingDirectory}, so that a new file there could match
     * @param matchesKey whether it matches the whole key of a listed entry
     * @param matchesFullName whether it matches the absolute name of a listed local path, or the name from the working directory
     */
    record IdlePattern(
            String text, String topName, boolean hasDirectory, boolean matchesKey, boolean matchesFullName) {}

    private record Alternative(
            String glob,
            String text,
            Pattern pattern,
            AtomicBoolean hasMatched,
            @Nullable Pattern directory,
            AtomicBoolean hasDirectory,
            AtomicBoolean matchesKey,
            AtomicBoolean matchesFullName) {
        static Alternative of(String glob, String text) {
            String leading = leadingDirectory(text);
            String anchor =
                    text.substring(0, text.length() - withoutAnchor(text).length());
            return new Alternative(
                    glob,
                    text,
                    compile(text, glob),
                    new AtomicBoolean(),
                    leading.isEmpty() ? null : compile(anchor + leading, glob),
                    new AtomicBoolean(),
                    new AtomicBoolean(),
                    new AtomicBoolean());
        }
    }

    private final List<Alternative> patterns;
    /** The name of the top directory with its "/", or empty if patterns do not see it. */
    private final String top;

    /** Throws a {@link Failure} if a pattern is malformed. */
    public Excludes(List<String> globs) {
        this(
                globs.stream()
                        .flatMap(glob -> expand(glob).stream().map(each -> Alternative.of(glob, each)))
                        .toList(),
                "");
    }

    private Excludes(List<Alternative> patterns, String top) {
        this.patterns = patterns;
        this.top = top;
    }

    /** Returns the patterns for a directory that is an argument. They also match paths that begin with its name. */
    public Excludes within(String name) {
        return new Excludes(patterns, name + "/");
    }

    public Excludes within(RemotePath directory) {
        return directory.isVolume() ? this : within(directory.name());
    }

    public boolean isEmpty() {
        return patterns.isEmpty();
    }

    /** Whether a path, or a directory above it, is excluded. The path is relative to the top, and a directory's ends in "/". */
    public boolean covers(String path) {
        boolean isCovered = false;
        for (Alternative each : patterns) {
            if (!(isCovered && each.hasMatched.get()) && matches(each.pattern, path)) {
                each.hasMatched.set(true);
                isCovered = true;
            }
            if (each.directory != null
                    && !each.hasMatched.get()
                    && !each.hasDirectory.get()
                    && matches(each.directory, path)) {
                each.hasDirectory.set(true);
            }
        }
        return isCovered;
    }

    /** Notes the patterns that would match an entry of a volume if they saw its whole key, and not only the path below a directory. */
    void noteKey(String directory, String path) {
        for (Alternative each : patterns) {
            if (each.directory != null
                    && !each.hasMatched.get()
                    && each.text.contains(directory)
                    && each.pattern.matcher(directory + path).find()) {
                each.matchesKey.set(true);
            }
        }
    }

    /** Notes the patterns that would match a path if they saw the name of the local top before it. */
    void noteFullName(FullNames.LocalTop names, String path) {
        for (Alternative each : patterns) {
            if (each.directory != null
                    && !each.hasMatched.get()
                    && each.pattern.matcher(names.seenBy(each.text) + path).find()) {
                each.matchesFullName.set(true);
            }
        }
    }

    private boolean matches(Pattern pattern, String path) {
        return (!path.isEmpty() && pattern.matcher(path).find())
                || (!top.isEmpty() && pattern.matcher(top + path).find());
    }

    List<IdlePattern> idlePatterns() {
        return patterns.stream()
                .filter(each -> !each.hasMatched.get())
                .map(each -> new IdlePattern(
                        each.text, top, each.hasDirectory.get(), each.matchesKey.get(), each.matchesFullName.get()))
                .toList();
    }

    /** Removes the "/" or "./" that ties a pattern to the top. */
    static String withoutAnchor(String pattern) {
        return pattern.replaceFirst("^\\.?/", "");
    }

    /** Returns the directories before a pattern's first wildcard and before its last name: "a/b/" for "/a/b/*.o" and for "a/b/c/". */
    static String leadingDirectory(String pattern) {
        String body = withoutAnchor(pattern).replaceFirst("/+\\z", "");
        Matcher wildcard = WILDCARD.matcher(body);
        return body.substring(0, body.lastIndexOf('/', wildcard.find() ? wildcard.start() : body.length()) + 1);
    }

    static boolean hasWildcard(String pattern) {
        return WILDCARD.matcher(pattern).find();
    }

    static List<String> segments(String pattern) {
        return SEGMENTS.splitToList(pattern);
    }

    /** Returns the patterns that have matched nothing so far, as the user wrote them. */
    List<String> idleGlobs() {
        List<String> used = patterns.stream()
                .filter(each -> each.hasMatched.get())
                .map(Alternative::glob)
                .toList();
        return patterns.stream()
                .map(Alternative::glob)
                .distinct()
                .filter(glob -> !used.contains(glob))
                .toList();
    }

    /** Expands braces as a shell does, so that each alternative can begin or end with "/". */
    private static List<String> expand(String glob) {
        List<String> all = new ArrayList<>(List.of(glob));
        for (int done = 0; done < all.size(); ) {
            List<String> alternatives = expandInnermost(all.get(done));
            if (alternatives.size() < 2) {
                done++;
            } else {
                all.remove(done);
                all.addAll(alternatives);
            }
            if (all.size() > MAX_ALTERNATIVES) {
                throw Failure.usage("--exclude is '" + glob + "', which has over " + MAX_ALTERNATIVES
                        + " alternatives; use * or [a-z]");
            }
        }
        return all;
    }

    private static List<String> expandInnermost(String glob) {
        List<String> parts = new ArrayList<>();
        int open = -1;
        int start = 0;
        for (Matcher tokens = TOKEN.matcher(glob); tokens.find(); ) {
            String token = tokens.group();
            if (token.equals("{")) {
                parts.clear();
                open = tokens.start();
                start = tokens.end();
            } else if (open >= 0 && (token.equals(",") || token.equals("}"))) {
                parts.add(glob.substring(0, open) + glob.substring(start, tokens.start()));
                start = tokens.end();
                if (token.equals("}")) {
                    String rest = glob.substring(start);
                    return parts.stream().map(part -> part + rest).toList();
                }
            }
        }
        return List.of();
    }

    private static Pattern compile(String alternative, String glob) {
        String body = withoutAnchor(alternative);
        if (body.isEmpty()) {
            throw malformed(glob);
        }
        StringBuilder regex = new StringBuilder(body.equals(alternative) ? "(?<![^/])" : "^");
        for (Matcher tokens = TOKEN.matcher(body); tokens.find(); ) {
            String token = tokens.group();
            if (token.matches("\\[.*([:=.])\\w+\\1]")) {
                throw Failure.usage("--exclude is '" + glob
                        + "', but named classes are not supported; write a range such as [0-9]");
            }
            regex.append(
                    switch (token) {
                        case "**/" -> "(?:.*/)?";
                        case "*" -> "[^/]*";
                        case "?" -> "[^/]";
                        case "{", "}", "[", "\\" -> throw malformed(glob);
                        default -> translate(token);
                    });
        }
        try {
            return Pattern.compile(regex + (body.endsWith("/") ? "" : "(?<!/)(?![^/])"), Pattern.DOTALL);
        } catch (PatternSyntaxException e) {
            throw malformed(glob);
        }
    }

    private static String translate(String token) {
        return switch (token.charAt(0)) {
            case '*' -> ".*";
            case '[' ->
                // A name such as "[private]" is also meant as it is written.
                "(?:" + Pattern.quote(token) + "|(?!/)["
                        + token.substring(1).replaceAll("[\\[&\\\\]", "\\\\$0").replaceFirst("^!", "^") + ")";
            case '\\' -> Pattern.quote(token.substring(1));
            default -> Pattern.quote(token);
        };
    }

    private static Failure malformed(String glob) {
        return Failure.usage("--exclude is '" + glob
                + "'; write a name or a path such as '*.tmp', '*.{o,so}' or /cache/, and close each [ and {");
    }
}
