package io.moorage.sdk;

import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.ApiErrors;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A volume in the present or an earlier state.
 *
 * @param state the query parameter that selects the state, with its value; null for the present
 * @param consistency of reads; null for the volume's default
 */
@NullMarked
record VolumeView(
        String volume,
        Map.@Nullable Entry<String, String> state,
        @Nullable String consistency) {
    static VolumeView of(String volume) {
        return new VolumeView(volume, null, null);
    }

    /** Encodes a name as one segment of a path. An empty one, or dots, would lead to another route. */
    static String segment(String field, String name) {
        if (name.isEmpty() || name.equals(".") || name.equals("..")) {
            throw ApiErrors.invalid("the " + field + " is '" + name + "'; give its name");
        }
        return ApiRequest.encode(name);
    }

    VolumeView in(String parameter, Object value) {
        return new VolumeView(volume, Map.entry(parameter, value.toString()), consistency);
    }

    VolumeView reading(String level) {
        return new VolumeView(volume, state, level);
    }

    /** Returns a request for BASE/VOLUME followed by the rest. The server refuses a write to an earlier state. */
    ApiRequest request(String method, String base, String rest) {
        ApiRequest request =
                ApiRequest.of(method, base + segment("volume", volume) + rest).header("X-Consistency", consistency);
        return state == null ? request : request.query(state.getKey(), state.getValue());
    }

    /** Returns a request below /storage/volumes/VOLUME. */
    ApiRequest request(String method, String rest) {
        return request(method, "/storage/volumes/", rest);
    }
}
