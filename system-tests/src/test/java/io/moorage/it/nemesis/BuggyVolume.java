package io.moorage.it.nemesis;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.ChangeQuery;
import io.moorage.client.kv.Kv.ChangeSet;
import io.moorage.client.kv.Kv.KvPage;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.TransactResult;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A real volume behind proxies that behave wrongly in every seventh call that a {@link Bug} concerns. Thread-safe. */
final class BuggyVolume {
    private static final int EVERY = 7;

    /** What is wrong. */
    enum Bug {
        NONE,
        /** A read of a key or a directory returns the answer of the read before it. */
        STALE_READ,
        /** The put of a key is acknowledged, but not done. */
        LOST_KEY,
        /** The put of a key is done, but fails with an error that says it is not. */
        DENIED_EFFECT,
        /** The writes of a transaction are done one after the other. */
        NON_ATOMIC_TRANSACTION,
        /** A watch leaves a change out. */
        MISSING_CHANGE,
        /** Clients that wait for a lock do not see each other, and the condition on its fencing token is ignored. */
        BROKEN_LOCK,
        /** The put of a file, or an append, is acknowledged, but not done. */
        LOST_FILE,
        /** The put of a file stores the first half only. */
        TORN_FILE,
        /** An append is done twice. */
        REPEATED_APPEND,
        /** A rename is a copy and then a delete. */
        NON_ATOMIC_RENAME
    }

    private final Kv kv;
    private final VolumeStore store;
    private final Bug bug;
    private final AtomicInteger calls = new AtomicInteger();
    private final Map<String, Object> lastAnswers = new ConcurrentHashMap<>();

    private BuggyVolume(Kv kv, VolumeStore store, Bug bug) {
        this.kv = kv;
        this.store = store;
        this.bug = bug;
    }

    static VolumeClients clients(MoorageClient client, VolumeRef volume, Bug bug) {
        BuggyVolume buggy = new BuggyVolume(client.kv(volume), client.store(volume), bug);
        return new VolumeClients(
                List.of(proxy(Kv.class, buggy::callKv)),
                List.of(proxy(VolumeStore.class, buggy::callStore)),
                command -> client.submit(
                        volume.group(), command.setVolumeId(volume.id()).build(), CallOptions.DEFAULT));
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private boolean isBuggyCall() {
        return calls.incrementAndGet() % EVERY == 0;
    }

    private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private Object callKv(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.isDefault()) {
            // Locks and watches are default methods that use the methods below.
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        return switch (method.getName() + " " + bug) {
            case "get STALE_READ", "range STALE_READ" -> staleRead(method, arguments);
            case "put LOST_KEY" -> lostKey(method, arguments);
            case "put DENIED_EFFECT" -> deniedEffect(method, arguments);
            case "transact NON_ATOMIC_TRANSACTION" -> oneByOne((Transact) arguments[0], (CallOptions) arguments[1]);
            case "changes MISSING_CHANGE" -> missingChange((ChangeQuery) arguments[0], (Duration) arguments[1]);
            case "submit BROKEN_LOCK" ->
                kv.submit(((Transact) arguments[0]).toBuilder().clearCompare().build(), (CallOptions) arguments[1]);
            case "range BROKEN_LOCK" -> onlyNewest((KvPage) call(kv, method, arguments));
            default -> call(kv, method, arguments);
        };
    }

    private Object staleRead(Method method, Object[] arguments) throws Throwable {
        Object answer = call(kv, method, arguments);
        Object last = lastAnswers.put(method.getName() + arguments[0], answer);
        return last != null && isBuggyCall() ? last : answer;
    }

    private Object lostKey(Method method, Object[] arguments) throws Throwable {
        if (!isBuggyCall()) {
            return call(kv, method, arguments);
        }
        Optional<KeyValue> current = kv.get((String) arguments[0], (CallOptions) arguments[3]);
        Object[] elsewhere = arguments.clone();
        elsewhere[0] = "elsewhere";
        KvResult.Builder answer =
                ((KvResult) call(kv, method, elsewhere)).toBuilder().clearPrevious();
        current.ifPresent(answer::setPrevious);
        return answer.setExisted(current.isPresent()).build();
    }

    private Object deniedEffect(Method method, Object[] arguments) throws Throwable {
        Object answer = call(kv, method, arguments);
        if (isBuggyCall()) {
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "claims that nothing was written");
        }
        return answer;
    }

    private TransactResult oneByOne(Transact transact, CallOptions options) {
        TransactResult first = TransactResult.getDefaultInstance();
        for (int i = 0; i < transact.getSuccessCount(); i++) {
            Transact.Builder step = Transact.newBuilder().addSuccess(transact.getSuccess(i));
            if (i == 0) {
                step.addAllCompare(transact.getCompareList());
            }
            TransactResult result = kv.transact(step.build(), options);
            if (!result.getSucceeded()) {
                return result;
            }
            first = i == 0 ? result : first;
        }
        return first;
    }

    private ChangeSet missingChange(ChangeQuery query, Duration wait) {
        ChangeSet set = kv.changes(query, wait);
        List<Change> delivered =
                set.changes().stream().filter(change -> !isBuggyCall()).toList();
        return new ChangeSet(delivered, set.next(), set.more(), set.feed());
    }

    private static KvPage onlyNewest(KvPage page) {
        int size = page.entries().size();
        return new KvPage(page.entries().subList(Math.max(0, size - 1), size), page.truncated());
    }

    private Object callStore(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (bug == Bug.NON_ATOMIC_RENAME && method.getName().equals("rename")) {
            return copyAndDelete(arguments);
        }
        boolean writes = method.getName().equals("put") || method.getName().equals("append");
        if (!writes || !isBuggyCall()) {
            return call(store, method, arguments);
        }
        return switch (bug) {
            case LOST_FILE -> lostFile(method, arguments);
            case TORN_FILE -> firstHalf((PutOptions) arguments[0], (InputStream) arguments[1], arguments[3]);
            case REPEATED_APPEND -> {
                byte[] bytes = ((InputStream) arguments[3]).readAllBytes();
                arguments[3] = new ByteArrayInputStream(bytes);
                call(store, method, arguments);
                arguments[3] = new ByteArrayInputStream(bytes);
                yield call(store, method, arguments);
            }
            default -> call(store, method, arguments);
        };
    }

    private Object lostFile(Method method, Object[] arguments) throws Throwable {
        String key = arguments[0] instanceof PutOptions options ? options.key() : (String) arguments[0];
        CallOptions options = (CallOptions) arguments[arguments.length - 1];
        Optional<Entry> current = store.stat(key, options);
        arguments[0] = arguments[0] instanceof PutOptions ? PutOptions.of("elsewhere") : "elsewhere";
        return ((EntryChange) call(store, method, arguments))
                .toBuilder().setReplaced(current.isPresent()).build();
    }

    private Object firstHalf(PutOptions put, InputStream body, Object options) throws Throwable {
        byte[] bytes = body.readAllBytes();
        int half = bytes.length / 2;
        return store.put(put, new ByteArrayInputStream(bytes, 0, half), half, (CallOptions) options);
    }

    private Object copyAndDelete(Object[] arguments) {
        String from = (String) arguments[0];
        CallOptions options = (CallOptions) arguments[4];
        Object answer = store.copy(
                from,
                (String) arguments[1],
                (Precondition) arguments[2],
                (Precondition) arguments[3],
                "",
                List.of(),
                options);
        store.delete(from, Precondition.getDefaultInstance(), options);
        return answer;
    }
}
