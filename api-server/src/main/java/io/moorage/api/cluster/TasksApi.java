package io.moorage.api.cluster;

import com.google.common.base.Strings;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.admin.findings.Symptom;
import io.moorage.api.http.HttpExchange;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.TaskStatus;
import io.moorage.sdk.model.ProcessTasks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;

/** The recurring tasks of all processes that this server can see, at /storage/tasks. It cannot see the other API servers. */
@NullMarked
public final class TasksApi {
    private static final String HOST = Objects.requireNonNullElse(System.getenv("HOSTNAME"), "localhost");

    private final ControlPlane plane;
    private final TaskRunner own;
    private final MountReports mounts;
    private final IntSupplier port;

    public TasksApi(ControlPlane plane, TaskRunner own, MountReports mounts, IntSupplier port) {
        this.plane = plane;
        this.own = own;
        this.mounts = mounts;
        this.port = port;
    }

    private String ownName() {
        return "ApiServer/" + HOST + ":" + port.getAsInt();
    }

    /** Returns the stopped tasks that only this server knows. Does not block. */
    public List<Symptom> symptoms() {
        List<Symptom> found = new ArrayList<>(Symptom.ofStoppedTasks(ownName(), TaskRunner.problems(own.list())));
        found.addAll(mounts.symptoms());
        return found;
    }

    public void list(HttpExchange exchange) throws IOException {
        List<ProcessTasks> all = new ArrayList<>();
        for (NodeReport node : plane.nodeTasks()) {
            all.add(node.info()
                    .map(info -> json("StorageNode/" + info.getName(), info.getTasksList()))
                    .orElseGet(() -> new ProcessTasks(
                            "StorageNode/" + nameOf(node),
                            "it does not answer; `moorage status` shows its state. The error is: " + node.error(),
                            List.of())));
        }
        try {
            JobList jobs = plane.jobs(false);
            all.add(json(Symptom.MOVER, jobs.getMoverTasksList()));
            all.add(json(Symptom.OPERATOR, jobs.getOperatorTasksList()));
        } catch (MoorageException e) {
            all.add(new ProcessTasks(Symptom.MOVER, Reasons.of(e), List.of()));
            all.add(new ProcessTasks(Symptom.OPERATOR, "it reports through the mover", List.of()));
        }
        all.add(json(ownName(), own.list()));
        new TreeMap<>(mounts.all()).forEach((process, tasks) -> all.add(json(process, tasks)));
        exchange.json(200, new ProcessTasks.Listing(all));
    }

    private String nameOf(NodeReport silent) {
        return plane.nodes().stream()
                .filter(node -> node.view().address().equals(silent.address()))
                .map(ManagedNode::name)
                .findFirst()
                .orElse(silent.address());
    }

    private static ProcessTasks json(String process, List<TaskStatus> tasks) {
        return new ProcessTasks(
                process,
                tasks.isEmpty() ? "it reports no tasks" : null,
                tasks.stream()
                        .map(task -> new ProcessTasks.Task(
                                task.getName(),
                                JobsApi.time(task.getSucceededMs()),
                                JobsApi.time(task.getFailedMs()),
                                Strings.emptyToNull(task.getError()),
                                Strings.emptyToNull(task.getProblem())))
                        .toList());
    }
}
