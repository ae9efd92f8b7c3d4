package io.moorage.api.cluster;

import io.moorage.admin.control.RateLimits;
import io.moorage.api.errors.Problem;
import io.moorage.sdk.model.RequestRates;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Checks and shows the field rateLimits of a volume or a user. */
@NullMarked
final class RateLimitsBody {
    private static final long MAX_REQUESTS = 1_000_000_000;
    private static final long MIN_BYTES = 1024;

    private RateLimitsBody() {}

    static RequestRates json(RateLimits limits) {
        return new RequestRates(limits.requestsPerSecond(), limits.bytesPerSecond());
    }

    /** @throws Problem 400 if a value is out of the range that the resources allow */
    static RateLimits.Update update(RequestRates.@Nullable Changes body) {
        if (body == null) {
            return RateLimits.Update.NOTHING;
        }
        Long requests = body.requestsPerSecond();
        Long bytes = body.bytesPerSecond();
        if (requests != null && (requests < 0 || requests > MAX_REQUESTS)) {
            throw Problem.invalid(
                    "rateLimits.requestsPerSecond is " + requests + "; it must be 0 (no limit) to " + MAX_REQUESTS);
        }
        if (bytes != null && bytes != 0 && bytes < MIN_BYTES) {
            throw Problem.invalid(
                    "rateLimits.bytesPerSecond is " + bytes + "; it must be 0 (no limit) or at least 1KiB");
        }
        return new RateLimits.Update(Optional.ofNullable(requests), Optional.ofNullable(bytes));
    }

    /** Sets the missing fields to no limit. */
    static RequestRates.Changes withDefaults(RequestRates.@Nullable Changes body) {
        RateLimits limits = update(body).applyTo(RateLimits.NONE);
        return new RequestRates.Changes(limits.requestsPerSecond(), limits.bytesPerSecond());
    }
}
