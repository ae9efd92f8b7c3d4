package io.moorage.crds;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.crds.StorageUser.Access;
import io.moorage.crds.StorageUser.Grant;
import io.moorage.crds.StorageUser.GrantTime;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class GrantTimesTest {
    private static final Instant CREATED = Instant.parse("2027-01-01T00:00:00Z");
    private static final Instant NOW = CREATED.plusSeconds(1000);
    private static final Grant PHOTOS = new Grant("photos", null, Access.READ_ONLY);

    @ParameterizedTest
    @CsvSource({
        "photos, , READ_ONLY, photos, , true",
        "*, , ADMIN, photos, a, true",
        "photo*, a, READ_ONLY, photos*, a/b, true",
        "photos, a*, READ_ONLY, photos, ab, true",
        "photos, a, READ_ONLY, photos, ab, false",
        "photos, a, READ_ONLY, photos, a*, false",
        "photos, a/, READ_ONLY, photos, , false",
        "photos, , READ_ONLY, photos*, , false",
        "videos, , ADMIN, photos, , false",
        "*, , OWNER, photos, , false"
    })
    void changedGrantKeepsItsTimeOnlyIfItCoversNothingNew(
            String formerVolume, String formerPrefix, Access access, String volume, String prefix, boolean keeps) {
        StorageUser user = user(2, new Grant(volume, prefix, Access.READ_WRITE));
        user.setStatus(StorageUserStatusBuilder.builder()
                .observedGeneration(1L)
                .grantTimes(List.of(new GrantTime(formerVolume, formerPrefix, access, CREATED.toString(), null)))
                .build());
        assertThat(start(user, NOW)).isEqualTo(keeps ? CREATED : NOW);
    }

    @Test
    void firstGrantsCountFromTheEndOfTheSecondOfCreation() {
        assertThat(start(user(1, PHOTOS), NOW)).isEqualTo(CREATED.plusSeconds(1));
        assertThat(start(user(1, PHOTOS), CREATED.plusMillis(400))).isEqualTo(CREATED.plusMillis(400));
    }

    @Test
    void upgradeKeepsTheAgeOfAGrant() {
        StorageUser user = user(5, PHOTOS);
        user.setStatus(StorageUserStatusBuilder.builder().observedGeneration(5L).build());
        assertThat(start(user, NOW)).isEqualTo(CREATED.plusSeconds(1));
    }

    @Test
    void grantsCountFromTheEndOfASuspension() {
        StorageUser suspended = user(2, PHOTOS);
        suspended.setStatus(statusOf(user(1, PHOTOS)));
        suspended.setSpec(StorageUserSpecBuilder.builder(suspended.getSpec())
                .suspended(true)
                .build());
        StorageUser resumed = user(3, PHOTOS);
        resumed.setStatus(statusOf(suspended));
        assertThat(start(resumed, NOW)).isEqualTo(NOW);

        resumed.setStatus(statusOf(resumed));
        assertThat(start(resumed, NOW.plusSeconds(60))).isEqualTo(NOW);
    }

    @Test
    void aChangedPolicyAndAnExpiryBeginTheGrantsAnew() {
        StorageUser first = user(1, PHOTOS);
        first.setSpec(StorageUserSpecBuilder.builder().policy("{\"Id\": 1}").build());
        StorageUser next = user(2, PHOTOS);
        next.setStatus(statusOf(first));
        next.setSpec(first.getSpec());
        assertThat(start(next, NOW)).isEqualTo(CREATED.plusSeconds(1));

        next.setSpec(StorageUserSpecBuilder.builder().policy("{\"Id\": 2}").build());
        assertThat(start(next, NOW)).isEqualTo(NOW);
        next.setSpec(StorageUserSpecBuilder.builder().grants(List.of(PHOTOS)).build());
        assertThat(start(next, NOW)).isEqualTo(NOW);
        next.setSpec(StorageUserSpecBuilder.builder(first.getSpec())
                .expirationTime(NOW.toString())
                .build());
        assertThat(GrantTimes.of(next, NOW)).isEmpty();
    }

    private static StorageUser.StorageUserStatus statusOf(StorageUser user) {
        return StorageUserStatusBuilder.builder()
                .observedGeneration(user.getMetadata().getGeneration())
                .grantTimes(GrantTimes.of(user, NOW))
                .build();
    }

    private static Instant start(StorageUser user, Instant seen) {
        return Instant.parse(GrantTimes.of(user, seen).get(0).startTime());
    }

    private static StorageUser user(long generation, Grant grant) {
        StorageUser user = new StorageUser();
        user.setMetadata(new ObjectMetaBuilder()
                .withGeneration(generation)
                .withCreationTimestamp(CREATED.toString())
                .build());
        user.setSpec(StorageUserSpecBuilder.builder().grants(List.of(grant)).build());
        return user;
    }
}
