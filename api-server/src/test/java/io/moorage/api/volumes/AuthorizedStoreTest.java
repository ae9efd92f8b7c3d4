package io.moorage.api.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Decision;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.client.volume.VolumeStore;
import io.moorage.client.volume.VolumeStore.UnreadableEntries;
import io.moorage.protocol.v1.KeptEntry;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What a user sees whom the volume's policy allows everything. */
class AuthorizedStoreTest {
    private static UnreadableEntries unreadable(List<KeptEntry> oldVersions, List<AccessGrant> grants) {
        User user = new User("bob", "id", false, ClusterRole.NONE, grants, List.of(), Instant.EPOCH);
        Authorizer authorizer = new Authorizer(
                Principal.ofKey(user, "id"),
                Map::of,
                (principal, conditions, action, scope) -> Optional.of(new Decision(true, "policy")));
        VolumeStore store = Reflection.newProxy(
                VolumeStore.class,
                (proxy, method, arguments) -> new UnreadableEntries(List.of(), oldVersions, "", List.of(), false));
        return new AuthorizedStore(authorizer, "v", () -> store, () -> store).unreadable("");
    }

    @Test
    void onlyAGrantShowsTheNamesOfDamagedOldVersions() {
        List<KeptEntry> damaged = List.of(KeptEntry.getDefaultInstance());
        AccessGrant grant = new AccessGrant("v", "", AccessGrant.Access.READ_ONLY);

        assertThat(unreadable(damaged, List.of(grant)).kept()).isEqualTo(damaged);
        assertThat(unreadable(List.of(), List.of()).kept()).isEmpty();
        assertThatThrownBy(() -> unreadable(damaged, List.of())).hasMessageContaining("bob");
    }
}
