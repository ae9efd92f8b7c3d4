package io.moorage.api.cluster;

import com.google.common.collect.Streams;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.User;
import io.moorage.client.MoorageException;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.SubjectNames;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Lists the stored grants, subjects and rules of a cluster that match nothing, its unusable issuers and its paused webhooks. Thread-safe. */
@NullMarked
record RuleWarnings(Users users, Policies policies, Supplier<List<String>> idleIssuersAndWebhooks) {

    private static final int MAX_WARNINGS = 100;

    /** Returns up to 100 sentences; none while Kubernetes has not told the users and settings. */
    List<String> list(List<String> volumes) {
        try {
            List<User> all = users.all();
            List<String> names = all.stream().map(User::name).toList();
            Stream<String> ofUsers = all.stream()
                    .flatMap(user -> Stream.concat(
                                    user.grants().stream().flatMap(grant -> check(grant, volumes)),
                                    user.subjects().stream()
                                            .flatMap(subject -> SubjectNames.findWildcard(subject.name()).stream()))
                            .map(warning -> "user " + user.name() + ": " + warning));
            Stream<String> ofVolumes = volumes.stream()
                    .flatMap(volume -> policies.warnings(volume, names).stream()
                            .map(warning -> "volume " + volume + ": " + warning));
            return Streams.concat(ofWebhooks().stream(), ofVolumes, ofUsers)
                    .limit(MAX_WARNINGS)
                    .toList();
        } catch (MoorageException e) {
            return List.of();
        }
    }

    private List<String> ofWebhooks() {
        try {
            return idleIssuersAndWebhooks.get();
        } catch (MoorageException e) {
            return List.of("the webhooks, whose state is not known: " + e.getMessage());
        }
    }

    private static Stream<String> check(AccessGrant grant, List<String> volumes) {
        boolean mayCreate = grant.access() == AccessGrant.Access.ADMIN || grant.access() == AccessGrant.Access.OWNER;
        if (!mayCreate && !grant.volume().endsWith("*") && !volumes.contains(grant.volume())) {
            return Stream.of("the grant " + grant + " names no volume; create the volume, or correct the name");
        }
        return KeyPrefixes.findMistakeInGrant(grant.prefix())
                .map(mistake -> "prefix '" + grant.prefix() + "' of the grant for " + grant.volume() + " " + mistake)
                .stream();
    }
}
