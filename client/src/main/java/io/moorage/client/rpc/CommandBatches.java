package io.moorage.client.rpc;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Answer;
import io.moorage.protocol.v1.Call;
import io.moorage.protocol.v1.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;

/**
 * Sends many commands to a leader together, so that they share messages and log entries without needing a thread each. Commands that
 * get an error or no answer that way are retried one by one, under the same request id. Thread-safe.
 */
public final class CommandBatches {
    private final GroupCalls calls;

    public CommandBatches(GroupCalls calls) {
        this.calls = calls;
    }

    /**
     * Applies each command once, in no particular order.
     *
     * @param commands all but their volume
     * @param options without an idempotency key; the deadline applies to the retries of each command
     * @param onFailure takes the failure of a command and its index; may throw to end the call. The command may have taken effect
     */
    public void submit(
            VolumeRef volume,
            List<Command.Builder> commands,
            CallOptions options,
            ObjIntConsumer<MoorageException> onFailure) {
        GroupId group = volume.group();
        CallOptions effective = options.withDefaultConsistency(volume.consistency());
        List<ClientSession.Request> requests = new ArrayList<>();
        List<Supplier<Call.Builder>> submissions = new ArrayList<>();
        try {
            for (Command.Builder each : commands) {
                Command command =
                        each.setVolumeId(volume.id()).setFence(options.fence()).build();
                ClientSession.Request request = calls.session(group).begin();
                requests.add(request);
                submissions.add(() -> GroupCalls.submission(group, command, request));
            }
            Answer[] answers = await(calls.attemptAll(group, submissions), requests);
            for (int i = 0; i < answers.length; i++) {
                try {
                    if (answers[i] == null) {
                        answers[i] = calls.onLeader(group, effective, requests.get(i)::uncertain, submissions.get(i));
                    }
                    calls.result(group, answers[i]);
                } catch (MoorageException e) {
                    onFailure.accept(e, i);
                }
            }
        } finally {
            requests.forEach(ClientSession.Request::close);
        }
    }

    /** Returns the answer of each request; null if its attempt failed or was not made. */
    private static Answer[] await(List<Supplier<Answer>> attempts, List<ClientSession.Request> requests) {
        Answer[] answers = new Answer[requests.size()];
        for (int i = 0; i < attempts.size(); i++) {
            try {
                answers[i] = attempts.get(i).get();
            } catch (CallFailure e) {
                if (!e.detail().getNotApplied()) {
                    requests.get(i).uncertain();
                }
            }
        }
        return answers;
    }
}
