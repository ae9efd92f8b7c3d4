package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.Units;
import io.moorage.protocol.ByteSize;
import org.jspecify.annotations.NullMarked;

/** Puts the erasure coding of a volume into words, from its JSON in the REST API. */
@NullMarked
final class RedundancyText {
    private RedundancyText() {}

    /** Returns "off", or a text such as "auto (4+2); 1.0 GiB coded, 1.5 GiB saved". */
    static String coding(JsonNode volume) {
        String setting = volume.path("erasureCoding").asText("off");
        JsonNode state = volume.path("redundancy");
        String code = state.path("code").asText(setting);
        long coded = state.path("codedBytes").asLong();
        return setting
                + (code.equals(setting) ? "" : " (" + code + ")")
                + (setting.equals("off") && coded == 0
                        ? ""
                        : "; " + ByteSize.format(coded) + " coded, "
                                + ByteSize.format(state.path("savedBytes").asLong()) + " saved");
    }

    /** Returns a text such as "2 disks or 1 zone for bytes, 1 disk for names". */
    static String losses(JsonNode volume) {
        JsonNode state = volume.path("redundancy");
        return state.isMissingNode()
                ? "not reported by this server"
                : tolerance(state.path("bytes")) + " for bytes, " + tolerance(state.path("names")) + " for names";
    }

    private static String tolerance(JsonNode losses) {
        long zones = losses.path("zones").asLong();
        return Units.count(losses.path("disks").asLong(), "disk", "disks")
                + (zones == 0 ? "" : " or " + Units.count(zones, "zone", "zones"));
    }
}
