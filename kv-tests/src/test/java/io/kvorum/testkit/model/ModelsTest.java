// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The models in docs/design/tla, with every configuration there. The first line of a configuration
 * says what TLC must find: that it holds, in how many states, or which invariant it violates.
 */
@Tag("slow")
final class ModelsTest {

  private static final Path MODELS = Path.of("..", "docs", "design", "tla");
  private static final List<String> LONG =
      List.of(
          "admission_five.cfg",
          "admission_longer.cfg",
          "groups_longer.cfg",
          "groups_three.cfg",
          "moves_three.cfg",
          "newcomers_longer.cfg",
          "newcomers_wrong_forgets_leaving.cfg");
  private static final int PROCESSES = 2;

  @TempDir static Path folder;

  private static final Map<String, Future<ModelCheck>> CHECKS = new TreeMap<>();
  private static ExecutorService threads = Executors.newFixedThreadPool(PROCESSES);

  /** With more effort, only the configurations that the effort enlarges are checked. */
  static Set<String> startedChecks() throws IOException {
    for (String name : configurations()) {
      if (!ModelCheck.DEEPER || ModelCheck.canGrow(Files.readString(MODELS.resolve(name)))) {
        CHECKS.put(name, threads.submit(() -> ModelCheck.run(MODELS.resolve(name), folder)));
      }
    }
    return CHECKS.keySet();
  }

  @AfterAll
  static void stop() {
    threads.shutdownNow();
  }

  static List<String> configurations() throws IOException {
    try (Stream<Path> files = Files.list(MODELS)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".cfg") && !LONG.contains(name))
          .sorted()
          .toList();
    }
  }

  static List<String> longConfigurations() {
    return LONG;
  }

  @ParameterizedTest
  @MethodSource("startedChecks")
  void findsWhatItsFirstLineSays(String name) throws Exception {
    verify(name, CHECKS.get(name).get()); // each check has its own limit
  }

  @ParameterizedTest
  @MethodSource("longConfigurations")
  @Tag("nightly")
  void findsItInMoreStates(String name) throws Exception {
    verify(name, ModelCheck.run(MODELS.resolve(name), folder));
  }

  private static void verify(String name, ModelCheck check) throws IOException {
    System.out.println(name + ": " + check.found());
    String expected = Files.readAllLines(MODELS.resolve(name)).get(0).replaceFirst("^\\\\\\* ", "");
    assertThat(check.found()).as(check.output()).startsWith(check.expected(expected));
  }

  /** Each model must be checked, be able to reach something, and be able to fail. */
  @Test
  void noConfigurationIsMissing() throws IOException {
    assertThat(configurations())
        .contains("sync_direct.cfg", "nosync_direct.cfg", "nowal_direct.cfg")
        .contains("sync_install.cfg", "nosync_install.cfg", "nowal_install.cfg")
        .contains("something_happens.cfg")
        .contains("wrong_reports_applied.cfg", "wrong_position_apart.cfg")
        .contains("wrong_purges_first.cfg", "wrong_direct_unsynced.cfg")
        .contains("admission_two.cfg", "admission_three.cfg", "admission_first_start.cfg")
        .contains("admission_something_happens.cfg", "admission_wrong_votes_at_once.cfg")
        .contains("admission_wrong_asks_too_few.cfg", "admission_wrong_follows_unknowing.cfg")
        .contains("members_three.cfg", "members_something_happens.cfg")
        .contains("members_wrong_replaces_at_once.cfg", "members_wrong_counts_removed.cfg")
        .contains("formation_list.cfg", "formation_dns.cfg", "formation_something_happens.cfg")
        .contains("formation_outsider.cfg", "formation_wrong_outsider_silent.cfg")
        .contains("formation_wrong_majority.cfg", "formation_wrong_ignores_views.cfg")
        .contains("newcomers_three.cfg", "newcomers_something_happens.cfg")
        .contains("newcomers_wrong_votes_at_once.cfg")
        .contains("groups_transactions.cfg", "groups_reads.cfg", "groups_cut.cfg")
        .contains("groups_something_happens.cfg", "groups_wrong_proves_once.cfg")
        .contains("groups_wrong_forgets_early.cfg", "groups_wrong_reads_apart.cfg")
        .contains("groups_snapshot.cfg", "groups_wrong_does_not_validate.cfg")
        .contains("groups_expiry.cfg", "groups_wrong_shows_first.cfg")
        .contains("closed_two.cfg", "closed_something_happens.cfg")
        .contains("closed_wrong_ignores_ceiling.cfg", "closed_wrong_closes_while_writing.cfg")
        .contains("leases_two.cfg", "leases_something_happens.cfg")
        .contains("leases_wrong_commits_unconfirmed.cfg", "leases_wrong_ignores_floor.cfg")
        .contains("leases_wrong_notes_late.cfg", "leases_wrong_does_not_wait.cfg")
        .contains("moves_two.cfg", "moves_something_happens.cfg")
        .contains("moves_wrong_takes_ungiven.cfg", "moves_wrong_earlier_takes.cfg")
        .contains("moves_wrong_reopens_given.cfg", "moves_wrong_forgets_attempt.cfg");
  }
}
