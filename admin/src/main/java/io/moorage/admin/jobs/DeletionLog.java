package io.moorage.admin.jobs;

import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records what the mover and the operator delete without a request, and by which rule. Such deletions pass no API server, so the audit log
 * lacks them, and Kubernetes keeps an event for only an hour. "Automatic deletions" in docs/reference/audit-log.md describes the lines.
 */
@NullMarked
public final class DeletionLog {
    /** Each logging configuration gives this logger the level INFO, so that a higher level of the root does not turn it off. */
    public static final String NAME = "deletions";

    private static final Logger LOG = LoggerFactory.getLogger(NAME);

    private DeletionLog() {}

    /**
     * Writes one line. Neither text may contain a key of an encrypted volume.
     *
     * @param what such as "deleted Snapshot storage/a"
     * @param rule the setting that asks for the deletion, or else its reason
     */
    public static void record(String what, String rule) {
        LOG.info("{}; rule: {}", what, rule);
    }
}
