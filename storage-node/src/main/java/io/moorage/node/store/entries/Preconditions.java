package io.moorage.node.store.entries;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.RefusalReason;

/**
 * Evaluates the conditions of a write against the current entry while the write is applied, which makes them linearizable. HTTP's
 * conditional requests (RFC 9110 §13) map to them.
 */
public final class Preconditions {
    private Preconditions() {}

    /**
     * @param present the current entry, or null
     * @throws Refusal PRECONDITION_FAILED with the version of the current entry
     */
    public static void check(Precondition condition, String key, Entry present) {
        if (condition.equals(Precondition.getDefaultInstance())) {
            return;
        }
        if (present == null) {
            if (condition.getMustExist() || condition.getVersionAnyOfCount() > 0) {
                throw Refusal.because(RefusalReason.REFUSAL_REASON_KEY_ABSENT, KeyRules.show(key));
            }
        } else {
            if (condition.getMustNotExist()) {
                throw failed(key, present, "exists already");
            }
            if (condition.getVersionAnyOfCount() > 0
                    && !condition.getVersionAnyOfList().contains(present.getVersion())) {
                throw failed(key, present, "has another version than the one asked for");
            }
            if (condition.getVersionNoneOfList().contains(present.getVersion())) {
                throw failed(key, present, "has the version that was excluded");
            }
            if (!condition.getLacksAttribute().isEmpty()
                    && present.getAttributesList().stream()
                            .anyMatch(item -> item.getName().equals(condition.getLacksAttribute()))) {
                throw failed(key, present, "has the attribute " + condition.getLacksAttribute());
            }
        }

        long size = present == null ? 0 : present.getSize();
        if (condition.hasSize() && condition.getSize() != size) {
            throw failed(key, present, "has " + size + " bytes, not " + condition.getSize());
        }
    }

    /** Checks the condition that only appends have, from store format 8 on. */
    public static void checkAttribute(Precondition condition, String key, Entry present) {
        if (condition.hasHasAttribute()
                && (present == null || !present.getAttributesList().contains(condition.getHasAttribute()))) {
            throw failed(
                    key,
                    present,
                    "was replaced, or has another value of the attribute "
                            + condition.getHasAttribute().getName());
        }
    }

    private static Refusal failed(String key, Entry present, String why) {
        return new Refusal(Failure.newBuilder()
                .setCode(ErrorCode.ERROR_CODE_PRECONDITION_FAILED)
                .setMessage(KeyRules.show(key) + " " + why)
                .setCurrentVersion(present == null ? 0 : present.getVersion())
                .build());
    }
}
