// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The result of a chaos run.
 *
 * <p>Example: {@link Chaos}.
 *
 * @param seed reproduces the same faults
 * @param faults how often each fault was injected
 * @param calls the number of calls that were checked
 * @param histories the number of histories that were checked, and how many of them proved nothing
 *     because too many calls had no response
 * @param longestPauseMillis the longest time in which no write was acknowledged
 * @param longestPauseFault the fault during that pause
 * @param mostMemoryBytes the peak memory of one replica's process; 0 if it is not known
 * @param problem the promise that was broken, or the component that did not recover; empty if there
 *     is none
 */
public record ChaosReport(
    long seed,
    Map<String, Integer> faults,
    long calls,
    int histories,
    int undecided,
    long longestPauseMillis,
    String longestPauseFault,
    long mostMemoryBytes,
    Optional<String> problem) {

  /** Returns one {@code name: value} pair per line, for people and scripts. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("seed: " + seed);
    lines.add("faults: " + faults.values().stream().mapToInt(count -> count).sum());
    lines.add(
        "of these: "
            + faults.entrySet().stream()
                .map(fault -> fault.getValue() + " " + fault.getKey())
                .collect(Collectors.joining(", ")));
    lines.add("checked calls: " + calls);
    lines.add(
        "checked histories: "
            + histories
            + (undecided == 0 ? "" : " (" + undecided + " with too many unanswered calls)"));
    lines.add("longest pause of writes: " + longestPauseMillis + " ms (" + longestPauseFault + ")");
    lines.add("most memory of a replica: " + (mostMemoryBytes >> 20) + " MiB");
    lines.add("result: " + problem.map(what -> "BROKEN: " + what).orElse("all promises were kept"));
    return lines;
  }
}
