// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

/**
 * The number of one write. Its holder gives it back once, by one of the three methods of {@link
 * ClientSession} that say how the write has ended.
 *
 * @param acknowledgedBelow every lower number of the session had been given back, none in doubt
 * @param takenNanos when it was taken
 */
record SequenceNumber(
    ClientSession session, long sequence, long acknowledgedBelow, long takenNanos) {}
