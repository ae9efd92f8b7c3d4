package io.moorage.crds;

import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.StorageUser.StorageUserSpec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Turns the access keys of a MinIO into StorageUsers with the same rights. The API server provides this service, because it decides
 * policies. The operator finds it with {@link java.util.ServiceLoader}. It is a pure function.
 */
@NullMarked
public interface UserImportRules {
    /** An access key with its rights. The spec lacks importKeyFrom. */
    record ImportedUser(String accessKeyId, String secretAccessKey, StorageUserSpec spec) {
        @Override
        public String toString() {
            return accessKeyId;
        }
    }

    /**
     * The keys of a MinIO.
     *
     * @param users in the order of their ids. They lack what the obstacles name
     * @param notes sentences about what behaves differently afterwards, and needs no decision
     */
    record ImportedUsers(List<ImportedUser> users, List<ImportObstacle> obstacles, List<String> notes) {}

    /**
     * Where the users go.
     *
     * @param cluster for the users' clusterRef
     * @param renamed the new names of buckets, by their names in MinIO
     * @param foreignVolumes volumes of the cluster that do not come from this MinIO. No key gets a right to them
     * @param exportingKeyId of the access key that has fetched the archive. The archive does not name the root user, so this tells it
     * @param release the date of MinIO's release, such as 2025-01-20; "" if it is not known
     */
    record UserDestination(
            Reference cluster,
            Map<String, String> renamed,
            List<String> foreignVolumes,
            String exportingKeyId,
            String release) {}

    /**
     * Returns one user for each key.
     *
     * @param archive the ZIP file of MinIO's export-iam
     * @throws IOException if it is no such file
     */
    ImportedUsers translate(byte[] archive, UserDestination destination) throws IOException;
}
