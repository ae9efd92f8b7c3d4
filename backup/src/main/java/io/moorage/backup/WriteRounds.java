package io.moorage.backup;

import io.moorage.backup.EntryWriter.Write;
import io.moorage.protocol.tree.TreePaths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Sorts the writes of one step into rounds. The writes of a round may run at once, and a round has at most one write of each key. In a
 * mountable volume a key also follows its directories, because the store would otherwise create these as versions of its own.
 */
@NullMarked
final class WriteRounds {
    private final boolean isTree;
    private final List<List<Write>> rounds = new ArrayList<>();

    /** For each key, the first round after its last write. */
    private final Map<String, Integer> nextRound = new HashMap<>();

    WriteRounds(boolean isTree) {
        this.isTree = isTree;
    }

    void add(Write write) {
        int round = nextRound.getOrDefault(write.key(), 0);
        if (isTree) {
            for (String parent = TreePaths.parent(write.key()); !parent.isEmpty(); parent = TreePaths.parent(parent)) {
                round = Math.max(round, nextRound.getOrDefault(parent, 0));
            }
        }
        add(write, round);
    }

    /** Adds a write that follows all others so far. */
    void addLast(Write write) {
        add(write, rounds.size());
    }

    private void add(Write write, int round) {
        if (round == rounds.size()) {
            rounds.add(new ArrayList<>());
        }
        rounds.get(round).add(write);
        nextRound.put(write.key(), round + 1);
    }

    /** Returns the rounds; an empty one if there are no writes. */
    List<List<Write>> list() {
        return rounds.isEmpty() ? List.of(List.of()) : rounds;
    }
}
