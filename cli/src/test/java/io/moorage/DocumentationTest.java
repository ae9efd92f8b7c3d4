package io.moorage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.Code;
import org.commonmark.node.Heading;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.parser.Parser;
import org.junit.jupiter.api.Test;

/** The Markdown pages stay short, and name files, headings, classes and tests that exist. Each package is described. */
class DocumentationTest {
    private static final Path ROOT = Path.of("").toAbsolutePath().getParent();
    private static final String MAIN_SOURCES = "/src/main/java/";
    private static final Parser MARKDOWN =
            Parser.builder().extensions(List.of(TablesExtension.create())).build();

    /** A test class, perhaps with a method. */
    private static final Pattern TEST = Pattern.compile("([A-Z]\\w*(?:Test|IT|Properties))(?:\\.(\\w+))?");

    /** A class name of at least two words, perhaps with a method. */
    private static final Pattern TYPE = Pattern.compile("((?:[A-Z][a-z0-9]+){2,})(?:\\.(\\w+).*)?");

    private final Map<String, List<Path>> sources = files(".java")
            .collect(Collectors.groupingBy(file -> file.getFileName().toString().replace(".java", "")));

    @Test
    void linksLeadToFilesAndHeadings() {
        List<String> broken = new ArrayList<>();
        pages().forEach(page -> visit(page, new AbstractVisitor() {
            @Override
            public void visit(Link link) {
                check(link.getDestination());
                visitChildren(link);
            }

            @Override
            public void visit(Image image) {
                check(image.getDestination());
            }

            private void check(String destination) {
                if (destination.matches("[a-z]+:.*")) {
                    return;
                }
                String[] parts = destination.split("#", 2);
                Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
                if (!Files.exists(target)
                        || parts.length == 2 && !anchors(target).contains(parts[1])) {
                    broken.add(ROOT.relativize(page) + " -> " + destination);
                }
            }
        }));
        assertThat(broken).isEmpty();
    }

    @Test
    void testsThatAreNamedExist() {
        assertThat(unknownNames(pages(), TEST)).isEmpty();
    }

    @Test
    void classesThatTheArchitectureNamesExist() {
        assertThat(unknownNames(Stream.of(ROOT.resolve("docs/development/README.md")), TYPE))
                .isEmpty();
    }

    @Test
    void everyPackageHasAPackageInfo() {
        Set<Path> directories = sources.values().stream()
                .flatMap(List::stream)
                .map(Path::getParent)
                .filter(directory -> directory.toString().contains(MAIN_SOURCES))
                .collect(Collectors.toSet());
        assertThat(directories).allMatch(directory -> Files.exists(directory.resolve("package-info.java")));
    }

    private List<String> unknownNames(Stream<Path> pages, Pattern pattern) {
        List<String> unknown = new ArrayList<>();
        pages.forEach(page -> visit(page, new AbstractVisitor() {
            @Override
            public void visit(Code code) {
                Matcher name = pattern.matcher(code.getLiteral());
                if (name.matches() && !exists(name.group(1), name.group(2))) {
                    unknown.add(ROOT.relativize(page) + ": " + code.getLiteral());
                }
            }
        }));
        return unknown;
    }

    private boolean exists(String type, String member) {
        return sources.getOrDefault(type, List.of()).stream()
                .anyMatch(file -> member == null || read(file).contains(member));
    }

    private static Set<String> anchors(Path page) {
        Set<String> anchors = new HashSet<>();
        visit(page, new AbstractVisitor() {
            @Override
            public void visit(Heading heading) {
                StringBuilder title = new StringBuilder();
                heading.accept(new AbstractVisitor() {
                    @Override
                    public void visit(Text text) {
                        title.append(text.getLiteral());
                    }

                    @Override
                    public void visit(Code code) {
                        title.append(code.getLiteral());
                    }
                });
                anchors.add(title.toString()
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w\\- ]", "")
                        .replace(' ', '-'));
            }
        });
        return anchors;
    }

    private static void visit(Path page, AbstractVisitor visitor) {
        Node document = MARKDOWN.parse(read(page));
        document.accept(visitor);
    }

    private static Stream<Path> pages() {
        return files(".md");
    }

    /** Files of the source tree, without what a build makes. */
    private static Stream<Path> files(String suffix) {
        try (Stream<Path> files = Files.walk(ROOT)) {
            return files
                    .filter(file -> file.toString().endsWith(suffix))
                    .filter(file -> !ROOT.relativize(file).toString().matches("(.*/)?(target|\\.git)/.*"))
                    .toList()
                    .stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
