// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

/**
 * One fault of a plan.
 *
 * @param fault what is done
 * @param victim to whom: the leader if it is negative, else the member with this number, modulo
 *     their count
 * @param millis how long it lasts, where it does
 * @param killsLeader whether the leader is killed while it is under way
 * @param lasts whether the harm to one replica goes on until all others have written
 */
record Step(Fault fault, int victim, long millis, boolean killsLeader, boolean lasts) {

  /** One that is mended after its time. */
  Step(Fault fault, int victim, long millis, boolean killsLeader) {
    this(fault, victim, millis, killsLeader, false);
  }
}
