// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.powerloss.Recording;
import io.kvorum.testkit.steps.Case.Fault;
import io.kvorum.testkit.steps.Trials.Result;
import io.kvorum.testkit.steps.TrialsChild.Verdict;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every step of Raft's procedures meets every fault, at every replica, on real nodes. {@code
 * steps.txt} lists the steps. {@link Trial} judges that a term has one leader, that no acknowledged
 * write is lost, that no lease read is stale, and that a running majority writes again.
 *
 * <p>{@code -Dkvorum.steps=REGEX} chooses among the cases of the whole matrix, by their text.
 * {@code -Dkvorum.steps.atOnce=N} runs N cases at once; an idle machine takes three for each core.
 */
final class EveryStepTest {

  private static final int CASES_OF_A_PROCESS = 350;
  private static final String ALIVE = "alive: ";

  /** Cases that have found a fault, with its fix taken out or before it was made. */
  private static final List<String> SAMPLE =
      List.of(
          "election | n3 gets configuration 1 of n2 | power n3",
          "election | n2 syncs raft-meta | stall n2",
          "join | n4 syncs configuration 2 | power n1",
          "join, dead voter | n4 answers configuration 1 of n1 | power n4",
          "join, dead voter | n4 syncs configuration 2 | power n1",
          "write, dead voter | n4 gets the write of n1 | power n1",
          "replacement | n3 syncs configuration 1 | restart n1",
          "conflict | n3 answers the last part of n1 | power n3",
          "purge | n3 answers the last part of n1 | cut n2");

  @TempDir Path folder;

  @BeforeEach
  void needsTheRecorder() {
    Recording.assumeAvailable();
  }

  @Test
  @Tag("slow")
  @Tag("gate")
  void aSamplePassesAndNoProcedureHasAStepThatTheListLacks() throws Exception {
    List<Case> sample = SAMPLE.stream().map(Case::parse).toList();
    assertThat(matrix()).containsAll(sample);
    List<Case> plain =
        Stream.of(Procedure.values()).map(one -> Case.withoutFault(one, false)).toList();

    List<Result> results =
        Trials.run(Stream.concat(plain.stream(), sample.stream()).toList(), folder);

    judge(results);
    Set<String> listed = matrix().stream().map(one -> kind(one.step())).collect(Collectors.toSet());
    assertThat(
            results.stream()
                .filter(result -> result.plan().fault() == Fault.NONE)
                .flatMap(result -> result.details().stream())
                .map(EveryStepTest::kind))
        .isNotEmpty()
        .isSubsetOf(listed);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  @Tag("nightly")
  void theWholeMatrixPasses(int third) throws Exception {
    Pattern chosen = Pattern.compile(System.getProperty("kvorum.steps", ""));
    List<Case> cases = new ArrayList<>(matrix());
    cases.removeIf(one -> !chosen.matcher(one.toString()).find());
    Collections.shuffle(cases, new Random(1)); // an early failure shows early
    cases = cases.subList(third * cases.size() / 3, (third + 1) * cases.size() / 3);
    List<Result> results = new ArrayList<>();

    for (int from = 0; from < cases.size(); from += CASES_OF_A_PROCESS) {
      int to = Math.min(cases.size(), from + CASES_OF_A_PROCESS);
      results.addAll(Trials.run(cases.subList(from, to), folder));
      System.out.println(
          to
              + " of "
              + cases.size()
              + " cases: "
              + results.stream()
                  .collect(Collectors.groupingBy(Result::verdict, Collectors.counting())));
    }

    judge(results);
  }

  private static void judge(List<Result> results) {
    assertThat(results).filteredOn(result -> result.verdict() == Verdict.FAILED).isEmpty();
    // Some steps happen only if a message wins a race.
    List<Case> missed =
        results.stream()
            .filter(result -> result.verdict() == Verdict.MISSED)
            .map(Result::plan)
            .toList();
    missed.forEach(one -> System.out.println("the step was not reached: " + one));
    assertThat(missed).hasSizeLessThanOrEqualTo(results.size() / 10);
  }

  /* A step without its replicas and counts. */
  private static String kind(String step) {
    return step.replaceAll(" \\d+| ?n\\d", "").replace("a further part", "the first part");
  }

  private static List<Case> matrix() throws IOException {
    List<Case> cases = new ArrayList<>();
    Procedure procedure = Procedure.ELECTION;
    try (InputStream in =
        Objects.requireNonNull(EveryStepTest.class.getResourceAsStream("/steps.txt"))) {
      for (String line : new String(in.readAllBytes(), UTF_8).lines().toList()) {
        if (line.startsWith(" ")) {
          String step = line.strip().replace(ALIVE, "");
          cases.addAll(cases(procedure, false, step));
          if (!line.contains(ALIVE) && !step.contains(procedure.deadVoter)) {
            cases.addAll(cases(procedure, true, step));
          }
        } else if (!line.isEmpty() && !line.startsWith("#")) {
          procedure = Procedure.valueOf(line.toUpperCase(Locale.ROOT));
        }
      }
    }
    return cases;
  }

  private static List<Case> cases(Procedure procedure, boolean hasDeadVoter, String step) {
    return procedure.victims().stream()
        .filter(victim -> !(hasDeadVoter && victim.equals(procedure.deadVoter)))
        .flatMap(victim ->
            EnumSet.complementOf(EnumSet.of(Fault.NONE)).stream()
                .map(fault -> new Case(procedure, hasDeadVoter, step, fault, victim)))
        .toList();
  }
}
