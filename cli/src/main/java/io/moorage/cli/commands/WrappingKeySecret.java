package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.DataKey;
import io.moorage.sdk.VolumesClient;
import io.moorage.sdk.http.ApiClient.Answer;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The Secret with the wrapping key that a request names. A Secret that is created for a request is deleted again if the request is
 * refused. It stays if the outcome is unknown, because data may depend on it by then.
 */
@NullMarked
final class WrappingKeySecret {
    private final Session session;
    private final String name;
    private final boolean isMissing;

    private WrappingKeySecret(Session session, String name, boolean isMissing) {
        this.session = session;
        this.name = name;
        this.isMissing = isMissing;
    }

    /** Returns a Secret of the local cluster that {@link #send} creates with a random key, unless it exists. */
    static WrappingKeySecret createdIfMissing(Session session, String name) throws IOException {
        return new WrappingKeySecret(
                session, name, localCluster(session).find(resource(name)).isEmpty());
    }

    /** Returns a Secret that the user has created. Only in the local cluster can that be checked. */
    static WrappingKeySecret existing(Session session, String name) throws IOException {
        if (session.remoteApi().isEmpty()
                && localCluster(session).find(resource(name)).isEmpty()) {
            throw Failure.of(
                    ExitCode.NOT_FOUND,
                    "--key-secret is '" + name + "', but there is no such Secret; create it with 32 random bytes in its"
                            + " entry masterKey");
        }
        return new WrappingKeySecret(session, name, false);
    }

    String name() {
        return name;
    }

    /** Sends the request that names this Secret. */
    Answer<VolumeInfo> send(Function<VolumesClient, Answer<VolumeInfo>> request) throws IOException {
        if (!isMissing) {
            return request.apply(session.client().volumes());
        }
        store();
        Answer<VolumeInfo> answer;
        try {
            answer = request.apply(session.client().volumes());
        } catch (Failure | ApiException caught) {
            Failure failure = Failure.from(caught);
            if (!isRefusal(failure) || mayBeInUse()) {
                throw failure.withMessage(
                        failure.getMessage() + "; the new Secret " + name + " stays, because the volume may use it");
            }
            localCluster(session).delete(resource(name));
            throw failure;
        }
        announce();
        return answer;
    }

    /** Creates the Secret if it is missing, for a Volume that is created without a request to the API server. */
    void create() throws IOException {
        if (isMissing) {
            store();
            announce();
        }
    }

    private void store() throws IOException {
        ObjectNode secret = resource(name);
        secret.putObject("data").put("masterKey", DataKey.random().secret().toByteArray());
        try {
            localCluster(session).create(secret);
        } catch (Failure e) {
            // Another command has been quicker, and data may need its key already.
            if (localCluster(session).find(secret).isEmpty()) {
                throw e;
            }
        }
    }

    private void announce() {
        session.info("the key is in Secret " + name + "; keep a copy elsewhere: without it, the data is lost");
    }

    private static boolean isRefusal(Failure failure) {
        return switch (failure.exitCode()) {
            case USAGE, NOT_FOUND, CONFLICT, NO_SPACE -> true;
            default ->
                failure.problem().equals("forbidden") || failure.problem().equals("unauthenticated");
        };
    }

    /** Another command may have named the Secret meanwhile, or an attempt whose answer was lost. */
    private boolean mayBeInUse() throws IOException {
        try {
            return session.client().volumes().list().stream()
                    .map(VolumeInfo::encryption)
                    .anyMatch(key -> key != null && name.equals(key.keySecret()));
        } catch (Failure | ApiException e) {
            return !isRefusal(Failure.from(e));
        }
    }

    static ObjectNode resource(String name) {
        return RestorePlan.resource("Secret", name).put("apiVersion", "v1");
    }

    private static LocalClusterClient localCluster(Session session) throws IOException {
        return localCluster(session, "create a Secret with kubectl, and name it with --key-secret");
    }

    /** Returns the client of the local cluster, or fails with the remedy if the session has another one. */
    static LocalClusterClient localCluster(Session session, String remedy) throws IOException {
        if (session.remoteApi().isPresent()) {
            throw Failure.usage("this command reaches only the Secrets of the local cluster; " + remedy);
        }
        return session.clusterClient();
    }
}
