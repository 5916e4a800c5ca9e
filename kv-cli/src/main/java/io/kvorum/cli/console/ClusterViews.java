// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.object;

import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.locks.LockClaim;
import io.kvorum.cli.text.Advice;
import io.kvorum.raft.internal.tools.Problems;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Findings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The problems, backups and locks of the cluster. */
record ClusterViews(Connection connection, Advice advice) {
  private static final int MAX_LOCK_KEYS = 2_000;

  /** Without a place, the page links the nodes that the text names. */
  private record Problem(String text, boolean isCritical, @Nullable Object place) {
    Object describe(Advice advice) {
      return object()
          .with(
              "parts",
              CommandText.split(advice.completed(text)).stream()
                  .map(part -> Answers.text(part, Answers.FULL))
                  .toList())
          .with("isCritical", isCritical)
          .with("place", place);
    }
  }

  Object diagnosis() {
    Problems found = connection.admin().problems();
    List<Problem> problems = new ArrayList<>();
    for (String text : found.diagnosis().problems()) {
      problems.add(new Problem(text, found.isCritical(text), place(found.area(text))));
    }
    try {
      Findings findings = new Findings(connection.schemas());
      List<Description> all = findings.search().found();
      for (Findings.Finding each :
          findings.find(all, Instant.ofEpochMilli(connection.member().millis()))) {
        boolean isQueue =
            all.stream().anyMatch(one -> one.isQueue() && one.name().equals(each.name()));
        problems.add(ofRecords(each, isQueue));
      }
    } catch (KvException e) {
      problems.add(
          new Problem("Tables and queues could not be examined: " + e.getMessage(), false, null));
    }
    return object()
        .with("problems", Answers.list(problems, true, problem -> problem.describe(advice)))
        .with("backups", found.diagnosis().facts());
  }

  private static @Nullable Object place(Problems.Area area) {
    return switch (area) {
      case BACKUPS -> place("Backups", "cluster", Map.of("section", "backups"));
      case LOCKS -> place("Locks", "cluster", Map.of("section", "locks"));
      case DATA -> place("Data", "data", Map.of());
      case OTHER -> null;
    };
  }

  private static Problem ofRecords(Findings.Finding finding, boolean isQueue) {
    String name = finding.name();
    Map<String, String> query =
        finding.kind() == Findings.Kind.DEAD_LETTERS
            ? Map.of("queue", name, "state", "dead")
            : Map.of(isQueue ? "queue" : "table", name);
    return new Problem(
        finding.text(),
        finding.kind() == Findings.Kind.CLOSED,
        place(name, isQueue ? "queue" : "rows", query));
  }

  private static Object place(String label, String view, Map<String, String> query) {
    return object().with("label", label).with("view", view).with("query", query);
  }

  Object locks() {
    List<LockClaim> claims = new ArrayList<>();
    int keys = 0;
    try (MvccCursor cursor = connection.kv().openCursor(LockKeys.ALL, ReadOptions.linearizable())) {
      for (; keys < MAX_LOCK_KEYS && cursor.next(); keys++) {
        Optional.ofNullable(LockClaim.at(cursor, cursor.expireAt())).ifPresent(claims::add);
      }
    }
    claims.sort(LockClaim.ORDER);
    return Answers.list(
        claims,
        keys < MAX_LOCK_KEYS,
        claim ->
            object()
                .with("lock", Answers.text(claim.lock(), Answers.BRIEF))
                .with("holder", Answers.text(claim.holder(), Answers.BRIEF))
                .with("holds", claim.holds())
                .with("since", claim.time()));
  }
}
