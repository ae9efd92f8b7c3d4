package io.moorage.api.http;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What became of the {@link InternalRequest}s of one request to the console, so that the audit log has each change and refusal once.
 *
 * <p>A call that changes something writes its line at once, and that line stands for the browser's request. A refused read waits for the
 * outcome of that request, because pages also try reads that the user has not asked for, and leave out what is refused. Not thread-safe.
 */
@NullMarked
final class ConsoleCalls {
    /** Beyond this number, a refusal replaces the last one. */
    private static final int MAX_WAITING = 1000;

    private final List<AuditLine> waiting = new ArrayList<>();
    private List<AuditLine> kept = List.of();
    private boolean hasLine;

    void addLine() {
        hasLine = true;
    }

    void addRefusedRead(AuditLine refusal) {
        if (waiting.size() == MAX_WAITING) {
            waiting.remove(MAX_WAITING - 1);
        }
        waiting.add(refusal);
    }

    /** Declares that the reads so far were parts of the action, whatever the status of its response will be. */
    void keepRefusals() {
        kept = List.copyOf(waiting);
    }

    /** Returns the lines that the browser's request still needs, given the one that it would have without calls. */
    List<AuditLine> linesFor(AuditLine own) {
        if (!kept.isEmpty()) {
            return kept.stream().map(own::endedBy).toList();
        }
        if (hasLine) {
            return List.of();
        }
        AuditLine last = waiting.isEmpty() ? own : waiting.get(waiting.size() - 1);
        return List.of(own.status() == last.status() || own.status() == 403 ? own.endedBy(last) : own);
    }
}
