package io.moorage.objectstore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.objectstore.TargetLocation.Credential;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * A target that is opened anew when its credentials change, so that a backup can outlast a {@link Loan}. A replaced target is not closed:
 * requests may still use it, and it holds nothing but idle connections of the JDK.
 */
@NullMarked
final class RenewingTarget implements Target {
    private final TargetLocation location;
    private final Supplier<Map<Credential, String>> newest;

    @GuardedBy("this")
    private Map<Credential, String> credentials;

    @GuardedBy("this")
    private Target opened;

    RenewingTarget(TargetLocation location, Supplier<Map<Credential, String>> newest) throws RepositoryException {
        this.location = location;
        this.newest = newest;
        this.credentials = newest.get();
        this.opened = location.withFixed(credentials).open();
    }

    private synchronized Target current() throws RepositoryException {
        Map<Credential, String> next = newest.get();
        if (!next.equals(credentials)) {
            opened = location.withFixed(next).open();
            credentials = next;
        }
        return opened;
    }

    @Override
    public Optional<byte[]> read(String name) throws IOException {
        return current().read(name);
    }

    @Override
    public byte[] read(String name, long offset, int length) throws IOException {
        return current().read(name, offset, length);
    }

    @Override
    public void write(String name, byte[] content, int length) throws IOException {
        current().write(name, content, length);
    }

    @Override
    public void delete(String name) throws IOException {
        current().delete(name);
    }

    @Override
    public boolean keepsVersions(String name) throws IOException {
        return current().keepsVersions(name);
    }

    @Override
    public List<String> listPaths(String directory) throws IOException {
        return current().listPaths(directory);
    }

    @Override
    public Optional<ObjectLock> objectLock() throws IOException {
        Target target = current();
        return target.objectLock().map(lock -> new RenewingLock(target, lock));
    }

    /** Extending the locks of all files can outlast a loan too. */
    private final class RenewingLock implements ObjectLock {
        private final int days;

        @GuardedBy("this")
        private Target owner;

        @GuardedBy("this")
        private ObjectLock lock;

        RenewingLock(Target owner, ObjectLock lock) {
            this.days = lock.days();
            this.owner = owner;
            this.lock = lock;
        }

        @Override
        public int days() {
            return days;
        }

        @Override
        public void extend(String name, Instant until) throws IOException {
            currentLock().extend(name, until);
        }

        private synchronized ObjectLock currentLock() throws IOException {
            Target target = current();
            if (!target.equals(owner)) {
                lock = target.objectLock()
                        .orElseThrow(() -> new IOException("the new credentials for " + location
                                + " do not show its object lock; check their permissions and the bucket"));
                owner = target;
            }
            return lock;
        }
    }

    @Override
    public synchronized void close() throws IOException {
        opened.close();
    }

    @Override
    public synchronized String toString() {
        return opened.toString();
    }
}
