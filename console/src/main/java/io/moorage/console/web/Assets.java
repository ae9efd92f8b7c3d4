package io.moorage.console.web;

import com.google.common.collect.Maps;
import io.javalin.http.Context;
import io.moorage.api.errors.Problem;
import io.moorage.protocol.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The scripts, styles and icon of the console. Their URLs change with their content, so browsers keep them. Thread-safe. */
@NullMarked
public final class Assets {
    private static final Map<String, String> TYPES =
            Map.of("css", "text/css; charset=utf-8", "js", "text/javascript; charset=utf-8", "svg", "image/svg+xml");

    private static final Map<String, byte[]> FILES = Map.ofEntries(
            Map.entry("htmx.js", webJar("htmx.org", "dist/htmx.min.js")),
            Map.entry("uplot.js", webJar("uplot", "dist/uPlot.iife.min.js")),
            Map.entry("uplot.css", webJar("uplot", "dist/uPlot.min.css")),
            Map.entry("console.css", read("console.css")),
            Map.entry("console.js", read("console.js")),
            Map.entry("drafts.js", read("drafts.js")),
            Map.entry("plots.js", read("plots.js")),
            Map.entry("selection.js", read("selection.js")),
            Map.entry("uploads.js", read("uploads.js")),
            Map.entry("icons.svg", read("icons.svg")),
            Map.entry("logo.svg", read("logo.svg")));

    private static final Map<String, String> DIGESTS = Map.copyOf(Maps.transformValues(
            FILES, bytes -> HexFormat.of().formatHex(Hashes.newSha256().digest(bytes), 0, 6)));

    private Assets() {}

    public static String url(String name) {
        return Href.to("asset", "name", name, "v", Objects.requireNonNull(DIGESTS.get(name), name));
    }

    public static void serve(Visit visit) {
        String name = visit.param("name");
        byte[] bytes = FILES.get(name);
        if (bytes == null) {
            throw Problem.notFound("the console has no file '" + name + "'");
        }
        Context context = visit.exchange().context();
        // During an update, a page of one release may ask a server of another.
        if (visit.param("v").equals(DIGESTS.get(name))) {
            context.header("Cache-Control", "max-age=31536000, immutable");
        }
        context.contentType(Objects.requireNonNull(TYPES.get(name.substring(name.indexOf('.') + 1))))
                .result(bytes);
    }

    private static byte[] webJar(String artifact, String file) {
        String version = new String(
                        read("/META-INF/maven/org.webjars.npm/" + artifact + "/pom.properties"), StandardCharsets.UTF_8)
                .replaceFirst("(?sm).*^version=(\\S+).*", "$1");
        return read("/META-INF/resources/webjars/" + artifact + "/" + version + "/" + file);
    }

    private static byte[] read(String resource) {
        try (InputStream in = Objects.requireNonNull(Assets.class.getResourceAsStream(resource), resource)) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
