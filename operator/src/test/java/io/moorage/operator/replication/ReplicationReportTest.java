package io.moorage.operator.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.moorage.client.replication.RoleChanges;
import io.moorage.crds.SiteTypes.ReplicateTo;
import io.moorage.crds.SiteTypes.Site;
import io.moorage.crds.SiteTypes.SiteType;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.common.Explanation;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.ReplicationLag;
import io.moorage.protocol.v1.ReplicationResult;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.UnsentKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What the condition Replicating says about an incomplete copy. */
class ReplicationReportTest {
    private static Explanation explain(Map<String, String> keys, Optional<String> tags) {
        Site site = new Site("west", SiteType.S3, "https://store.test", null, null, null);
        return ReplicationReport.explainSender(
                ReplicationState.newBuilder()
                        .setBase(SiteCheckpoint.newBuilder().setId(1))
                        .build(),
                Optional.of(site),
                new ReplicateTo("west", null, null, null),
                ReplicationResult.newBuilder()
                        .setRefusedKeys(keys.size())
                        .setFirstRefusedKey("a")
                        .setFirstRefusal(keys.getOrDefault("a", ""))
                        .setTagsRefusal(tags.orElse(""))
                        .build());
    }

    private static VolumeStatus report(ReplicationState state, String role) {
        Volume resource = new KubernetesSerialization()
                .unmarshal(
                        "metadata: {name: v, generation: 1}\nspec: {role: %s, replicateTo: {site: west}}"
                                .formatted(role),
                        Volume.class);
        return new ReplicationReport(
                        resource,
                        VolumeStatusBuilder.builder().conditions(List.of()).build())
                .of(
                        state,
                        Optional.of(new Site("west", SiteType.MOORAGE, "https://west.test", null, null, null)),
                        ReplicationResult.newBuilder()
                                .setLag(ReplicationLag.getDefaultInstance())
                                .build(),
                        new PromotionGuard(() -> 0));
    }

    @Test
    void noRoleCallsACopyWithUnsentKeysComplete() {
        ReplicationState.Builder state =
                ReplicationState.newBuilder().setLineage(1).setEpoch(1).setRole(SiteRole.SITE_ROLE_STANDBY);
        state.getBaseBuilder()
                .setId(1)
                .getUnsentBuilder()
                .addKeysBuilder()
                .setKey("a")
                .setCause(UnsentKey.Cause.CAUSE_DAMAGED);
        ReplicationState standby = state.build();
        ReplicationState primary =
                state.setRole(SiteRole.SITE_ROLE_PRIMARY).setHasOwnWrites(true).build();
        Map<String, VolumeStatus> byReason = Map.of(
                "EntriesDamaged", report(primary, "Primary"),
                "DemotionWaits", report(RoleChanges.declareStandby(primary), "Standby"),
                "Incomplete", report(standby, "Standby"),
                "PromotedIncomplete", report(RoleChanges.declarePrimary(standby, "", 2), "Primary"));
        byReason.forEach((reason, status) -> {
            assertThat(status.conditions().get(0).getReason()).isEqualTo(reason);
            assertThat(status.conditions().get(0).getMessage()).contains("'a' is damaged");
            assertThat(status.conditions()).allMatch(ReplicationReport::isProblem);
        });
        assertThat(byReason.get("EntriesDamaged").replication().lagSeconds()).isPositive();
        assertThat(byReason.get("PromotedIncomplete").replication().lackedAtPromotion())
                .containsExactly("'a' is damaged");
    }

    @Test
    void leftoversAreReported() {
        ReplicationState.Builder state = ReplicationState.newBuilder().setRole(SiteRole.SITE_ROLE_PRIMARY);
        state.getBaseBuilder().setId(1);
        state.getBaseBuilder().getUnsentBuilder().setHasLeftovers(true);
        assertThat(report(state.build(), "Primary").conditions().get(0).getReason())
                .isEqualTo("FormerNamesRemain");
    }

    @Test
    void refusedKeysGoBeforeRefusedTags() {
        assertThat(explain(Map.of(), Optional.empty()).reason()).isEqualTo(Reason.SENDING);
        assertThat(explain(Map.of(), Optional.of("NotImplemented")).reason()).isEqualTo(Reason.SENDING_WITHOUT_TAGS);
        Explanation refused = explain(Map.of("a", "AccessDenied", "b", "KeyTooLong"), Optional.of("NotImplemented"));
        assertThat(refused.reason()).isEqualTo(Reason.ENTRIES_REFUSED);
        assertThat(refused.message()).contains("'a' and 1 more: AccessDenied");
    }

    @Test
    void aStandbyWithoutTheDenialsIsAProblem() {
        Explanation why = ReplicationReport.explainSender(
                ReplicationState.getDefaultInstance(),
                Optional.of(new Site("west", SiteType.MOORAGE, "https://west.test", null, null, null)),
                new ReplicateTo("west", null, null, null),
                ReplicationResult.newBuilder().setDenialsProblem("it is old").build());
        assertThat(why.reason()).isEqualTo(Reason.DENY_NOT_COPIED);
        assertThat(why.message()).contains("files are sent", "because it is old");
    }
}
