// SPDX-License-Identifier: Apache-2.0
/**
 * The time of the log: the leader stamps the time into every entry, and expiries, sessions, locks
 * and the watermark are judged by it. So a clock that is wrong would end these too early or too
 * late, on all replicas.
 *
 * <p>Each replica asks the others for their clocks, every ten seconds. A replica uses its own clock
 * as long as that clock differs by less than a second from the median of all clocks, and else by
 * the median: one wrong clock of three, or two of five, have no say. Where too few replicas answer
 * for a majority, because some are away, the last known time, advanced by the monotonic clock, has
 * a vote, too. A clock that no other clock confirms is followed once it has been consistent for ten
 * seconds: a host that was suspended comes back with a leap that is right.
 *
 * <p>When a leader's clock has to step ahead, no time passes for the owners of leases. So the log
 * leaps there first, which extends the leases, and the clock follows. A clock may also have stepped
 * before its replica began to lead, or before its process started. So a new leader leaps over all
 * the time that its monotonic clock has not counted ({@code OutageGate}).
 *
 * <p>The time of the log never falls, regardless of the clocks: the state machine ensures that.
 * Where the log is ahead of the clocks, as after the only clock of a group was set back, the leader
 * lets time pass at half speed until the clocks have caught up.
 */
@NullMarked
package io.kvorum.raft.internal.group.clock;

import org.jspecify.annotations.NullMarked;
