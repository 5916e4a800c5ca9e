// SPDX-License-Identifier: Apache-2.0
/**
 * How a write gets into the log, once, and what its caller is told. Begin with {@code
 * WritePipeline}.
 *
 * <p>Each attempt ({@code Attempt}) ends in one of three ways: applied, certainly in no log, or
 * perhaps in a log.
 *
 * <p>A shared message changes nothing for a command. The leader authorizes, counts and answers each
 * by itself, and proposes them together. A lone command does not wait, and no command waits for
 * more than a millisecond. Leases, urgent commands and long commands go alone.
 *
 * <p>When a command is certainly in no log. Ratis answers "not the leader" both before an entry is
 * appended and after (a leader that steps down says it to every request it still holds), so its
 * answer alone does not tell. {@link io.kvorum.fsm.ProposalGate} does: the state machine notifies
 * the gate under the lock of the log, right before the append. If the gate was not notified, the
 * command is in no log. A command that still waits for its message is in no log. For a command that
 * was sent to the leader, two cases are certain: the connection was refused, or the leader answers
 * that its own gate was not passed. Everything else, a broken connection above all, leaves the
 * outcome open.
 *
 * <p>A write ({@code Submission}) that is certainly in no log may be tried again as it is. A write
 * that may be in a log is tried again too, because it carries the number of a session ({@code
 * WriteSessions}): the state machine carries it out once, and answers every repetition with the
 * first outcome. A command that another replica has forwarded is tried once; that replica tries
 * again.
 *
 * <p>The {@code Arbiter} may keep a transaction out of the log, here or at the leader. It answers
 * with a reply that has no position. Only an attempt without an earlier one in doubt is marked as
 * one that may be refused, and only such a refusal ends a submission.
 *
 * <p>Deadline and attempts change the state of a submission under one lock: a call that has ended
 * with UnavailableException is not taken into an entry any more, and a call that may be in a log
 * ends, at its deadline, with OutcomeUnknownException. A number whose write ended in doubt is never
 * acknowledged to the state machine, so that its outcome can be asked for.
 *
 * <p>The numbers of a session, which the manual calls an outcome record, run at most 8,192 ahead of
 * the acknowledged ones. When they are used up, for example after one write in doubt, the node
 * opens another session. It keeps up to 16 old ones with open outcomes, which is more than 100,000
 * later writes.
 */
@NullMarked
package io.kvorum.raft.internal.group.write;

import org.jspecify.annotations.NullMarked;
