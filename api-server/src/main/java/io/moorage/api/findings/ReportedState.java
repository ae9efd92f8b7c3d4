package io.moorage.api.findings;

import io.moorage.admin.findings.Symptom;
import io.moorage.sdk.model.ClusterState;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** What Kubernetes holds about one cluster. Thread-safe. */
@NullMarked
public interface ReportedState {
    /** Returns empty until Kubernetes has answered. Neither blocks nor throws. */
    Optional<ClusterState> cluster();

    /** Returns the symptoms in the statuses of all resources but this cluster's Volumes. What cannot be read is a symptom too. */
    List<Symptom> symptoms();

    /** Returns the symptoms in the status of a Volume. Neither blocks nor throws. */
    List<Symptom> symptomsOf(String volume);
}
