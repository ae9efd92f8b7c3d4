package io.moorage.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;

/**
 * Writes the licence notices of libraries, without any access to the network.
 *
 * <p>The licence of a library comes from its POM, and its licence and NOTICE files from its jar. Many jars lack them, or say nothing of the
 * C libraries that they contain. For those, the resource {@code notices/GROUP-ID.txt} has the notices from the project's sources.
 */
@NullMarked
final class Notices {
    private static final Pattern LEGAL_FILE =
            Pattern.compile("(?i)(^|/)([\\w-]+-)?(LICEN[CS]E|NOTICE|COPYING)(\\.[\\w.-]+)?(?<!\\.class)$");
    private static final String RULE = "\n" + "=".repeat(120) + "\n";

    private static final String PREFACE = """
            Third-party notices of Moorage

            Moorage contains the libraries below, each under the licence that stands beside it. The file LICENSE has the text of Apache-2.0.
            The notices of the libraries follow this list, and the texts of the other licences are at the end.

            The source code of each library is on Maven Central, under these coordinates with the classifier "sources".
            Native libraries for other platforms were removed from the jars that had them, and signatures from the jars of Bouncy Castle.
            The libraries are otherwise unchanged.

            """;

    private Notices() {}

    /**
     * Returns the text of the notices.
     *
     * @throws IOException with all libraries whose licence or copyright notice is unknown
     */
    static String of(List<Library> libraries) throws IOException {
        Set<String> list = new TreeSet<>();
        Map<String, Set<String>> librariesByText = new LinkedHashMap<>();
        List<String> problems = new ArrayList<>();
        for (Library library : libraries.stream()
                .sorted(Comparator.comparing(Library::coordinates))
                .toList()) {
            Optional<License> license = License.choose(library.licenses());
            List<String> texts = legalFiles(library);
            resource("notices/" + library.group() + ".txt").ifPresent(texts::add);
            if (license.isEmpty()) {
                problems.add(library.coordinates() + " has no known licence: its POM names " + library.licenses()
                        + "; if Moorage may pass it on under one of these, add that to License.java");
            } else if (license.get().needsCopyright && texts.isEmpty()) {
                problems.add(library.coordinates() + " has no copyright notice in its jar; add it to the module"
                        + " packaging as the resource notices/" + library.group() + ".txt");
            } else {
                list.add(String.format("%-14s%s", license.get().spdxId, library.coordinates()));
            }
            for (String text : texts) {
                librariesByText.computeIfAbsent(text, key -> new TreeSet<>()).add(library.coordinates());
            }
        }
        if (!problems.isEmpty()) {
            throw new IOException(String.join("\n", problems));
        }

        StringBuilder notices =
                new StringBuilder(PREFACE).append(String.join("\n", list)).append('\n');
        librariesByText.forEach((text, owners) -> notices.append(section(String.join("\n", owners), text)));
        for (License license : License.values()) {
            if (license.needsCopyright) {
                String text = resource("licenses/" + license.spdxId + ".txt").orElseThrow();
                notices.append(section("The licence " + license.spdxId, text));
            }
        }
        return notices.toString();
    }

    private static String section(String heading, String text) {
        return RULE + heading + RULE + "\n" + text + "\n";
    }

    private static List<String> legalFiles(Library library) throws IOException {
        List<String> texts = new ArrayList<>();
        try (ZipFile zip = new ZipFile(library.jar().toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                if (LEGAL_FILE.matcher(entry.getName()).find()) {
                    try (InputStream content = zip.getInputStream(entry)) {
                        texts.add(text(content));
                    }
                }
            }
        }
        return texts;
    }

    private static Optional<String> resource(String name) throws IOException {
        try (InputStream content = Notices.class.getResourceAsStream(name)) {
            return content == null ? Optional.empty() : Optional.of(text(content));
        }
    }

    private static String text(InputStream content) throws IOException {
        return new String(content.readAllBytes(), UTF_8).replace("\r\n", "\n").strip();
    }
}
