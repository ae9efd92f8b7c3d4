package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.trees.FileTree.NameChange;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.NameLease;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class NameLeasesTest {
    private static final long VOLUME = 7;
    private static final long DIRECTORY = 3;
    private static final long S3 = 0;

    private long nanos;
    private long term = 1;
    private long version;
    private NameLeases leases;

    private void start() {
        leases = new NameLeases(() -> nanos, 100 * term);
        change(S3, false);
        pass(1000);
    }

    private void pass(long millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private Optional<NameLease> grant(long holder) {
        ReadTreeRequest.Builder request = ReadTreeRequest.newBuilder().setVolumeId(VOLUME);
        request.getConcernBuilder().setConsistency(Consistency.CONSISTENCY_STRONG);
        request.getCallBuilder()
                .setNameHolder(holder)
                .getLookupBuilder()
                .getDirectoryBuilder()
                .setId(DIRECTORY);
        return leases.grant(request.build());
    }

    /** Returns how long the answer waits. */
    private long change(long writer, boolean isRemoval) {
        Command.Builder command = Command.newBuilder();
        command.getMountBuilder().getCallBuilder().setNameHolder(writer);
        Result result = Result.newBuilder().setVersion(++version).build();
        Set<NameChange> names = Set.of(new NameChange(0, VOLUME, DIRECTORY, isRemoval));
        leases.applied(
                term,
                CommandBatch.newBuilder().addCommands(command).build(),
                new ApplyOutcome(List.of(result), List.of(), List.of(), List.of(), List.of(), Set.of(), names, null));
        long wait = leases.nanosUntilAnswer(result);
        assertThat(leases.nanosUntilAnswer(result.toBuilder().setReplayed(true).build()))
                .isGreaterThanOrEqualTo(wait);
        return wait;
    }

    /** A leader that is cut off just after its confirmation keeps giving leases, of which its successor knows nothing. */
    @Test
    void theLeasesOfAReplacedLeaderEndBeforeItsSuccessorAnswers() {
        start();
        NameLeases replaced = leases;
        MountRequest.Builder lookup = MountRequest.newBuilder().setNameHolder(1);
        lookup.getLookupBuilder().getDirectoryBuilder().setId(DIRECTORY);
        assertThat(replaced.isConfirmedFor(lookup.build())).isFalse();
        replaced.confirmed(nanos);
        assertThat(replaced.isConfirmedFor(lookup.build())).isTrue();
        assertThat(replaced.isConfirmedFor(lookup.clone().clearNameHolder().build()))
                .isFalse();

        term++;
        leases = new NameLeases(() -> nanos, 1000);
        long answeredAt = nanos + change(S3, true);

        leases = replaced;
        for (; replaced.isConfirmedFor(lookup.build()); pass(1)) {
            long leaseNanos =
                    TimeUnit.MILLISECONDS.toNanos(grant(1).orElseThrow().getDurationMs());
            assertThat(nanos + leaseNanos).isLessThan(answeredAt);
        }
    }

    private static final class Given {
        long holder;
        long id;
        long until;
        boolean isOutdated;
    }

    /** After the answer to any change, no mount can use a name that another writer has removed before. */
    @Property(seed = "1", tries = 200)
    void noAnswerPrecedesTheEndOfAnOutdatedLease(@ForAll long seed) {
        Random random = new Random(seed);
        start();
        List<Given> given = new ArrayList<>();
        for (int step = 0; step < 200; step++) {
            pass(random.nextInt(10) == 0 ? random.nextInt(15_000) : random.nextInt(100));
            long party = random.nextInt(4);
            if (random.nextInt(50) == 0) {
                term++;
                leases = new NameLeases(() -> nanos, 1000 * term);
            } else if (random.nextInt(4) > 0) {
                grant(party).ifPresent(lease -> {
                    assertThat(given)
                            .as("earlier answers that the lease covers")
                            .noneMatch(old -> old.holder == party && old.id == lease.getId() && old.isOutdated);
                    Given next = new Given();
                    next.holder = party;
                    next.id = lease.getId();
                    next.until = nanos + TimeUnit.MILLISECONDS.toNanos(lease.getDurationMs());
                    given.add(next);
                });
            } else {
                boolean isRemoval = random.nextBoolean();
                given.forEach(old -> old.isOutdated |= isRemoval && old.holder != party);
                long answeredAt = nanos + change(party, isRemoval);
                assertThat(given).noneMatch(old -> old.isOutdated && old.until > answeredAt);
            }
        }
    }

    @Test
    void aLeaseDelaysNeitherItsHolderNorANewName() {
        start();
        long id = grant(1).orElseThrow().getId();
        assertThat(change(1, true)).isZero();
        assertThat(change(S3, false)).isZero();
        assertThat(grant(1).orElseThrow().getId()).isEqualTo(id);
    }

    @Test
    void aBusyWriterWaitsOnce() {
        start();
        grant(1);
        assertThat(change(S3, true)).isEqualTo(TimeUnit.MILLISECONDS.toNanos(250));
        for (int i = 0; i < 30; i++) {
            pass(1000);
            assertThat(grant(1)).isEmpty();
            assertThat(change(S3, true)).isZero();
        }
        pass(10_000);
        assertThat(grant(1)).isPresent();
    }
}
