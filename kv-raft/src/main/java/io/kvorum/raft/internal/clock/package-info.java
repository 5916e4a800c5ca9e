// SPDX-License-Identifier: Apache-2.0
/**
 * What time it is, for the log: the leader stamps it into every entry, and expiries, sessions,
 * locks and the watermark are judged by it. So a clock that is wrong would end what should live, or
 * keep what should go, on all replicas.
 *
 * <p>Each replica asks the others for their clocks, every ten seconds. It goes by its own as long
 * as that differs by less than a second from the median of them all, and else by the median: one
 * wrong clock of three, or two of five, have no say. Where there is no majority to tell, because
 * some are away or of version 0.1, which does not know the question, the time that went on by the
 * monotonic clock since it was last known has a vote, too. A clock that is alone with it is
 * followed when it has said the same for ten seconds: a host that was suspended comes back with a
 * leap that is right.
 *
 * <p>The time of the log never falls, whatever clocks say: that is the state machine's business.
 * Where it is ahead of them, as after the only clock of a group was set back, the leader lets it
 * pass at half speed until they have caught up.
 */
@NullMarked
package io.kvorum.raft.internal.clock;

import org.jspecify.annotations.NullMarked;
