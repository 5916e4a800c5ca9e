// SPDX-License-Identifier: Apache-2.0
/**
 * Runs a workload on a group of replicas, injects faults, and checks the results. {@link
 * io.kvorum.testkit.chaos.Chaos} is the entry point.
 *
 * <p>Each replica is a process of its own, on one machine. A run is a sequence of rounds. In a
 * round some clients work on the group while faults are injected, one after the other. At the end
 * of a round all faults are repaired, and the round is checked:
 *
 * <ul>
 *   <li>its history of writes, prefix deletes, transactions, reads and watches, as {@link
 *       io.kvorum.testkit.history} says;
 *   <li>the sum of all accounts, between which money was transferred;
 *   <li>large values: each complete or absent;
 *   <li>values that expire: present before their expiry, and gone after it;
 *   <li>a counter that is raised under a lock: no count is written twice;
 *   <li>the mirror of each replica, which shows each acknowledged change;
 *   <li>the hashes of all replicas, which must be equal.
 * </ul>
 *
 * Progress is checked while the faults last. While one replica has a fault, each other replica must
 * write within 90 seconds. A holder whose writes are acknowledged must keep its lock. A node that
 * says it is ready must hold the bytes of large values.
 *
 * <p>With placement, nodes start and end as the pods of a StatefulSet do, and the only call that
 * changes members is a drain. Before a round is checked, each group must have three voters again.
 *
 * <p>At the end of the run the replicas are closed, each must have released all native handles, and
 * each data directory is checked as {@code kv check} does. The archived backups are checked too. A
 * random timestamp and the newest timestamp are restored and compared with the histories. Then the
 * backups are damaged: a backup that passes the check must still restore.
 *
 * <p>The seed decides the {@link io.kvorum.testkit.chaos.ChaosSetup}, and which faults are
 * injected, in which order, on which replica, and for how long. It does not decide at which point
 * of the group's work the faults hit.
 */
@NullMarked
package io.kvorum.testkit.chaos;

import org.jspecify.annotations.NullMarked;
