package io.moorage.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** The version of this program, which the build writes to a properties file. */
public final class BuildVersion {
    /** For example 0.1.0; "unknown" outside of a build. */
    public static final String CURRENT = read("version");

    /** URL of the repository that has the source and the manual; "unknown" outside of a build. */
    public static final String REPOSITORY = read("repository");

    private BuildVersion() {}

    private static String read(String key) {
        Properties properties = new Properties();
        try (InputStream in = BuildVersion.class.getResourceAsStream("/moorage-version.properties")) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            // A program without a version still works.
        }
        return properties.getProperty(key, "unknown");
    }
}
