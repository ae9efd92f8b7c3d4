package io.moorage.cli.files;

import io.moorage.cli.Failure;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.NullMarked;

/** The patterns of {@code --exclude}, as docs/reference/cli.md describes them. Immutable. */
@NullMarked
public final class Excludes {
    private static final Pattern TOKEN = Pattern.compile("(?<![^/])\\*\\*/|\\*+|\\\\.|\\[[^]]+]|.", Pattern.DOTALL);

    private final List<Pattern> patterns;

    /** Throws a {@link Failure} if a pattern is malformed. */
    public Excludes(List<String> globs) {
        patterns = globs.stream().map(Excludes::compile).toList();
    }

    public boolean isEmpty() {
        return patterns.isEmpty();
    }

    /** Whether a path, or a directory above it, is excluded. The path is relative to the top, and a directory's ends in "/". */
    public boolean covers(String path) {
        for (Pattern pattern : patterns) {
            if (!path.isEmpty() && pattern.matcher(path).find()) {
                return true;
            }
        }
        return false;
    }

    private static Pattern compile(String glob) {
        String body = glob.replaceFirst("^\\.?/", "");
        if (body.isEmpty()) {
            throw malformed(glob);
        }
        StringBuilder regex = new StringBuilder(body.equals(glob) ? "(?<![^/])" : "^");
        int depth = 0;
        for (Matcher tokens = TOKEN.matcher(body); tokens.find(); ) {
            String token = tokens.group();
            depth += token.equals("{") ? 1 : token.equals("}") ? -1 : 0;
            regex.append(
                    switch (token) {
                        case "**/" -> "(?:.*/)?";
                        case "*" -> "[^/]*";
                        case "?" -> "[^/]";
                        case "{" -> "(?:";
                        case "}" -> ")";
                        case "," -> depth > 0 ? "|" : ",";
                        case "[", "\\" -> throw malformed(glob);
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
                "(?!/)[" + token.substring(1).replaceAll("[\\[&\\\\]", "\\\\$0").replaceFirst("^!", "^");
            case '\\' -> Pattern.quote(token.substring(1));
            default -> Pattern.quote(token);
        };
    }

    private static Failure malformed(String glob) {
        return Failure.usage("--exclude is '" + glob
                + "'; write a name or a path such as '*.tmp' or /cache/, and close each [ and {");
    }
}
