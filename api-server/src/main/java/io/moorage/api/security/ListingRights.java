package io.moorage.api.security;

import com.google.common.base.Suppliers;
import com.google.common.base.Utf8;
import io.moorage.api.errors.Problem;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.protocol.StoreLimits;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Says which names the listings of REST and the console may show. They never show a name that both S3 and the grants would withhold.
 *
 * <p>ListObjects asks only about the bucket and its own parameters, so it lists even a folder for which a Deny covers every action. Here such
 * a Deny also covers the names. A <em>whole</em> listing is then refused, because a program that copies or deletes by it must not miss a key.
 * A <em>visible</em> listing is for people, and leaves those names out. Not thread-safe.
 */
@NullMarked
public final class ListingRights {
    /** Bounds the reads for one page with names that are denied one by one, such as by their endings. */
    public static final int MAX_READS = 10;

    private static final int MAX_PAGE = 1000;
    private static final String LAST_CHARACTER = Character.toString(Character.MAX_CODE_POINT);

    private final Authorizer authorizer;
    private final String volume;
    private final String delimiter;
    private final int limit;
    private final Supplier<List<String>> listablePrefixes;

    /** The delimiter and the limit are those of the listing, because a policy may have conditions on them. */
    public ListingRights(Authorizer authorizer, String volume, String delimiter, int limit) {
        this.authorizer = authorizer;
        this.volume = volume;
        this.delimiter = delimiter;
        this.limit = limit;
        this.listablePrefixes =
                Suppliers.memoize(() -> authorizer.policies().namedPrefixes(authorizer.principal(), volume).stream()
                        .filter(this::mayBrowse)
                        .toList());
    }

    /**
     * Returns the volumes that the principal does not {@link Authorizer#sees see}, but may browse. A volume that is open to everybody in the
     * same way is left out, because S3 does not publish its name either.
     */
    public static List<String> admittingVolumes(Authorizer authorizer, int limit) {
        return authorizer.policies().volumesWithRules().stream()
                .filter(volume -> authorizer.policies().isReadable(volume) && !authorizer.sees(volume))
                .filter(volume -> {
                    ListingRights own = new ListingRights(authorizer, volume, "/", limit);
                    ListingRights everybody = new ListingRights(authorizer.asAnonymous(), volume, "/", limit);
                    return (own.mayBrowse("") && !everybody.mayBrowse(""))
                            || own.entrances("").stream().anyMatch(prefix -> !everybody.mayBrowse(prefix));
                })
                .toList();
    }

    /** Returns the scope of the request by which S3 clients list a directory. */
    static Scope ofDirectoryInS3(String volume, String directory) {
        return Scope.bucket(volume, directory).inListing(directory, "/", MAX_PAGE);
    }

    /** Checks a listing that shows every key with a prefix. Throws a {@link Problem} with the status 403. */
    public void checkWhole(String prefix) {
        check(prefix, !hasGrantForAll(prefix) && isListedByS3(prefix) && !deniesSome(prefix));
    }

    /** Like {@link #checkWhole}, for a listing that omits each name that {@link #hidesFolder} or {@link #hidesFile} selects. */
    public void checkVisible(String prefix) {
        check(prefix, !hasGrantForAll(prefix) && mayBrowse(prefix));
    }

    private void check(String prefix, boolean isLikeS3) {
        authorizer.check(
                Permission.LIST, isLikeS3 || isDeniedByS3(prefix) ? inS3(prefix) : Scope.below(volume, prefix));
    }

    /** Whether {@link #checkVisible} would pass. */
    public boolean mayBrowse(String prefix) {
        return hasGrantForAll(prefix) || (isListedByS3(prefix) && !deniesAll(prefix, prefix));
    }

    /** Returns the longer prefixes that the policy names, and that the principal may browse. */
    public List<String> entrances(String prefix) {
        return listablePrefixes.get().stream()
                .filter(each -> each.startsWith(prefix) && !each.equals(prefix))
                .toList();
    }

    /** Whether a Deny closes a folder, and everything in it. A folder for which the principal merely lacks a right stays visible, as in S3. */
    public boolean hidesFolder(String folder) {
        return !mayBrowse(folder)
                && (deniesAll(folder, folder) || isDeniedByS3(folder))
                && entrances(folder).isEmpty();
    }

    /** Whether a Deny covers the name of a file in the listing of a prefix. */
    public boolean hidesFile(String prefix, String key) {
        Scope file = Scope.key(volume, key).inListing(prefix, delimiter, limit);
        return isDenied(prefix, asked -> asked.isDeniedForAll(Permission.LIST, file));
    }

    /** Whether a Deny could cover a name in the listing of a prefix. */
    public boolean deniesSome(String prefix) {
        Scope names = Scope.below(volume, prefix).inListing(prefix, delimiter, limit);
        return isDenied(prefix, asked -> asked.isForbidden(Permission.LIST, names));
    }

    /** Whether a Deny covers all names with a beginning in the listing of a prefix. */
    public boolean deniesAll(String prefix, String beginning) {
        Scope names = Scope.below(volume, beginning).inListing(prefix, delimiter, limit);
        return isDenied(prefix, asked -> asked.isDeniedForAll(Permission.LIST, names));
    }

    /** A Deny hides nothing from a person if it exempts one of their users, and S3 lists the prefix for that user. */
    private boolean isDenied(String prefix, Predicate<Authorizer> denies) {
        return denies.test(authorizer)
                && authorizer
                        .asEachOfSeveralUsers()
                        .noneMatch(one -> !denies.test(one) && one.allows(Permission.LIST, inS3(prefix)));
    }

    /** Returns a position behind the names that are denied for beginning as this one does; the name itself if there are none. */
    public String endOfDeniedRun(String prefix, String name) {
        for (int end = prefix.length(); end < name.length(); end = name.offsetByCodePoints(end, 1)) {
            String beginning = name.substring(0, end);
            if (deniesAll(prefix, beginning)) {
                String position = beginning + LAST_CHARACTER;
                return Utf8.encodedLength(position) <= StoreLimits.MAX_KEY_BYTES
                                && StoreLimits.KEY_ORDER.compare(position, name) > 0
                        ? position
                        : name;
            }
        }
        return name;
    }

    /** Returns the refusal of a page that has no visible name with which the next page could continue. */
    public Problem tooManyDenied(String prefix) {
        return Problem.forbidden(
                "policy of volume " + volume,
                "the policy of volume " + volume + " denies the next several thousand names in '" + prefix
                        + "'; list a longer prefix");
    }

    private boolean hasGrantForAll(String prefix) {
        return authorizer.allows(Permission.LIST, Scope.below(volume, prefix)) && !isDeniedByS3(prefix);
    }

    private boolean isDeniedByS3(String prefix) {
        return authorizer.isForbidden(Permission.LIST, inS3(prefix));
    }

    private boolean isListedByS3(String prefix) {
        return authorizer.allows(Permission.LIST, inS3(prefix));
    }

    private Scope inS3(String prefix) {
        return Scope.bucket(volume, prefix).inListing(prefix, delimiter, limit);
    }
}
