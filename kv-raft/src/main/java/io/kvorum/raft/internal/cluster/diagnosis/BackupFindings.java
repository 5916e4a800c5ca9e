// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.api.DiskError;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.internal.backup.Backups;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto.Finding;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The continuous backups of a cluster, from the reports of its nodes.
 *
 * @param nodes the nodes that take part, in the order of their names
 */
record BackupFindings(Map<String, FindingsProto.Backups> nodes) {

  /** As in the alert rule. */
  private static final Duration OLD = Duration.ofMinutes(5);

  /** The report of one node. */
  static FindingsProto.Backups describe(BackupStatus status, Backups ofFirst) {
    FindingsProto.Backups.Builder report =
        FindingsProto.Backups.newBuilder()
            .setKeeps(status.isKeeper())
            .setOldestTs(status.isKeeper() ? ofFirst.oldestTs() : 0)
            .setKnowsAge(ofFirst.knowsAge())
            .setAgeMillis(ofFirst.age().orElse(Duration.ZERO).toMillis());
    status.problem().map(DiskError::reason).ifPresent(report::setProblem);
    status.fullBackupAge().map(Duration::toMillis).ifPresent(report::setFullAgeMillis);
    return report.build();
  }

  /** See {@link io.kvorum.raft.observe.Diagnosis#facts}. */
  Map<String, String> facts() {
    Map<String, String> facts = new LinkedHashMap<>();
    if (!nodes.isEmpty()) {
      List<String> keepers = select(FindingsProto.Backups::getKeeps);
      facts.put("backup_keeper", keepers.isEmpty() ? "none" : String.join(" ", keepers));
      facts.put("backup_age", Amounts.time(age()));
      facts.put("backup_full_age", fullAge().orElse("unknown"));
      nodes.values().stream()
          .mapToLong(FindingsProto.Backups::getOldestTs)
          .filter(ts -> ts != 0)
          .min()
          .ifPresent(ts -> facts.put("backup_oldest", CommitTimes.time(ts).toString()));
    }
    return facts;
  }

  /** One finding at most: when the folder is away, all nodes say the same. */
  Optional<Finding> problem() {
    List<String> failing = select(FindingsProto.Backups::hasProblem);
    if (!failing.isEmpty()) {
      String reason =
          nodes.values().stream()
              .filter(FindingsProto.Backups::hasProblem)
              .max(Comparator.comparing(FindingsProto.Backups::getKeeps))
              .orElseThrow()
              .getProblem();
      return Optional.of(
          Topic.BACKUPS.finding(
              "Backups fail on %s: %s. The newest state that can be restored is %s old%s. Check the"
                  + " folder or bucket, its space and its access rights; the nodes retry by"
                  + " themselves.",
              String.join(", ", failing),
              reason,
              Amounts.time(age()),
              fullAge().map(age -> ", the newest full backup " + age).orElse("")));
    }
    return nodes.isEmpty() || age().compareTo(OLD) < 0
        ? Optional.empty()
        : Optional.of(
            Topic.BACKUPS.finding(
                "Backups are behind: the newest state that can be restored is %s old. Read the log"
                    + " of the keeper; only a ready node becomes one.",
                Amounts.time(age())));
  }

  private Optional<String> fullAge() {
    return nodes.values().stream()
        .filter(FindingsProto.Backups::hasFullAgeMillis)
        .map(node -> Duration.ofMillis(node.getFullAgeMillis()))
        .min(Comparator.naturalOrder())
        .map(Amounts::time);
  }

  /* A node on a new disk counts from its start until it has read the folder. */
  private Duration age() {
    LongSummaryStatistics known = ages(FindingsProto.Backups::getKnowsAge);
    return Duration.ofMillis(known.getCount() > 0 ? known.getMin() : ages(node -> true).getMax());
  }

  private LongSummaryStatistics ages(Predicate<FindingsProto.Backups> test) {
    return nodes.values().stream()
        .filter(test)
        .mapToLong(FindingsProto.Backups::getAgeMillis)
        .summaryStatistics();
  }

  private List<String> select(Predicate<FindingsProto.Backups> test) {
    return nodes.entrySet().stream()
        .filter(node -> test.test(node.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
