package io.moorage.api.volumes;

import io.moorage.admin.audit.ContentCheck;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.volume.FileOperations;
import io.moorage.client.volume.UnreadableSearch;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Opens volumes for the sender of a request. The handlers of the JSON APIs get at user data only through this class, so that none can
 * forget to check a right, or to apply the volume's rate limits. Thread-safe.
 */
public record AuthorizedVolumes(VolumeAccess volumes) {
    /** Opens a volume as files. Missing volumes and missing rights are reported by its methods. */
    public FileOperations store(HttpExchange exchange, String volume) {
        return authorizedStore(exchange, volume);
    }

    /** Opens a volume for one listing that leaves out what a policy denies. */
    public VisibleListing visibleListing(HttpExchange exchange, String volume) {
        return new VisibleListing(exchange.authorizer(), volume, authorizedStore(exchange, volume));
    }

    private AuthorizedStore authorizedStore(HttpExchange exchange, String volume) {
        return new AuthorizedStore(
                exchange.authorizer(),
                volume,
                () -> volumes.stores().apply(findAndCharge(exchange, volume)),
                () -> volumes.store(volume));
    }

    /**
     * Opens a volume after checking that the sender may write a key. The result checks nothing, so it is only for that key.
     *
     * @throws io.moorage.api.errors.Problem 403 or 404
     */
    public VolumeStore storeForWriting(HttpExchange exchange, String volume, String key) {
        exchange.authorizer().check(Authorizer.Permission.WRITE, scopeOf(volume, key));
        return volumes.stores().apply(findAndCharge(exchange, volume));
    }

    /** Returns a page of the lost current files below a directory. It needs only the right to list that directory, and names no other key. */
    public VolumeStore.UnreadableEntries unreadableIn(
            HttpExchange exchange, String volume, String directory, String startAfter) {
        if (!directory.isEmpty() && !directory.endsWith("/")) {
            throw Problem.invalid("directory is '" + directory + "'; name a directory with its final '/'");
        }
        exchange.authorizer().check(Authorizer.Permission.LIST, Authorizer.Scope.below(volume, directory));
        VolumeStore store = volumes.stores().apply(findAndCharge(exchange, volume));
        // The key of the directory itself has no bytes to lose.
        VolumeStore.UnreadableEntries page =
                store.unreadable(StoreLimits.KEY_ORDER.compare(startAfter, directory) < 0 ? directory : startAfter);
        return new VolumeStore.UnreadableEntries(
                page.entries().stream()
                        .filter(entry -> entry.getKey().startsWith(directory))
                        .toList(),
                List.of(),
                page.next().startsWith(directory) && !page.next().startsWith(UnreadableSearch.KEPT) ? page.next() : "",
                page.silent(),
                true);
    }

    /**
     * Looks up an entry linearizably, only to compare it with the conditions of a request. A writer needs no right to read for that.
     *
     * @throws io.moorage.api.errors.Problem 403 or 404
     */
    public Optional<Entry> entryForCondition(HttpExchange exchange, String volume, String key, CallOptions call) {
        Authorizer authorizer = exchange.authorizer();
        Authorizer.Scope scope = Authorizer.Scope.key(volume, key);
        FileOperations store = authorizer.allows(Authorizer.Permission.WRITE, scope)
                        || authorizer.allows(Authorizer.Permission.DELETE, scope)
                ? volumes.store(volume)
                : new AuthorizedStore(authorizer, volume, () -> volumes.store(volume), () -> volumes.store(volume));
        return key.isEmpty() ? Optional.empty() : store.stat(key, call.withConsistency(Consistency.CONSISTENCY_STRONG));
    }

    /** A key that ends with "/" is a directory, and stands for everything below it. */
    public static Authorizer.Scope scopeOf(String volume, String key) {
        return key.endsWith("/") ? Authorizer.Scope.below(volume, key) : Authorizer.Scope.key(volume, key);
    }

    /** Opens a volume as keys. Missing volumes and missing rights are reported by its methods. */
    public Kv keys(HttpExchange exchange, String volume) {
        return new AuthorizedKv(
                exchange, volumes, volume, () -> volumes.keyspaces().apply(findAndCharge(exchange, volume)));
    }

    /**
     * Applies the rate limits to an upload before its body is opened, because opening sends "100 Continue". A client that waits for it can
     * then repeat a refused upload even from a pipe. Missing volumes and missing rights are left to {@link #store}.
     */
    public void chargeUpload(HttpExchange exchange, String volume, String key) {
        if (!exchange.header("Expect").isEmpty()
                && exchange.authorizer().allows(Authorizer.Permission.WRITE, Authorizer.Scope.key(volume, key))
                && !volume.equals(VolumeRef.SYSTEM)
                && volumes.plane().resolve(volume).isPresent()) {
            exchange.chargeVolume(volume);
        }
    }

    /** Notes that the sender follows the changes of the keys with a prefix. To be called before it gets the position "now". */
    public void admitReader(HttpExchange exchange, String volume, String prefix) {
        exchange.authorizer().check(Authorizer.Permission.LIST, Authorizer.Scope.below(volume, prefix));
        new ReaderAdmission(exchange.authorizer(), volumes, volume, true).noteRequest();
    }

    /** Returns {@link Kv#origin} to a sender who may list the keys with a prefix. */
    public Kv.Origin originForReader(HttpExchange exchange, String volume, String prefix, long version) {
        exchange.authorizer().check(Authorizer.Permission.LIST, Authorizer.Scope.below(volume, prefix));
        return volumes.keyspaces().apply(findAndCharge(exchange, volume)).origin(version);
    }

    /** Returns {@link Kv#origin} to a sender who may grant leases, which needs no right to read. */
    public Kv.Origin originForWriter(HttpExchange exchange, String volume) {
        exchange.authorizer().checkWritesAnywhere(volume);
        return volumes.keyspaces().apply(findAndCharge(exchange, volume)).origin(0);
    }

    /** To be called after the rights were checked. */
    private VolumeRef findAndCharge(HttpExchange exchange, String volume) {
        VolumeRef found = volumes.find(volume);
        exchange.chargeVolume(volume);
        return found;
    }

    /**
     * Finds a volume of which the sender may read at least a part.
     *
     * @throws io.moorage.api.errors.Problem 403 or 404
     */
    public VolumeRef findVisible(HttpExchange exchange, String volume) {
        if (!exchange.authorizer().sees(volume)) {
            exchange.authorizer().check(Authorizer.Permission.READ, Authorizer.Scope.below(volume, ""));
        }
        return findAndCharge(exchange, volume);
    }

    /**
     * Like {@link #findVisible}, but creates the volume with default settings if it is missing and the sender may write to it.
     *
     * @throws io.moorage.api.errors.Problem 403
     */
    public VolumeRef findOrCreate(HttpExchange exchange, String volume) {
        if (volumes.plane().resolve(volume).isEmpty()) {
            exchange.audit().setChange();
            exchange.audit().setAddress(volume, "");
            exchange.audit().addOption("createVolume");
            exchange.authorizer().checkCreatesByWriting(volume);
            try {
                volumes.plane()
                        .createVolume(
                                new VolumeRequest(volume, 0, 0, 0, Consistency.CONSISTENCY_UNSPECIFIED, Map.of(), ""));
            } catch (MoorageException e) {
                // /is_leader answers this failure with the status 200.
                exchange.audit().setFailure(Problem.of(e));
                throw e;
            }
            exchange.audit().setSideEffect();
        }
        return findVisible(exchange, volume);
    }

    /**
     * Finds a volume after checking that the sender may read the keys with a prefix.
     *
     * @throws io.moorage.api.errors.Problem 403 or 404
     */
    public VolumeRef find(HttpExchange exchange, String volume, String prefix) {
        exchange.authorizer().check(Authorizer.Permission.READ, Authorizer.Scope.below(volume, prefix));
        return findAndCharge(exchange, volume);
    }

    /**
     * Opens the earlier states of a volume that the sender may see. That is enough for the names and sizes of its snapshots; the caller
     * checks the rights for keys and for changes.
     *
     * @throws io.moorage.api.errors.Problem 403 or 404
     */
    public VolumeHistory history(HttpExchange exchange, String volume) {
        return volumes.stores().apply(findVisible(exchange, volume)).history();
    }

    /** Makes a part of a check of a volume's consistency, for a caller who may manage all of it. */
    public VolumeCheck.Part check(HttpExchange exchange, String volume, VolumeCheck.Request request) {
        exchange.authorizer().check(Authorizer.Permission.MANAGE, Authorizer.Scope.below(volume, ""));
        Authorizer.Scope bucket = Authorizer.Scope.bucket(volume, "");
        boolean mayList = !exchange.authorizer().isDenied("s3:ListBucket", bucket)
                && !exchange.authorizer().isDenied("s3:ListBucketVersions", bucket);
        VolumeCheck.Part part = volumes.check(volume, mayList ? request : request.hidingKeys());
        VolumeCheck check = part.found();
        // Findings name keys, also those of earlier states.
        if (!check.unreadableKeys().isEmpty() || check.references().getMisfitKeysCount() > 0) {
            exchange.authorizer().checkNotDenied("s3:ListBucket", bucket);
        }
        if (!check.unreadableElsewhere().isEmpty() || check.references().getFaultsCount() > 0) {
            exchange.authorizer().checkNotDenied("s3:ListBucketVersions", bucket);
        }
        return part;
    }

    /** Verifies a part of a volume's contents, for a caller who may manage all of it. */
    public ContentCheck checkContents(HttpExchange exchange, String volume, String startAfter) {
        exchange.authorizer().check(Authorizer.Permission.MANAGE, Authorizer.Scope.below(volume, ""));
        return volumes.checkContents(volume, startAfter);
    }
}
