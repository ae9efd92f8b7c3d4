package io.moorage.api.findings;

import com.google.common.collect.Streams;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.UserPolicy;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.User;
import io.moorage.client.MoorageException;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.SubjectNames;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds the stored grants, subjects and rules that match nothing; none while Kubernetes has not told the users and settings. Thread-safe. */
@NullMarked
public record RuleSymptoms(Users users, Policies policies) {
    List<Symptom> ofVolumes(List<String> volumes) {
        try {
            List<String> names = users.all().stream().map(User::name).toList();
            return volumes.stream()
                    .flatMap(volume -> policies.warnings(volume, names).stream()
                            .map(warning -> FindingKind.RULE_DOUBTFUL.of(
                                    Symptom.volume(volume), "volume " + volume + ": " + warning)))
                    .toList();
        } catch (MoorageException e) {
            return List.of();
        }
    }

    /** @param volumes names of all volumes */
    List<Symptom> ofUsers(Set<String> volumes) {
        try {
            return users.all().stream()
                    .flatMap(user -> Streams.concat(
                                    check("policy", user.restrictions().policy()),
                                    check(
                                            "permissionsBoundary",
                                            user.restrictions().permissionsBoundary()),
                                    user.grants().stream().flatMap(grant -> check(grant, volumes)),
                                    user.subjects().stream()
                                            .flatMap(subject -> SubjectNames.findWildcard(subject.name()).stream()))
                            .map(warning -> FindingKind.RULE_DOUBTFUL.of(
                                    "StorageUser/" + user.name(), "user " + user.name() + ": " + warning)))
                    .toList();
        } catch (MoorageException e) {
            return List.of();
        }
    }

    private Stream<String> check(String field, String json) {
        if (json.isEmpty()) {
            return Stream.empty();
        }
        UserPolicy policy = policies.ofUser(json);
        String effect = policy.findSyntaxError().isPresent() ? " is not valid, and denies everything: " : ": ";
        return policy.findMistake().map(mistake -> "spec." + field + effect + mistake).stream();
    }

    private static Stream<String> check(AccessGrant grant, Set<String> volumes) {
        boolean mayCreate = grant.access() == AccessGrant.Access.ADMIN || grant.access() == AccessGrant.Access.OWNER;
        if (!mayCreate && !grant.volume().endsWith("*") && !volumes.contains(grant.volume())) {
            return Stream.of("the grant " + grant + " names no volume; create the volume, or correct the name");
        }
        return KeyPrefixes.findMistakeInGrant(grant.prefix())
                .map(mistake -> "prefix '" + grant.prefix() + "' of the grant for " + grant.volume() + " " + mistake)
                .stream();
    }
}
