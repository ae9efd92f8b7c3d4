package io.moorage.cli.commands;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.ITypeConverter;

/** Reads the name of a volume, also as s3://NAME. A URL with a key stays as it is, so it never selects the whole volume. */
@NullMarked
final class VolumeName implements ITypeConverter<String> {
    private static final Pattern S3_URL = Pattern.compile("[sS]3://([^/]+)/?");

    @Override
    public String convert(String text) {
        Matcher url = S3_URL.matcher(text);
        return url.matches() ? url.group(1) : text;
    }
}
