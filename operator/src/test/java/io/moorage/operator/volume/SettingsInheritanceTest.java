package io.moorage.operator.volume;

import static io.moorage.protocol.text.Mappers.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.crds.PolicyText;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.VolumeUsage;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class SettingsInheritanceTest {
    private static final String LOCKED =
            "{'versioning':'Enabled','objectLock':{'enabled':true,'defaultRetention':{'mode':'Compliance','days':3}}}";

    private static final Map<String, String> ALL = Map.of(VolumeMarks.INHERIT_SETTINGS, "true");
    private static final String ALLOW = "{`Effect`:`Allow`,`Principal`:`*`}";
    private static final String DENY = "{`Effect`:`Deny`,`Resource`:`arn:aws:s3:::v/hr/*`}";

    private static String policy(String... statements) {
        return "'policy':'{`Version`:`2012-10-17`,`Statement`:[" + String.join(",", statements) + "]}'";
    }

    @Test
    void whatOpensOrDeletesDataIsLeftOutAndNamed() throws IOException {
        String open = "{" + policy(ALLOW, DENY) + ",'deletionPolicy':'Delete','size':'1Gi',"
                + "'s3':{'owner':'alice','acls':{'publicObjects':true},'tags':{'a':'b'}},"
                + "'lifecycle':[{'id':'old','expirationDays':1},{'id':'both','noncurrentDays':1,'abortUploadDays':2}]}";
        var stored = stored(volume(open, Map.of()));
        SettingsInheritance inherited = inherit(stored, volume("{}", Map.of())).orElseThrow();
        assertThat(inherited.spec())
                .isEqualTo(json("{" + policy(DENY) + ",'size':'1Gi','s3':{'tags':{'a':'b'}},"
                        + "'lifecycle':[{'id':'both','enabled':true,'abortUploadDays':2}]}"));
        assertThat(VolumeMarks.describeLeftOut("{\"spec\":" + inherited.leftOut() + "}"))
                .hasSize(5);

        SettingsInheritance again =
                inherit(stored, volume(inherited.spec().toString(), Map.of())).orElseThrow();
        assertThat(again.spec()).isEmpty();
        assertThat(again.leftOut()).isEqualTo(inherited.leftOut());
        assertThat(inherit(stored, volume(open, Map.of())).orElseThrow())
                .as("its own manifest")
                .returns(true, same -> same.spec().isEmpty() && same.leftOut().isEmpty());

        Map<String, String> byS3 = Map.of(VolumeMarks.INHERIT_SETTINGS, VolumeMarks.STORAGE_ONLY);
        SettingsInheritance bucket =
                inherit(stored, volume("{'s3':{'acls':{}}}", byS3)).orElseThrow();
        assertThat(bucket.spec()).isEqualTo(json("{" + policy(DENY) + "}"));
        assertThat(bucket.leftOut()).isEqualTo(inherited.leftOut());
        assertThat(added(open, "{" + policy(ALLOW) + "}", byS3)).isEqualTo(json("{" + policy(ALLOW, DENY) + "}"));
    }

    @Test
    void aclsOfObjectsThatDidNotCountNeverReturnUnasked() throws IOException {
        String acls = "{'s3':{'acls':{}}}";
        Instant since = Instant.parse("2020-01-01T00:00:00Z");
        Map<String, String> marked = Map.of(VolumeMarks.ACLS_SINCE, since.toString());
        var withAcls = stored(volume(acls, marked));
        assertThat(aclsSince(withAcls, acls, Map.of())).contains(since);
        assertThat(aclsSince(withAcls, "{}", ALL)).contains(since);
        assertThat(aclsSince(withAcls, acls, marked)).isEmpty();
        assertThat(aclsSince(stored(volume(acls, Map.of())), acls, Map.of())).isEmpty();

        var withoutAcls = stored(volume("{}", marked));
        for (String spec : List.of("{}", acls)) {
            Instant later = aclsSince(withoutAcls, spec, marked).orElseThrow();
            assertThat(later).isAfter(since);
            assertThat(aclsSince(withoutAcls, spec, Map.of(VolumeMarks.ACLS_SINCE, later.toString())))
                    .isEmpty();
        }
    }

    private static Optional<Instant> aclsSince(
            io.moorage.protocol.v1.Volume stored, String spec, Map<String, String> annotations) throws IOException {
        return inherit(stored, volume(spec, annotations)).orElseThrow().aclsSince();
    }

    @Test
    void allOmittedSettingsAreInheritedOnRequest() throws IOException {
        String settings = "{'size':'1Gi','maxEntries':9,'replicas':5,'consistency':'Strong','compression':'Zstd',"
                + "'deduplication':true,'encryption':{'keySecretRef':{'name':'k'},'keyGeneration':2},'historyWindow':'1h',"
                + "'changes':{'maxCount':0},'versioning':'Suspended','policy':'{}','s3':{'tags':{'Owner':'Müller'}},"
                + "'deletionPolicy':'Delete'}";
        Volume former = volume(settings, Map.of());
        former.getMetadata().setLabels(Map.of("team", "a", "example.org/tool", "b"));
        SettingsInheritance inherited =
                inherit(stored(former), volume("{}", ALL)).orElseThrow();
        assertThat(inherited.leftOut()).isEmpty();
        assertThat(inherited.spec()).isEqualTo(json(settings));
        assertThat(inherited.labels()).isEqualTo(Map.of("team", "a"));
        assertThat(added(settings, settings, Map.of())).isEmpty();
    }

    @Test
    void settingsOfTheNewVolumeWinAlsoIfTheyAreDefaults() throws IOException {
        String former = "{'size':'1Gi','compression':'Zstd','consistency':'Strong','deletionPolicy':'Delete'}";
        assertThat(added(former, "{'consistency':'Eventual'}", Map.of(VolumeMarks.CHOSEN_SETTINGS, "size,compression")))
                .isEmpty();
        Map<String, String> applied =
                Map.of("kubectl.kubernetes.io/last-applied-configuration", "{\"spec\":{\"compression\":\"Lz4\"}}");
        assertThat(added(former, "{}", applied).has("compression")).isFalse();
    }

    @Test
    void objectLockCannotBeLeftBehind() throws IOException {
        Map<String, String> without = Map.of(VolumeMarks.INHERIT_SETTINGS, "false");
        assertThat(added(LOCKED, "{'versioning':'Suspended','objectLock':{'enabled':false}}", without))
                .isEqualTo(json("{'versioning':'Enabled','objectLock':{'enabled':true}}"));
    }

    @Test
    void bucketThatS3CreatesKeepsOnlyItsStorageAndItsLocks() throws IOException {
        Map<String, String> byS3 = Map.of(VolumeMarks.INHERIT_SETTINGS, VolumeMarks.STORAGE_ONLY);
        String storage =
                "'replicas':5,'encryption':{'keySecretRef':{'name':'k'},'keyGeneration':2},'historyWindow':'1h'}";
        String rules =
                "{'size':'1Gi','maxEntries':9,'versioning':'Enabled','deletionPolicy':'Delete','replicateTo':{'site':'far'},'s3':{'owner':'alice','tags':{'a':'b'}},";
        assertThat(added(rules + storage, "{'s3':{'owner':'bob'}}", byS3)).isEqualTo(json("{" + storage));
        assertThat(added(LOCKED, "{}", byS3)).isEqualTo(json("{'versioning':'Enabled','objectLock':{'enabled':true}}"));

        var withVersions = stored(volume("{'versioning':'Enabled'}", Map.of())).toBuilder()
                .mergeUsage(VolumeUsage.newBuilder().setKeptVersions(1).build())
                .build();
        assertThat(inherit(withVersions, volume("{}", byS3)).orElseThrow().spec())
                .isEqualTo(json("{'versioning':'Suspended'}"));
        assertThat(inherit(withVersions, volume("{'versioning':'Suspended'}", byS3))
                        .orElseThrow()
                        .spec())
                .isEmpty();
    }

    @Test
    void bucketKeepsItsOwnerOnRequestAndItsDefaultRetention() throws IOException {
        String created = "{'versioning':'Enabled','objectLock':{'enabled':true},'s3':{'owner':'admin'}}";
        assertThat(added("{'s3':{'owner':'alice'}," + LOCKED.substring(1), created, ALL))
                .isEqualTo(json(
                        "{'s3':{'owner':'alice'},'objectLock':{'defaultRetention':{'mode':'Compliance','days':3}}}"));
    }

    @Test
    void volumeOfAnEarlierReleaseGivesWhatTheStorageNodesKnow() throws IOException {
        var stored = stored(volume("{}", Map.of())).toBuilder()
                .setSpec(VolumeSpec.newBuilder()
                        .setQuotaBytes(1 << 20)
                        .setVersioning(VersioningState.VERSIONING_STATE_ENABLED))
                .setComplianceUntilMs(1)
                .build();
        assertThat(inherit(stored, volume("{}", Map.of())).orElseThrow().spec())
                .isEqualTo(json("{'size':'1048576','versioning':'Enabled','objectLock':{'enabled':true}}"));
    }

    @Test
    void nothingIsInheritedFromItselfOrFromAnEmptyVolume() throws IOException {
        Volume former = volume(LOCKED, Map.of());
        assertThat(inherit(stored(former), former)).isEmpty();
        assertThat(inherit(stored(former).toBuilder().clearUsage().build(), volume("{}", Map.of())))
                .isEmpty();
    }

    @Test
    void largeSettingsFitOrAreNamedAsLost() throws IOException {
        String regular = "{'policy':'{" + "arn:aws:s3:::photos/* ".repeat(900) + "}'}";
        assertThat(added(regular, "{}", ALL)).isEqualTo(json(regular));
        String noise = new Random(1).ints(2500).mapToObj(Integer::toHexString).collect(Collectors.joining());
        var stored = stored(volume("{'maxEntries':9,'policy':'{" + noise + "'}", Map.of()));
        assertThat(stored.getSpec().getSerializedSize()).isLessThan(StoreLimits.MAX_METADATA_BYTES);
        SettingsInheritance inherited = inherit(stored, volume("{}", Map.of())).orElseThrow();
        assertThat(inherited.spec())
                .isEqualTo(JSON.createObjectNode().put("maxEntries", 9).put("policy", PolicyText.denyingAll("v")));
        assertThat(inherited.lost()).containsExactly("spec.policy");
    }

    @Test
    void manifestWithASourceAdoptsOnlyItsOwnDataAndOnlyAfterKubernetesWasLost() throws IOException {
        String clone = "{'cloneFrom':{'volume':'a','snapshot':'monday'}}";
        Volume former = volume(clone, Map.of());
        var stored = stored(former);
        assertThat(VolumeSource.findConflict(former, cluster("first"), stored)).isEmpty();
        assertThat(VolumeSource.findConflict(volume("{}", Map.of()), cluster("first"), stored))
                .isEmpty();
        assertThat(VolumeSource.findConflict(volume(clone, Map.of()), cluster("first"), stored))
                .isPresent();
        assertThat(VolumeSource.findConflict(volume(clone, Map.of()), cluster("next"), stored))
                .isEmpty();
        assertThat(VolumeSource.findConflict(volume(clone.replace("mon", "tues"), Map.of()), cluster("next"), stored))
                .isPresent();
        assertThat(VolumeSource.findConflict(volume(clone, Map.of()), cluster("next"), stored(volume("{}", Map.of()))))
                .isPresent();

        VolumeSpec ofEarlierRelease = VolumeSpec.getDefaultInstance();
        assertThat(VolumeSource.findIgnored(former, ofEarlierRelease)).isEmpty();
        VolumeSpec withoutField = SavedSettings.save(stored.getSpec(), volume("{}", Map.of()), cluster("first"));
        assertThat(VolumeSource.findIgnored(former, withoutField)).isEmpty();
    }

    private static StorageCluster cluster(String uid) {
        StorageCluster cluster = new StorageCluster();
        cluster.setMetadata(new ObjectMetaBuilder().withUid(uid).build());
        return cluster;
    }

    private static JsonNode added(String former, String present, Map<String, String> annotations) throws IOException {
        return inherit(stored(volume(former, Map.of())), volume(present, annotations))
                .orElseThrow()
                .spec();
    }

    private static Optional<SettingsInheritance> inherit(io.moorage.protocol.v1.Volume stored, Volume resource) {
        return SettingsInheritance.of(resource, stored, KeyRing.getDefaultInstance());
    }

    private static io.moorage.protocol.v1.Volume stored(Volume resource) {
        return io.moorage.protocol.v1.Volume.newBuilder()
                .setSpec(SavedSettings.save(VolumeSpec.getDefaultInstance(), resource, cluster("first")))
                .setUsage(VolumeUsage.newBuilder().setEntries(1))
                .build();
    }

    private static Volume volume(String spec, Map<String, String> annotations) throws IOException {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withName("v")
                .withUid(UUID.randomUUID().toString())
                .withAnnotations(annotations)
                .build());
        volume.setSpec(JSON.treeToValue(json(spec), io.moorage.crds.VolumeSpec.class));
        return volume;
    }

    private static JsonNode json(String text) throws IOException {
        return JSON.readTree(text.replace('\'', '"').replace("`", "\\\""));
    }
}
