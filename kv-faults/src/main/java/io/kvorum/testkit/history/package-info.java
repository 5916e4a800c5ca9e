// SPDX-License-Identifier: Apache-2.0
/**
 * Recorded histories of a replicated store, and their checker.
 *
 * <p>A test lets clients work on the store, through {@link io.kvorum.testkit.history.RecordingKv}
 * or with a {@link io.kvorum.testkit.history.HistoryRecorder} of its own, while it kills, pauses
 * and partitions replicas. {@link io.kvorum.testkit.history.HistoryChecker} then says whether any
 * correct store could have given those responses. A history can be kept in a file ({@link
 * io.kvorum.testkit.history.HistoryFile}) and checked again.
 *
 * <p><b>What is checked.</b>
 *
 * <ul>
 *   <li>Commits: their timestamps are the order of the writes. This order must agree with real
 *       time, and no timestamp may occur twice.
 *   <li>Transactions that wrote: their reads must match the state of the store right before their
 *       commit, ranges included (strict serializability, the commit timestamp being the witness).
 *   <li>Reads: each by its own {@link io.kvorum.testkit.history.ReadPromise}. Linearizable reads,
 *       over all keys and all replicas together, must fit into the order of the commits without
 *       contradicting real time or each other.
 *   <li>Watches: the commits after their start, each once, in order, none left out.
 *   <li>Calls with an unknown outcome happened once or never, at any time after they began. Refused
 *       calls never happened.
 * </ul>
 *
 * <p><b>How to make the check strong.</b> Write each value only once: a value that two calls wrote
 * may hide an anomaly (it never causes a false report). Also read on every replica at the end;
 * otherwise the loss of an acknowledged write may go unnoticed. Expiry is not modelled: record no
 * value that expires.
 *
 * <p><b>Bytes as text.</b> Keys and values are Strings here, each char one byte (ISO 8859-1), so
 * that they compare as the store compares keys, print well and are cheap.
 */
@NullMarked
package io.kvorum.testkit.history;

import org.jspecify.annotations.NullMarked;
