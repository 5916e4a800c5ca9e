// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

/**
 * A replica's standing in its group, as it reports it to another replica.
 *
 * @param term the highest term it knows of; 0 when it never voted and follows no leader
 * @param isAdmitted whether its directory holds all that it has promised
 * @param outdatesAsker whether it has seen a later start of the asker than the start that asks
 * @param beganWithAsker whether the asker's directory was there when the group started for the
 *     first time, and has promised nothing since
 * @param isAfterRemoval whether its node has deleted its earlier data of the group
 */
record HandshakeState(
    long term,
    boolean isAdmitted,
    boolean outdatesAsker,
    boolean beganWithAsker,
    boolean isAfterRemoval) {

  /** Whether the replica has never promised anything, as far as its directory knows. */
  boolean isNew() {
    return term == 0 && !isAdmitted;
  }

  /** This standing, for a replica that has seen a later start of the asker. */
  HandshakeState outdatingAsker() {
    return new HandshakeState(term, isAdmitted, true, beganWithAsker, isAfterRemoval);
  }
}
