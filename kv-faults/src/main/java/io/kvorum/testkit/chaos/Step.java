// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

/**
 * One fault of a plan.
 *
 * @param fault the kind of fault
 * @param victim the target: the leader if it is negative, else the member with this number, modulo
 *     their count
 * @param millis the duration, for a fault that has one
 * @param killsLeader whether the leader is killed while the fault is under way
 * @param lasts whether the fault of one replica continues until all other replicas have written
 */
record Step(Fault fault, int victim, long millis, boolean killsLeader, boolean lasts) {}
