package io.moorage.reference;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Builds the Markdown of a reference. Texts may have code spans and links; all else is shown as it is. */
@NullMarked
final class Markdown {
    private static final Pattern CODE_OR_MARKUP = Pattern.compile("`[^`]*`|[*<|]");

    private final StringBuilder text = new StringBuilder();

    static String code(String text) {
        return "`" + text + "`";
    }

    private static String escape(String text) {
        return CODE_OR_MARKUP
                .matcher(text)
                .replaceAll(match -> match.group().startsWith("`")
                        ? Matcher.quoteReplacement(match.group())
                        : "&#" + (int) match.group().charAt(0) + ";");
    }

    private void block(String block) {
        if (!block.isBlank()) {
            text.append(block).append("\n\n");
        }
    }

    void heading(int level, String title) {
        block("#".repeat(level) + " " + title);
    }

    void paragraph(String paragraph) {
        block(escape(paragraph));
    }

    void listing(String language, String content) {
        block("```" + language + "\n" + content.stripTrailing() + "\n```");
    }

    /** Adds nothing if there are no rows. */
    void table(List<String> header, List<List<String>> rows) {
        if (!rows.isEmpty()) {
            block(row(header) + "\n|" + "---|".repeat(header.size()) + "\n"
                    + rows.stream().map(Markdown::row).collect(Collectors.joining("\n")));
        }
    }

    private static String row(List<String> cells) {
        return cells.stream()
                .map(cell -> escape(cell).replace('\n', ' '))
                .collect(Collectors.joining(" | ", "| ", " |"));
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
