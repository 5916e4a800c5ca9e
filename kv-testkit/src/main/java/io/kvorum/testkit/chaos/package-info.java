// SPDX-License-Identifier: Apache-2.0
/**
 * A group of replicas that works while it is harmed, and the judgement of what it did. {@link
 * io.kvorum.testkit.chaos.Chaos} is where to begin.
 *
 * <p>Each replica is a process of its own, on one machine. A run is a row of rounds. In a round
 * some clients work on the group while faults are made, one after the other. At its end everything
 * is mended, and the round is judged:
 *
 * <ul>
 *   <li>its history of writes, prefix deletes, transactions, reads and watches, as {@link
 *       io.kvorum.testkit.history} says;
 *   <li>the sum of all accounts, between which money was transferred;
 *   <li>large values: each whole, or not there;
 *   <li>values that expire: there before their time, and gone after it;
 *   <li>a counter that is raised under a lock: no count is written twice;
 *   <li>the mirror of each replica, which shows each acknowledged change;
 *   <li>the hashes of all replicas, which must be equal.
 * </ul>
 *
 * Progress is judged while the faults last. With one replica harmed, each of the others must write
 * within 90 seconds. A holder whose writes are acknowledged must keep its lock. A node that says it
 * is ready must hold the bytes of large values.
 *
 * <p>With placement, nodes start and end as the pods of a StatefulSet do, and the only call that
 * changes members is a drain. Before a round is judged, each group must have three voters again.
 *
 * <p>At the end of the run the replicas are closed, each must have given back all native handles,
 * and each data directory is checked as {@code kv check} does. The kept backups are checked too. A
 * random moment and the newest one are restored and compared with the histories. Then the backups
 * are damaged: what passes the check must still restore.
 *
 * <p>The seed decides the {@link io.kvorum.testkit.chaos.ChaosSetup}, and which faults are made, in
 * which order, on which replica, and for how long. It does not decide at which moment of the
 * group's work they hit.
 */
@NullMarked
package io.kvorum.testkit.chaos;

import org.jspecify.annotations.NullMarked;
