// SPDX-License-Identifier: Apache-2.0
/**
 * The replicated state machine, which turns the entries of a Raft log into the content of a store.
 *
 * <p>The life of a command:
 *
 * <ol>
 *   <li>the leader checks it, stamps its clock into it and proposes it ({@link
 *       io.kvorum.fsm.KvStateMachine#startTransaction});
 *   <li>each replica is handed the committed entry and queues it ({@link
 *       io.kvorum.fsm.apply.ApplyQueue});
 *   <li>one thread takes the entries that have come together, applies them on one batch of the
 *       store ({@link io.kvorum.fsm.apply.ApplyLoop}, {@link io.kvorum.fsm.interpret.Interpreter}),
 *       and commits the batch with the position of its last entry;
 *   <li>the listener is told that the entries are visible, and the futures complete, in the order
 *       of the log.
 * </ol>
 *
 * <p>Two positions must not be mixed up. The store's <i>applied position</i> says which entries the
 * data holds, and decides which entries are skipped. Ratis's <i>last applied</i> says how far its
 * walk over the log has come: it begins at the newest checkpoint, and after a restart runs behind
 * the store until the entries in between have been skipped.
 */
@NullMarked
package io.kvorum.fsm;

import org.jspecify.annotations.NullMarked;
