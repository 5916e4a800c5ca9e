// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.raft.internal.cluster.admin.RankedDiagnosis;
import io.kvorum.raft.internal.cluster.diagnosis.Topic;
import io.kvorum.raft.observe.Diagnosis;
import java.util.Optional;

/** A diagnosis that also tells how grave each problem is, and what it is about. */
public final class Problems {

  /** What a problem is about. */
  public enum Area {
    BACKUPS,
    LOCKS,
    DATA,
    OTHER
  }

  private final RankedDiagnosis ranked;

  Problems(RankedDiagnosis ranked) {
    this.ranked = ranked;
  }

  public Diagnosis diagnosis() {
    return ranked.diagnosis();
  }

  /** How the cluster could be faster. That is no problem. */
  public Optional<String> advice() {
    return ranked.advice();
  }

  /** Whether calls fail, or data is in danger. */
  public boolean isCritical(String problem) {
    return Topic.isCritical(rank(problem));
  }

  public Area area(String problem) {
    return Topic.withRank(rank(problem)).map(Problems::areaOf).orElse(Area.OTHER);
  }

  private int rank(String problem) {
    return ranked.ranks().getOrDefault(problem, Integer.MAX_VALUE);
  }

  private static Area areaOf(Topic topic) {
    return switch (topic) {
      case BACKUPS -> Area.BACKUPS;
      case STUCK_LOCK -> Area.LOCKS;
      case HOT_KEY, GROWTH -> Area.DATA;
      default -> Area.OTHER;
    };
  }
}
