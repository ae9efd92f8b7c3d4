package io.moorage.localkubernetes.server;

/** Options of requests, as Kubernetes' CreateOptions, UpdateOptions, PatchOptions and DeleteOptions have them. */
public final class RequestOptions {
    private RequestOptions() {}

    /** What to do about fields that the schema does not know: the query parameter fieldValidation. */
    public enum FieldValidation {
        IGNORE,
        WARN,
        STRICT
    }

    /** What is checked against its schema and its CEL rules. Loading the two libraries for that takes longer than the rest of a start. */
    public enum Checks {
        ALL,
        /** For Moorage's own programs: only the specs of custom resources can contain input of users. */
        CHANGED_SPECS,
        /** For resources that the caller has built from values that it has checked. */
        NONE
    }

    /**
     * Options of a create, update or patch.
     *
     * @param manager field manager that writes
     * @param dryRun whether to validate only, and store nothing
     * @param force whether server-side apply takes over fields that other managers own
     */
    public record Write(String manager, boolean dryRun, FieldValidation fieldValidation, boolean force, Checks checks) {

        /** Options of a controller's write. */
        public static Write by(String controller) {
            return new Write(controller, false, FieldValidation.IGNORE, true, Checks.CHANGED_SPECS);
        }
    }

    /**
     * Options of a delete.
     *
     * @param propagation Background, Foreground or Orphan; "" for the default, Background
     * @param graceSeconds seconds until a pod's process is killed; null for what the pod specifies
     * @param uid precondition; "" for none
     * @param resourceVersion precondition; "" for none
     */
    public record Delete(String propagation, Integer graceSeconds, String uid, String resourceVersion, boolean dryRun) {
        public static final Delete DEFAULT = new Delete("", null, "", "", false);
        /** Removes a pod whose process has ended. */
        public static final Delete NOW = new Delete("", 0, "", "", false);

        public Delete ifUid(String expected) {
            return new Delete(propagation, graceSeconds, expected, resourceVersion, dryRun);
        }
    }
}
