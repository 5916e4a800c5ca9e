// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;

/**
 * The reads and writes of a serializable transaction. The arrays are not copied; equal when all
 * bytes are.
 *
 * @param startTs the timestamp at which it has read everything
 * @param mutations its writes; the last mutation of a key wins
 * @param readKeys the keys it has read one by one, present or absent
 * @param readRanges the ranges it has scanned, cut to the parts that it has seen
 * @param copies large values that it gives to more keys; each key once
 * @param updates of numbers, which the log applies without a conflict check; none has the key of a
 *     mutation
 * @param assumed writes of other transactions that it has read instead of its snapshot; their keys
 *     are among the read keys
 * @param priority its rank among the transactions that want the same keys
 */
public record TransactionRequest(
    long startTs,
    List<Mutation> mutations,
    List<byte[]> readKeys,
    List<KeyRange> readRanges,
    List<LargeCopy> copies,
    List<Update> updates,
    List<Mutation> assumed,
    Priority priority) {

  /** The start of a prepare that has read nothing: it checks no versions, only locks. */
  public static final long BLIND = Long.MAX_VALUE;

  public TransactionRequest {
    mutations = List.copyOf(mutations);
    readKeys = List.copyOf(readKeys);
    readRanges = List.copyOf(readRanges);
    copies = List.copyOf(copies);
    updates = List.copyOf(updates);
    assumed = List.copyOf(assumed);
  }

  /** A transaction without a priority. */
  public TransactionRequest(
      long startTs,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      List<KeyRange> readRanges,
      List<LargeCopy> copies,
      List<Update> updates,
      List<Mutation> assumed) {
    this(startTs, mutations, readKeys, readRanges, copies, updates, assumed, Priority.NONE);
  }

  /** A transaction that assumes nothing. */
  public TransactionRequest(
      long startTs,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      List<KeyRange> readRanges,
      List<LargeCopy> copies,
      List<Update> updates) {
    this(startTs, mutations, readKeys, readRanges, copies, updates, List.of());
  }

  /** A transaction without updates. */
  public TransactionRequest(
      long startTs,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      List<KeyRange> readRanges,
      List<LargeCopy> copies) {
    this(startTs, mutations, readKeys, readRanges, copies, List.of());
  }

  /** A transaction that copies nothing. */
  public TransactionRequest(
      long startTs, List<Mutation> mutations, List<byte[]> readKeys, List<KeyRange> readRanges) {
    this(startTs, mutations, readKeys, readRanges, List.of());
  }

  /** This transaction with another start. */
  public TransactionRequest startingAt(long ts) {
    return new TransactionRequest(
        ts, mutations, readKeys, readRanges, copies, updates, assumed, priority);
  }

  /** This transaction with another priority. */
  public TransactionRequest with(Priority other) {
    return new TransactionRequest(
        startTs, mutations, readKeys, readRanges, copies, updates, assumed, other);
  }

  /** Whether the transaction has learned nothing of the store. */
  public boolean readsNothing() {
    return readKeys.isEmpty() && readRanges.isEmpty() && copies.isEmpty() && assumed.isEmpty();
  }

  /** Whether the transaction changes no key. */
  public boolean writesNothing() {
    return mutations.isEmpty() && updates.isEmpty();
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof TransactionRequest other
        && startTs == other.startTs
        && mutations.equals(other.mutations)
        && byContent(readKeys).equals(byContent(other.readKeys))
        && readRanges.equals(other.readRanges)
        && copies.equals(other.copies)
        && updates.equals(other.updates)
        && assumed.equals(other.assumed)
        && priority.equals(other.priority);
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        startTs, mutations, byContent(readKeys), readRanges, copies, updates, assumed, priority);
  }

  private static List<ByteBuffer> byContent(List<byte[]> keys) {
    return keys.stream().map(ByteBuffer::wrap).toList();
  }
}
