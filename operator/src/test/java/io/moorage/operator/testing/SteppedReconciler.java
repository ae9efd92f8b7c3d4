package io.moorage.operator.testing;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.operator.common.Names;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** Gives a reconciler its real informers, but runs a round only when the test asks for it. Thread-safe. */
@NullMarked
public abstract class SteppedReconciler<P extends HasMetadata> implements Reconciler<P> {
    private final Reconciler<P> reconciler;
    private final Map<String, Context<P>> contexts = new ConcurrentHashMap<>();

    private SteppedReconciler(Reconciler<P> reconciler) {
        this.reconciler = reconciler;
    }

    /** The SDK takes the type of the resources from the class. */
    @ControllerConfiguration(name = "storagecluster", fieldManager = Names.OPERATOR)
    public static final class OfClusters extends SteppedReconciler<StorageCluster>
            implements Reconciler<StorageCluster> {
        public OfClusters(Reconciler<StorageCluster> reconciler) {
            super(reconciler);
        }
    }

    /** See {@link OfClusters}. */
    @ControllerConfiguration(name = "volume", fieldManager = Names.OPERATOR)
    public static final class OfVolumes extends SteppedReconciler<Volume> implements Reconciler<Volume> {
        public OfVolumes(Reconciler<Volume> reconciler) {
            super(reconciler);
        }
    }

    @Override
    public List<EventSource<?, P>> prepareEventSources(EventSourceContext<P> context) {
        return reconciler.prepareEventSources(context);
    }

    @Override
    public UpdateControl<P> reconcile(P resource, Context<P> context) {
        contexts.put(resource.getMetadata().getName(), context);
        return UpdateControl.noUpdate();
    }

    /** Returns how many resources the SDK has reported. */
    public int known() {
        return contexts.size();
    }

    /** Returns the caches as a round of a reported resource sees them. */
    public Context<P> context(P resource) {
        return Objects.requireNonNull(contexts.get(resource.getMetadata().getName()));
    }

    /** Runs a round. The caller writes the status. */
    public UpdateControl<P> step(P resource) throws Exception {
        return reconciler.reconcile(resource, context(resource));
    }
}
