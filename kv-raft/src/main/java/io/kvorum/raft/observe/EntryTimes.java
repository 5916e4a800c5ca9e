// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

/**
 * The time that a log entry spent in each stage on the leader, in nanoseconds. An entry carries all
 * writes that were batched together.
 *
 * @param waiting from the oldest of its calls until the entry was proposed
 * @param log then until the leader had fsynced the entry in its own log
 * @param majority then until the entry was committed; 0 if a majority was faster than the leader
 * @param apply then until the leader's store had the entry, and the callers could be answered
 */
public record EntryTimes(long waiting, long log, long majority, long apply) {}
