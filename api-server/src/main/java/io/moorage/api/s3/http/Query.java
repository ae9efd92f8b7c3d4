package io.moorage.api.s3.http;

import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.http.QueryParameter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The decoded parameters of a query string, in the order of the request. Immutable. */
public final class Query {
    private static final int MAX_PARAMETERS = 200;

    /** @param value empty if the parameter has none */
    public record Parameter(String name, String value) {}

    private final List<Parameter> parameters;

    private Query(List<Parameter> parameters) {
        this.parameters = parameters;
    }

    /**
     * @param raw percent-encoded text after the question mark; may be null
     * @throws S3Exception InvalidURI
     */
    public static Query parse(String raw) {
        List<Parameter> parameters = new ArrayList<>();
        for (QueryParameter part : QueryParameter.split(raw)) {
            if (parameters.size() == MAX_PARAMETERS) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_URI,
                        "The query has more than " + MAX_PARAMETERS + " parameters; send fewer.");
            }
            try {
                parameters.add(new Parameter(part.name(), part.value()));
            } catch (IllegalArgumentException e) {
                throw invalidUri(e);
            }
        }
        return new Query(List.copyOf(parameters));
    }

    /**
     * Decodes a percent-encoded part of a URL.
     *
     * @param plusIsSpace true in queries and form fields; in a path a plus is a plus
     * @throws S3Exception InvalidURI
     */
    public static String decode(String raw, boolean plusIsSpace) {
        try {
            return plusIsSpace ? PercentCoding.decodeQuery(raw) : PercentCoding.decode(raw);
        } catch (IllegalArgumentException e) {
            throw invalidUri(e);
        }
    }

    private static S3Exception invalidUri(IllegalArgumentException e) {
        return new S3Exception(S3ErrorCode.INVALID_URI, "Couldn't parse the specified URI: " + e.getMessage() + ".");
    }

    /** The first value. Names are case-sensitive. */
    public Optional<String> first(String name) {
        for (Parameter parameter : parameters) {
            if (parameter.name().equals(name)) {
                return Optional.of(parameter.value());
            }
        }
        return Optional.empty();
    }

    /** Returns this query with another value for a parameter that it has. */
    public Query with(String name, String value) {
        return new Query(parameters.stream()
                .map(each -> each.name().equals(name) ? new Parameter(name, value) : each)
                .toList());
    }

    public boolean has(String name) {
        return first(name).isPresent();
    }

    public List<Parameter> parameters() {
        return parameters;
    }

    /**
     * The CanonicalQueryString of Signature Version 4: encoded anew and sorted by name, then value.
     *
     * @param without name of a parameter to leave out, such as X-Amz-Signature
     */
    public String canonical(String without) {
        List<Parameter> encoded = new ArrayList<>();
        for (Parameter parameter : parameters) {
            if (!parameter.name().equals(without)) {
                encoded.add(
                        new Parameter(PercentCoding.encode(parameter.name()), PercentCoding.encode(parameter.value())));
            }
        }
        encoded.sort((a, b) -> a.name().equals(b.name())
                ? a.value().compareTo(b.value())
                : a.name().compareTo(b.name()));
        StringBuilder text = new StringBuilder();
        for (Parameter parameter : encoded) {
            text.append(text.length() == 0 ? "" : "&")
                    .append(parameter.name())
                    .append('=')
                    .append(parameter.value());
        }
        return text.toString();
    }

    /**
     * Parses a parameter as a whole number.
     *
     * @throws S3Exception InvalidArgument if it is not a number from min to max
     */
    public Optional<Integer> integer(String name, int min, int max) {
        return first(name).map(value -> {
            try {
                int number = Integer.parseInt(value);
                if (number >= min && number <= max) {
                    return number;
                }
            } catch (NumberFormatException e) {
                // Reported below.
            }
            throw S3Exception.invalidArgument(
                    "Argument " + name + " must be an integer between " + min + " and " + max, name, value);
        });
    }
}
