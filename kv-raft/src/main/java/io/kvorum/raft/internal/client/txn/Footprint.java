// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.interpret.AssumedWrites;
import io.kvorum.raft.internal.group.turns.TurnWrites;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys and ranges that a run has touched in one group. It holds no value, because no limit
 * counts the calls that keep it while they wait for a turn.
 *
 * @param storeKeys the keys of {@link StoreReads}
 * @param needsCommittedState whether the run counts on no pending writes, whatever their keys are
 */
record Footprint(
    long snapshotTs,
    Set<byte[]> readKeys,
    Set<byte[]> writtenKeys,
    Set<byte[]> storeKeys,
    ReadRanges readRanges,
    List<KeyRange> unfinishedScans,
    boolean needsCommittedState) {

  /**
   * The pending writes that a run with this footprint reads or replaces. Null if it depends on them
   * in a way that no request can assume.
   */
  @Nullable List<Mutation> assumedOf(TurnWrites pending) {
    // The log compares an assumed key by value only, but these reads have not seen that value.
    if (needsCommittedState || storeKeys.stream().anyMatch(pending::has)) {
      return null;
    }
    // The log would refuse these: it checks ranges against the snapshot.
    if (Stream.concat(readRanges.keys().stream(), unfinishedScans.stream())
        .anyMatch(range -> !pending.keysIn(range).isEmpty())) {
      return null;
    }
    Set<byte[]> touched = new TreeSet<>(Arrays::compareUnsigned);
    Stream.concat(readKeys.stream(), writtenKeys.stream())
        .filter(pending::has)
        .forEach(touched::add);
    List<Mutation> assumed = new ArrayList<>();
    for (byte[] key : touched) {
      Mutation write = pending.assumable(key);
      if (write == null) {
        return null;
      }
      assumed.add(write);
    }
    boolean fits =
        assumed.size() <= AssumedWrites.MOST
            && assumed.stream().mapToLong(TurnWrites::size).sum() <= TurnWrites.MAX_ASSUMED_BYTES;
    return fits ? assumed : null;
  }
}
