// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.object;

import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.LockKeys;
import io.kvorum.cli.locks.LockClaim;
import io.kvorum.records.internal.tools.Findings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The problems, backups and locks of the cluster. */
record ClusterViews(Connection connection) {
  private static final int MAX_LOCK_KEYS = 2_000;

  Object problems() {
    List<String> problems = new ArrayList<>(connection.admin().diagnose().problems());
    try {
      Findings findings = new Findings(connection.schemas());
      findings
          .find(findings.search().found(), Instant.ofEpochMilli(connection.member().millis()))
          .forEach(finding -> problems.add(finding.text()));
    } catch (KvException e) {
      problems.add("Tables and queues could not be examined: " + e.getMessage());
    }
    return problems.stream()
        .limit(Answers.LIST_ITEMS)
        .map(text -> Answers.text(text, Answers.FULL))
        .toList();
  }

  Object backups() {
    return connection.admin().diagnose().facts();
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
