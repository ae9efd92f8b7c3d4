package io.moorage.api.http;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** The fields in which the audit lines of one request can differ. "The audit log" in docs/reference/audit-log.md describes all fields. */
@NullMarked
record AuditLine(String action, String operation, String path, String resource, String version, AuditOutcome outcome) {
    /** Of a field as it is written, in UTF-8. Keys have up to 1,280 bytes. */
    private static final int MAX_FIELD_BYTES = 2048;

    /** For requests without effect, with which a client without rights could otherwise quickly rotate all older lines out of the log. */
    private static final int MAX_FAILED_FIELD_BYTES = 512;

    int status() {
        return outcome.status();
    }

    /** Returns the line of a request to the console that has ended as one of its calls has. */
    AuditLine endedBy(AuditLine call) {
        boolean isPreciser =
                resource.isEmpty() || !(call.resource.isEmpty() || call.resource.equals(AuditedNames.CLUSTER));
        return new AuditLine(action, operation, path, isPreciser ? call.resource : resource, version, call.outcome);
    }

    /**
     * Returns the line as JSON. The client waits for it, and an ObjectMapper takes several times as long.
     *
     * @param root the request that came from the network: {@code exchange} itself, or the browser's
     */
    String toJson(HttpExchange exchange, HttpExchange root, AuditedSender sender, AuditedNames names, int omittedKeys) {
        AuditDetails details = exchange.audit();
        Fields json = new Fields(outcome.hasNoEffect() ? MAX_FAILED_FIELD_BYTES : MAX_FIELD_BYTES);
        json.text("time", Instant.now().toString());
        json.text("request", root.requestId());
        json.text("user", sender.user());
        json.text("person", sender.person());
        json.textIfPresent("issuer", sender.issuer());
        json.textIfPresent("claimedPerson", sender.claimedPerson());
        json.text("credential", sender.credential());
        json.text("address", exchange.client().address());
        json.text("action", action);
        if (!root.equals(exchange)) {
            json.text("via", root.action());
        }
        json.text("path", path);
        json.text("resource", resource);
        json.textIfPresent("version", version);
        json.textIfPresent("operation", operation);
        if (!details.options.isEmpty()) {
            json.text("options", String.join(",", details.options));
        }
        json.textIfPresent("source", names.shown(details.source));
        json.textIfPresent("target", names.shown(details.target));
        if (!outcome.hasNoEffect()) {
            addEffects(json, details, names);
        }
        if (details.isIncomplete) {
            json.name("incomplete").append(true);
        }
        json.name("allowed").append(outcome.isAllowed());
        json.text("rule", outcome.rule());
        if (omittedKeys > 0) {
            json.name("omittedKeys").append(omittedKeys);
        }
        json.text("outcome", outcome.kind().word());
        return json.name("status").append(status()).append('}').toString();
    }

    private static void addEffects(Fields json, AuditDetails details, AuditedNames names) {
        if (details.after != null && details.isChange) {
            json.tree(
                    "changes",
                    AuditedChanges.between(
                                    details.before,
                                    details.after,
                                    details.isAfterPartial,
                                    names.isPlain().negate())
                            .toString());
        }
        json.textIfPresent("issued", details.issued);
        if (details.expires != null) {
            json.text("expires", details.expires.toString());
        }
    }

    /** The fields of a JSON object. It also escapes what JSON allows, but terminals obey or editors take for the end of a line. */
    private static final class Fields {
        private static final int ESCAPE_BYTES = 6;

        private final StringBuilder line = new StringBuilder(512);
        private final int maxBytes;

        Fields(int maxBytes) {
            this.maxBytes = maxBytes;
        }

        StringBuilder name(String name) {
            return line.append(line.isEmpty() ? "{\"" : ",\"").append(name).append("\":");
        }

        void textIfPresent(String name, String text) {
            if (!text.isEmpty()) {
                text(name, text);
            }
        }

        /** Cuts a long text, and marks the cut by "...". */
        void text(String name, String text) {
            name(name).append('"');
            int plain = 0;
            while (plain < text.length() && isPlain(text.charAt(plain))) {
                plain++;
            }
            if (plain == text.length() && plain <= maxBytes) {
                line.append(text);
            } else {
                appendEscaped(text);
            }
            line.append('"');
        }

        private static boolean isPlain(char c) {
            return c >= ' ' && c < 0x7f && c != '"' && c != '\\';
        }

        private void appendEscaped(String text) {
            int bytes = 0;
            for (int i = 0; i < text.length(); i++) {
                char c = text.charAt(i);
                boolean isQuoted = c == '"' || c == '\\';
                // A pair of surrogates takes 4 bytes, and is never cut.
                bytes += isControl(c)
                        ? ESCAPE_BYTES
                        : isPlain(c)
                                ? 1
                                : c < 0x800
                                        ? 2
                                        : Character.isHighSurrogate(c) ? 4 : Character.isLowSurrogate(c) ? 0 : 3;
                if (bytes > maxBytes) {
                    line.append("...");
                    return;
                }
                if (isQuoted) {
                    line.append('\\');
                }
                append(c);
            }
        }

        void tree(String name, String json) {
            name(name);
            json.chars().forEach(c -> append((char) c));
        }

        private void append(char c) {
            if (isControl(c)) {
                line.append(String.format("\\u%04X", (int) c));
            } else {
                line.append(c);
            }
        }

        private static boolean isControl(char c) {
            return Character.isISOControl(c) || c == 0x2028 || c == 0x2029;
        }
    }
}
