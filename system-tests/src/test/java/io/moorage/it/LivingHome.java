package io.moorage.it;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.moorage.testkit.DiskDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** A home directory that changes as git, a mail reader, a build and an editor change one. Not thread-safe. */
final class LivingHome {
    private final Path top;
    private final Random random;
    private int serial;

    LivingHome(Path top, Random random) throws IOException {
        this.top = top;
        this.random = random;
        for (String directory : List.of("Maildir/new", "Maildir/cur", "Maildir/tmp", "Downloads", "project/build")) {
            Files.createDirectories(top.resolve(directory));
        }
        write("docs/thesis");
        write("project/.git/HEAD");
    }

    /** Does a day's work, and leaves programs running that have temporary files. */
    void work() throws IOException {
        for (int i = 0; i < 5; i++) {
            switch (random.nextInt(10)) {
                case 0, 1 -> commit();
                case 2 -> collectGarbage();
                case 3 -> write("Maildir/new/" + serial);
                case 4 -> readMail();
                case 5 -> build();
                case 6 -> empty("project/build");
                case 7 -> write("Downloads/" + serial);
                case 8 -> empty("Downloads");
                default -> swapFileAndDirectory();
            }
        }
        save("docs/thesis");
        for (String name : List.of("docs/.thesis.swp", "project/.git/index.lock", "scratch/a/b", "scratch/c")) {
            write(name);
        }
    }

    /** Ends the running programs. Returns the beginnings of the paths that this has changed. */
    List<String> endPrograms() throws IOException {
        Files.delete(top.resolve("docs/.thesis.swp"));
        Files.move(top.resolve("project/.git/index.lock"), top.resolve("project/.git/index"), REPLACE_EXISTING);
        DiskDamage.deleteTree(top.resolve("scratch"));
        save("docs/thesis");
        Files.writeString(top.resolve(".history"), "exit\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        return List.of("docs/.thesis.swp", "docs/thesis", "project/.git/index", "scratch/", ".history");
    }

    private void commit() throws IOException {
        save("project/src/main" + random.nextInt(3) + ".c");
        write("project/.git/objects/" + random.nextInt(4) + "/" + serial);
        write("project/.git/refs/heads/main");
    }

    private void collectGarbage() throws IOException {
        empty("project/.git/objects");
        empty("project/.git/refs/heads");
        write("project/.git/objects/pack/" + serial + ".pack");
        save("project/.git/packed-refs");
    }

    private void readMail() throws IOException {
        for (Path mail : list("Maildir/new")) {
            Files.move(mail, top.resolve("Maildir/cur/" + mail.getFileName() + ":2,S"));
        }
    }

    /** The results are most files of the home. */
    private void build() throws IOException {
        for (int i = 0; i < 40; i++) {
            write("project/build/" + i % 3 + "/" + i + ".o");
        }
    }

    private void swapFileAndDirectory() throws IOException {
        Path notes = top.resolve("docs/notes");
        boolean wasFile = Files.isRegularFile(notes);
        if (Files.exists(notes)) {
            DiskDamage.deleteTree(notes);
        }
        write(wasFile ? "docs/notes/first" : "docs/notes");
    }

    private void empty(String directory) throws IOException {
        for (Path each : list(directory)) {
            DiskDamage.deleteTree(each);
        }
    }

    private List<Path> list(String directory) throws IOException {
        try (Stream<Path> files = Files.list(Files.createDirectories(top.resolve(directory)))) {
            return files.sorted().toList();
        }
    }

    private void save(String name) throws IOException {
        write(name + "~");
        Files.move(top.resolve(name + "~"), top.resolve(name), REPLACE_EXISTING);
    }

    private void write(String name) throws IOException {
        Path file = top.resolve(name);
        Files.createDirectories(file.getParent());
        boolean isLarge = !name.endsWith(".o") && random.nextInt(6) == 0;
        Files.writeString(file, (serial++ + "\n").repeat(isLarge ? 35_000 : 1));
    }
}
