// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.api.DiskError;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.internal.backup.BackupAge;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto.Finding;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The continuous backups of a cluster, from the reports of its nodes.
 *
 * @param nodes the nodes that take part, in the order of their names
 */
record BackupFindings(Map<String, FindingsProto.Backups> nodes) {

  /** As in the alert rule. */
  private static final Duration OLD = Duration.ofMinutes(5);

  /** The report of one node. */
  static FindingsProto.Backups describe(BackupStatus status, BackupAge ofFirst) {
    FindingsProto.Backups.Builder report =
        FindingsProto.Backups.newBuilder()
            .setKeeps(status.isKeeper())
            .setOldestTs(status.isKeeper() ? ofFirst.oldestTs() : 0)
            .setKnowsAge(ofFirst.isKnown())
            .setAgeMillis(ofFirst.get().orElse(Duration.ZERO).toMillis());
    status.problem().map(DiskError::reason).ifPresent(report::setProblem);
    status.fullBackupAge().map(Duration::toMillis).ifPresent(report::setFullAgeMillis);
    return report.build();
  }

  /**
   * See {@link io.kvorum.raft.observe.Diagnosis#facts}.
   *
   * @param haveAllReported if not, the keeper may be among the missing nodes
   */
  Map<String, String> facts(boolean haveAllReported, Instant now) {
    Map<String, String> facts = new LinkedHashMap<>();
    List<String> keepers = select(FindingsProto.Backups::getKeeps);
    if (!keepers.isEmpty()) {
      facts.put("backup_keeper", String.join(" ", keepers));
    } else if (!haveAllReported || !nodes.isEmpty()) {
      facts.put("backup_keeper", haveAllReported ? "none" : "unknown");
    }
    if (!nodes.isEmpty()) {
      facts.put("backup_age", age().map(Amounts::time).orElse("unknown"));
      facts.put("backup_full_age", fullAge().map(Amounts::time).orElse("unknown"));
      Instant millis = now.truncatedTo(ChronoUnit.MILLIS);
      age().ifPresent(age -> facts.put("backup_newest", millis.minus(age).toString()));
      fullAge().ifPresent(age -> facts.put("backup_full", millis.minus(age).toString()));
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
              "Backups fail on %s: %s. %s. Remove the cause; the nodes retry by themselves.",
              String.join(", ", failing), reason, restorable()));
    }
    // Without a backup, each node counts from its start.
    return age()
        .or(() -> ages(node -> true).max(Comparator.naturalOrder()))
        .filter(age -> age.compareTo(OLD) >= 0)
        .map(age ->
            Topic.BACKUPS.finding(
                "Backups are behind. %s. Read the log of the keeper; only a ready node becomes"
                    + " one.",
                restorable()));
  }

  private String restorable() {
    String full = fullAge().map(age -> ", the newest full backup " + Amounts.time(age)).orElse("");
    return age()
        .map(age -> "The newest state that can be restored is " + Amounts.time(age) + " old" + full)
        .orElse("No backup has been written, or no node can read one");
  }

  private Optional<Duration> fullAge() {
    return nodes.values().stream()
        .filter(node -> node.getKnowsAge() && node.hasFullAgeMillis())
        .map(node -> Duration.ofMillis(node.getFullAgeMillis()))
        .min(Comparator.naturalOrder());
  }

  /** Of the newest state that a node has seen in the folder. */
  private Optional<Duration> age() {
    return ages(FindingsProto.Backups::getKnowsAge).min(Comparator.naturalOrder());
  }

  private Stream<Duration> ages(Predicate<FindingsProto.Backups> test) {
    return nodes.values().stream().filter(test).map(node -> Duration.ofMillis(node.getAgeMillis()));
  }

  private List<String> select(Predicate<FindingsProto.Backups> test) {
    return nodes.entrySet().stream()
        .filter(node -> test.test(node.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
