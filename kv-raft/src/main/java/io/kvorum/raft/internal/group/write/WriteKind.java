// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

/** How often a command may be tried, and which limits of the {@link WritePipeline} it obeys. */
public enum WriteKind {
  /** A request that gets a number here, and is tried again with it until its deadline. */
  NUMBERED,
  /** A command that does no harm when it is carried out twice. */
  REPEATABLE,
  /** A repeatable command that needs no place in flight: its lease or session would end. */
  SIGN_OF_LIFE,
  /** A repeatable command that needs no place, and passes a low disk: see {@link Urgency}. */
  URGENT,
  /** An urgent command that is proposed only if this replica leads, and at most once. */
  URGENT_HERE,
  /** A command of another replica, which tries again itself: proposed here, at most once. */
  FORWARDED;

  boolean needsPlace() {
    return this != SIGN_OF_LIFE && !isUrgent();
  }

  boolean isUrgent() {
    return this == URGENT || this == URGENT_HERE;
  }

  boolean staysHere() {
    return this == FORWARDED || this == URGENT_HERE;
  }
}
