package io.moorage.sdk;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.sdk.model.UserInfo;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class DeletionWarningTest {
    private final UserInfo leaver = user("leaver", true, "User", "ann");
    private final UserInfo sales = user("sales", false, "Group", "sales");

    private static UserInfo user(String name, boolean isSuspended, String kind, String subject) {
        List<UserInfo.Subject> subjects = List.of(new UserInfo.Subject(kind, subject));
        return new UserInfo(name, "", isSuspended, "None", List.of(), subjects, null, Instant.EPOCH, null);
    }

    @Test
    void namesThePersonAndTheUsersThatMayAdmitThem() {
        UserInfo project = user("project", false, "User", "ann");
        assertThat(leaver.findDeletionWarning(List.of(leaver, project, sales)).orElseThrow())
                .contains("keeps out ann, who could then sign in again", "users project, sales");
    }

    @Test
    void isSilentIfTheDeletionAdmitsNobody() {
        for (List<UserInfo> all : List.of(
                List.of(leaver, user("sales", true, "Group", "sales")),
                List.of(leaver, user("bob", false, "User", "bob"), user("pod", false, "ServiceAccount", "ann")),
                List.of(leaver, sales, user("leavers", true, "User", "ann")),
                List.of(user("ann", false, "User", "ann"), sales),
                List.of(user("closed", true, "Group", "interns"), sales))) {
            assertThat(all.get(0).findDeletionWarning(all)).isEmpty();
        }
    }
}
