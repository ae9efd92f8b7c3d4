package io.moorage.api.s3.importing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.moorage.api.s3.importing.IamStatement.UntranslatableException;
import io.moorage.crds.ImportObstacle;
import io.moorage.crds.ImportedKeys;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.UserImportRules;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Turns MinIO's users and service accounts into StorageUsers (github.com/minio/minio, cmd/iam.go and cmd/iam-store.go). The policies of a
 * user and of its groups become the policy. The inline policy of a service account becomes the permissions boundary. Thread-safe.
 */
@NullMarked
public final class IamImportRules implements UserImportRules {
    private static final int MAX_KEYS = 10_000;

    /** Of all translated policies together. */
    private static final long MAX_POLICY_CHARS = 64 << 20;

    private static final int MAX_NAMED = 10;

    /** The claims by which MinIO marks a service account of an LDAP or OpenID identity. */
    private static final List<String> EXTERNAL_CLAIMS = List.of("ldapUser", "roleArn", "iss");

    @Override
    public ImportedUsers translate(byte[] archive, UserDestination destination) throws IOException {
        return new KeysOfArchive(IamArchive.read(archive), destination).translateAll();
    }

    /** The work for one archive. Not thread-safe. */
    private static final class KeysOfArchive {
        private final IamArchive archive;
        private final UserDestination destination;
        private final Map<String, String> renamed;
        private final Map<String, List<String>> groupsByMember = new HashMap<>();
        private final List<ImportObstacle> obstacles = new ArrayList<>();

        /** The ids of the keys that each note is about. */
        private final Map<String, List<String>> notes = new TreeMap<>();

        KeysOfArchive(IamArchive archive, UserDestination destination) {
            this.archive = archive;
            this.destination = destination;
            this.renamed = new TreeMap<>(destination.renamed());
            renamed.entrySet().removeIf(name -> name.getKey().equals(name.getValue()));
            for (Map.Entry<String, JsonNode> group : archive.groups().properties()) {
                for (String member : IamStatement.texts(group.getValue().path("members"))) {
                    groupsByMember
                            .computeIfAbsent(member, absent -> new ArrayList<>())
                            .add(group.getKey());
                }
            }
        }

        ImportedUsers translateAll() throws IOException {
            TreeSet<String> ids = new TreeSet<>();
            archive.users().fieldNames().forEachRemaining(ids::add);
            archive.serviceAccounts().fieldNames().forEachRemaining(ids::add);
            List<ImportedUser> users = new ArrayList<>();
            long chars = 0;
            for (String id : ids) {
                if (ids.size() > MAX_KEYS || chars > MAX_POLICY_CHARS) {
                    throw new IOException(
                            "MinIO has more than " + MAX_KEYS
                                    + " keys, or their policies have more than 64 MiB; delete unused keys there, or import no users");
                }
                try {
                    ImportedUser user = translate(id);
                    users.add(user);
                    chars += user.spec().toString().length();
                } catch (UntranslatableException e) {
                    obstacles.add(new ImportObstacle(
                            "user:" + id,
                            "The key cannot be imported, because " + e.getMessage()
                                    + ". Skipping leaves it out, so that its applications need a new key."));
                }
            }
            return new ImportedUsers(
                    List.copyOf(users),
                    List.copyOf(obstacles),
                    notes.entrySet().stream()
                            .map(note -> note.getKey() + ": " + enumerate(note.getValue()) + ".")
                            .toList());
        }

        private ImportedUser translate(String id) {
            boolean isServiceAccount = archive.serviceAccounts().has(id);
            JsonNode key = (isServiceAccount ? archive.serviceAccounts() : archive.users()).path(id);
            String secret = key.path("secretKey").asText();
            ImportedKeys.findProblem("its id", id, "its secret", secret).ifPresent(problem -> {
                throw new UntranslatableException(problem);
            });
            String owner = isServiceAccount ? key.path("parent").asText() : id;
            boolean isOfRoot = isServiceAccount && isOfRoot(key);
            Optional<Instant> expiration = expiration(key);
            IamIdentity identity = new IamIdentity(
                    owner,
                    isOfRoot ? "Account" : isServiceAccount ? "AssumedRole" : "User",
                    IamStatement.texts(key.path("groups")));

            List<List<IamStatement>> policies = new ArrayList<>();
            if (!isOfRoot) {
                policies.add(statementsOf(identity));
            }
            Optional<List<IamStatement>> inline = inlinePolicy(key).map(this::forRelease);
            inline.ifPresent(policies::add);
            if (policies.isEmpty()) {
                policies.add(List.of(new IamStatement(
                        true, List.of("*"), List.of(), false, List.of("*"), MissingNode.getInstance())));
            }
            IamTranslation translation = new IamTranslation(policies, identity, renamed);
            StorageUserSpecBuilder spec = StorageUserSpecBuilder.builder()
                    .clusterRef(destination.cluster())
                    .policy(translation.translate(policies.getFirst(), destination.foreignVolumes()))
                    .suspended(!isEnabled(key)
                            || (!isOfRoot && !isEnabled(archive.users().path(owner))));
            if (policies.size() > 1) {
                spec.permissionsBoundary(translation.translate(policies.getLast(), List.of()));
            }
            expiration.ifPresent(time -> spec.expirationTime(time.toString()));

            if (!translation.losses().isEmpty()) {
                obstacles.add(new ImportObstacle(
                        "rights:" + id,
                        "The key may get fewer rights than it has: " + enumerate(List.copyOf(translation.losses()))
                                + ". Skipping imports it with these fewer rights."));
            }
            addNotes(id, owner, policies);
            return new ImportedUser(id, secret, spec.build());
        }

        /**
         * Whether the parent of a service account is the root user, and not a user. The archive does not name the root user, and the accounts
         * of a former one look the same, although they have no rights. But the key that has fetched the archive has rights.
         */
        private boolean isOfRoot(JsonNode account) {
            String parent = account.path("parent").asText();
            if (EXTERNAL_CLAIMS.stream().anyMatch(account.path("claims")::has)) {
                throw new UntranslatableException("it belongs to '" + parent + "', an identity of LDAP or OpenID");
            }
            if (archive.users().has(parent)) {
                return false;
            }
            String exporter = destination.exportingKeyId();
            if (!parent.equals(
                    archive.serviceAccounts().path(exporter).path("parent").asText(exporter))) {
                throw new UntranslatableException("it belongs to '" + parent
                        + "', which is no user of MinIO; if that is the root user, import with the root user's key");
            }
            return true;
        }

        private List<IamStatement> statementsOf(IamIdentity identity) {
            if (isInDisabledGroup(identity.name())) {
                return List.of();
            }
            Stream<String> groups = Stream.concat(
                            groupsByMember.getOrDefault(identity.name(), List.of()).stream(),
                            identity.groups().stream())
                    .filter(group -> isEnabled(archive.groups().path(group)))
                    .sorted();
            return Stream.concat(archive.policiesOfUser(identity.name()), groups.flatMap(archive::policiesOfGroup))
                    .flatMap(policy -> IamStatement.allOf(policy).stream())
                    .distinct()
                    .toList();
        }

        /** MinIO gives a member of a disabled group no policy at all, not even those of the user itself. */
        private boolean isInDisabledGroup(String user) {
            return groupsByMember.getOrDefault(user, List.of()).stream()
                    .anyMatch(group -> !isEnabled(archive.groups().path(group)));
        }

        private void addNotes(String id, String owner, List<List<IamStatement>> policies) {
            if (isInDisabledGroup(owner)) {
                note(id, "These keys belong to members of a disabled group, and have no rights, as in MinIO");
            }
            if (policies.stream().allMatch(policy -> policy.stream().anyMatch(IamStatement::allowsOtherServices))) {
                note(
                        id,
                        "These keys keep only their rights for S3, without MinIO's admin, kms and sts actions, and get no cluster role");
            }
        }

        /** Since October 2025, s3:DeleteObject in an inline policy no longer deletes versions. An unknown release gets the fewer rights. */
        private List<IamStatement> forRelease(List<IamStatement> inline) {
            if (!destination.release().isEmpty() && destination.release().compareTo("2025-10") < 0) {
                return inline;
            }
            Stream<IamStatement> denials = inline.stream()
                    .filter(each ->
                            each.allows() && each.covers("s3:DeleteObject") && !each.covers("s3:DeleteObjectVersion"))
                    .map(each -> new IamStatement(
                            false,
                            List.of("s3:DeleteObjectVersion"),
                            List.of(),
                            each.exceptsResources(),
                            each.resources(),
                            MissingNode.getInstance()));
            return Stream.concat(inline.stream(), denials).toList();
        }

        private void note(String id, String text) {
            notes.computeIfAbsent(text, absent -> new ArrayList<>()).add(id);
        }
    }

    /** A policy without any field stands for none. One with a version and no statement allows nothing. */
    private static Optional<List<IamStatement>> inlinePolicy(JsonNode key) {
        JsonNode policy = key.path("sessionPolicy");
        if (!policy.isObject() && !policy.isNull() && !policy.isMissingNode()) {
            throw new UntranslatableException("its inline policy has an unknown form");
        }
        boolean isBlank = policy.valueStream()
                .allMatch(value ->
                        value.isNull() || (value.isTextual() && value.asText().isEmpty()));
        return isBlank ? Optional.empty() : Optional.of(IamStatement.allOf(policy));
    }

    private static boolean isEnabled(JsonNode keyOrGroup) {
        return List.of("enabled", "on", "").contains(keyOrGroup.path("status").asText(""));
    }

    /** MinIO writes the year 1 or the start of 1970 for a key that does not expire. */
    private static Optional<Instant> expiration(JsonNode key) {
        String text = key.path("expiration").asText("");
        try {
            return text.isEmpty()
                    ? Optional.empty()
                    : Optional.of(Instant.parse(text)).filter(Instant.EPOCH::isBefore);
        } catch (DateTimeParseException e) {
            throw new UntranslatableException("its expiry '" + text + "' is no time");
        }
    }

    private static String enumerate(List<String> parts) {
        return String.join(", ", parts.subList(0, Math.min(parts.size(), MAX_NAMED)))
                + (parts.size() > MAX_NAMED ? " and " + (parts.size() - MAX_NAMED) + " more" : "");
    }
}
