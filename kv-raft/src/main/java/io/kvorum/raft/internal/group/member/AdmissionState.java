// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The admission state in a replica's data directory. Every change is durable on return. */
public interface AdmissionState {

  /** This start of the replica. */
  Incarnation start();

  /** Whether the directory holds all that the replica has promised. */
  boolean isAdmitted();

  /** Whether this node has deleted its earlier data of the group. */
  boolean isAfterRemoval();

  /** The term up to which the replica must not vote; 0 for none. */
  long votesAbove();

  /** The starts of the others with which the group began. */
  Set<Incarnation> beganWith();

  /** The group starts for the first time, with these starts of others. */
  void begin(Set<Incarnation> others);

  /** The directory is an older copy: it has lost promises, and is a new one from now on. */
  void forget(Scheduler scheduler);

  /** The directory holds all that the replica has promised, but for votes up to this term. */
  void remember(long votesAbove);

  /**
   * What a leader had committed before this replica joined, with the term up to which the replica
   * must not vote. Empty unless it is joining.
   */
  Optional<LogPosition> joinsBehind();

  /** Records that position; {@link #remember} and {@link #forget} clear it. */
  void joinBehind(LogPosition committed);

  /** The starts on this directory before the present one, as far as the directory has kept them. */
  List<Incarnation> earlierStarts();

  /**
   * Whether the directory has forgotten its promises because it was an older copy, and does not
   * remember again yet.
   */
  boolean isOlderCopy();
}
