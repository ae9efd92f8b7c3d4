package io.moorage.operator.common;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ErrorStatusUpdateControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Ignore;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.AbstractEventSource;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.javaoperatorsdk.operator.processing.event.source.ResourceAction;
import io.javaoperatorsdk.operator.processing.event.source.controller.ResourceEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a reconciler, so that it also sees a resource that is created while the deletion of its namesake is reconciled. The SDK drops all
 * events of a name at the end of such a round (docs/development/upstream/operator-sdk.md). So this class looks for a new
 * resource for some time afterwards, and repeats its event until a round has seen it. Thread-safe.
 */
@Ignore
@NullMarked
public final class RecreatedResources<P extends HasMetadata> implements Reconciler<P> {
    private static final int CHECKS = 60;
    private static final Executor LATER = CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS, Runnable::run);

    private final Reconciler<P> reconciler;
    private final RepeatedEvents events = new RepeatedEvents();

    /** Names whose last round was a deletion, each with a token of that round. */
    private final Map<ResourceID, Object> deleted = new ConcurrentHashMap<>();

    private @Nullable IndexerResourceCache<P> cache;

    public RecreatedResources(Reconciler<P> reconciler) {
        this.reconciler = reconciler;
    }

    @Override
    public List<EventSource<?, P>> prepareEventSources(EventSourceContext<P> context) {
        cache = context.getPrimaryCache();
        List<EventSource<?, P>> all = new ArrayList<>(reconciler.prepareEventSources(context));
        all.add(events);
        return all;
    }

    @Override
    public UpdateControl<P> reconcile(P resource, Context<P> context) throws Exception {
        ResourceID id = ResourceID.fromResource(resource);
        if (!context.isPrimaryResourceDeleted()) {
            deleted.remove(id);
            return reconciler.reconcile(resource, context);
        }
        UpdateControl<P> result = reconciler.reconcile(resource, context);
        Object round = new Object();
        deleted.put(id, round);
        LATER.execute(() -> check(id, round, CHECKS));
        return result;
    }

    private void check(ResourceID id, Object round, int checksLeft) {
        if (checksLeft == 0 || cache == null || !events.isRunning()) {
            deleted.remove(id, round);
        } else if (round.equals(deleted.get(id))) {
            cache.get(id).ifPresent(events::repeat);
            LATER.execute(() -> check(id, round, checksLeft - 1));
        }
    }

    @Override
    public ErrorStatusUpdateControl<P> updateErrorStatus(P resource, Context<P> context, Exception failure) {
        return reconciler.updateErrorStatus(resource, context, failure);
    }

    /** The SDK ignores other kinds of events for a name of which it has no state. */
    private final class RepeatedEvents extends AbstractEventSource<Void, P> {
        RepeatedEvents() {
            super(Void.class, "recreated-resources");
        }

        void repeat(P resource) {
            getEventHandler()
                    .handleEvent(new ResourceEvent(ResourceAction.ADDED, ResourceID.fromResource(resource), resource));
        }

        @Override
        public Set<Void> getSecondaryResources(P primary) {
            return Set.of();
        }
    }
}
