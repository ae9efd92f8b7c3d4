package io.moorage.admin.jobs;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The kinds of jobs, for programs that do not depend on the mover. A test of the mover compares them with its own. */
@NullMarked
public final class JobKindLabels {
    /** In the order of their priority. */
    public static final List<String> ALL = List.of(
            "restore",
            "replication",
            "site-role",
            "redundancy",
            "healing",
            "release",
            "backup",
            "import",
            "migration",
            "rewrite",
            "compaction",
            "coding",
            "balance",
            "tiering",
            "cold-release",
            "cold-audit",
            "cold-count",
            "maintenance",
            "lifecycle",
            "bucket-audit",
            "audit",
            "survey");

    private JobKindLabels() {}
}
