// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which seeds have the history of this node, and which have another one. The node is not ready
 * while some seeds have another history, and no more seeds have its own. So one seed on a wrong
 * volume does not stop a cluster of three, and of two clusters at most one is ready. Thread-safe.
 */
final class SeedHistories {

  /** The outcome of a visit to a seed. */
  enum Answer {
    /** The seed is this node, or has its history. */
    OWN,
    /** The seed has another history, or belongs to a cluster of another name. */
    OTHER,
    /** The seed runs, and has no replica yet. */
    NONE,
    /** The seed has not answered. Its last answer still counts. */
    SILENT
  }

  // guarded by this
  private final SortedMap<String, Answer> answers = new TreeMap<>();
  private final Set<String> silent = new HashSet<>();

  /** Forgets the addresses to which the seeds lead no more. */
  synchronized void keep(Set<String> seeds) {
    answers.keySet().retainAll(seeds);
    silent.retainAll(seeds);
  }

  synchronized void heard(String seed, Answer answer) {
    if (answer == Answer.SILENT) {
      silent.add(seed);
    } else {
      silent.remove(seed);
      answers.put(seed, answer);
    }
  }

  /** Whether every seed has answered its last visit, with the history of this node. */
  synchronized boolean areAllOwn() {
    return silent.isEmpty() && answers.values().stream().allMatch(Answer.OWN::equals);
  }

  /** Whether so many seeds have this node's history that the others cannot object. */
  synchronized boolean areMostOwn(int seeds) {
    return 2 * Collections.frequency(answers.values(), Answer.OWN) > seeds;
  }

  /** The seeds of another history. */
  synchronized List<String> others() {
    return answers.keySet().stream().filter(seed -> answers.get(seed) == Answer.OTHER).toList();
  }

  /** Why the node is not ready; empty if the seeds do not object. */
  synchronized Optional<String> objection() {
    List<String> others = others();
    if (others.isEmpty() || Collections.frequency(answers.values(), Answer.OWN) > others.size()) {
      return Optional.empty();
    }
    return Optional.of(
        "the seeds "
            + others
            + " have another history than this node: they were founded or restored as a"
            + " separate cluster. Stop the nodes of the unwanted cluster, move their data"
            + " directories away, and restart them so that they join. A trial restore needs seeds"
            + " of its own");
  }
}
