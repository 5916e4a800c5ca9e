// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.fsm.interpret.InterpreterLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The counts that a run has made, and its writes since. A repeated count looks only at those, so a
 * body that counts before each write does not walk over all that it has written.
 */
final class KnownCounts {

  private record Question(List<KeyRange> ranges, boolean reverse) {}

  /** An answer that includes the writes before an index of {@link #changes}. */
  private record Known(KeyQuery.Answer answer, int changes) {}

  /**
   * @param hidesStored whether this is the first write of its key
   * @param gain in the run's own values
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Change(byte[] key, boolean hidesStored, int gain) {}

  private final SnapshotCache snapshot;
  private final Map<Question, Known> known = new HashMap<>();
  private final List<Change> changes = new ArrayList<>();

  KnownCounts(SnapshotCache snapshot) {
    this.snapshot = snapshot;
  }

  /** Keeps the answer to a query whose ranges have no pending writes. */
  void keep(KeyCount query, KeyQuery.Answer answer) {
    known.put(questionOf(query), new Known(with(answer, answer.counts().clone()), changes.size()));
  }

  void wrote(byte[] key, boolean hidesStored, int gain) {
    if (changes.size() == InterpreterLimits.TRANSACTION_KEYS) {
      known.clear();
      changes.clear();
    } else if (!known.isEmpty()) {
      changes.add(new Change(key, hidesStored, gain));
    }
  }

  /** Null if the keys must be counted. */
  KeyQuery.@Nullable Answer answer(KeyCount query) {
    Known earlier = known.get(questionOf(query));
    if (earlier == null) {
      return null;
    }
    long[] counts = earlier.answer().counts().clone();
    for (int i = 0; i < counts.length; i++) {
      KeyRange passed = query.passed(i, earlier.answer());
      List<Change> since =
          changes.subList(earlier.changes(), changes.size()).stream()
              .filter(change -> passed.contains(change.key()))
              .toList();
      counts[i] +=
          since.stream().mapToInt(Change::gain).sum()
              - snapshot.countPresent(
                  since.stream().filter(Change::hidesStored).map(Change::key).toList());
    }
    KeyQuery.Answer answer = with(earlier.answer(), counts);
    keep(query, answer);
    return answer.total() < query.limit() ? answer : null;
  }

  private static Question questionOf(KeyCount query) {
    return new Question(query.ranges(), query.reverse());
  }

  private KeyQuery.Answer with(KeyQuery.Answer answer, long[] counts) {
    return new KeyQuery.Answer(List.of(), counts, answer.stop(), snapshot.firstExpiry());
  }
}
