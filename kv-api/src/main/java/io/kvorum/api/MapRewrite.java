// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.listing.EntryPages;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One run of {@link KvMap#rewriteAll}. */
final class MapRewrite<V> {

  private static final int STEP_ENTRIES = 1_000;
  private static final int STEP_BYTES = 1 << 20;

  private record Done(int entries, int rewritten) {}

  private final ReplicatedKv kv;
  private final MapFormat<?, V> format;
  private @Nullable KvException firstUnreadable;

  MapRewrite(ReplicatedKv kv, MapFormat<?, V> format) {
    this.kv = kv;
    this.format = format;
  }

  long run() {
    StepLoop loop = new StepLoop(kv, "the rewrite of a map", STEP_ENTRIES, STEP_BYTES);
    long rewritten = 0;
    KeyRange rest = format.range();
    do { // each page at a new timestamp, because a stream must end within the retention
      EntryPages pages = new EntryPages(kv, rest, false, DefaultRead.OPTIONS);
      List<Update> outdated = new ArrayList<>();
      for (KeyValue entry : pages.next(rest)) {
        Update update = updateOf(entry);
        if (update != null) {
          outdated.add(update);
        }
      }
      Collections.reverse(outdated); // where keys rise with time, the first ones expire first
      while (!outdated.isEmpty()) {
        Done done =
            loop.commit((tx, step) -> rewrite(tx, step.admit(outdated, one -> one.value().length)));
        outdated.subList(0, done.entries()).clear();
        rewritten += done.rewritten();
      }
      rest = pages.rest();
    } while (rest != null);
    loop.finished();
    if (firstUnreadable != null) {
      throw firstUnreadable;
    }
    return rewritten;
  }

  /** Null if the value has the current format already, or is unreadable. */
  private @Nullable Update updateOf(KeyValue entry) {
    try {
      byte[] current = format.value(format.toValue(entry.key(), entry.value().clone())).clone();
      return Arrays.equals(current, entry.value())
          ? null
          : Update.compareAndSet(entry.key(), entry.value(), current);
    } catch (CodecException | LargeValueException e) {
      if (firstUnreadable == null) {
        firstUnreadable = e;
      }
      return null;
    }
  }

  private Done rewrite(Transaction tx, List<Update> updates) {
    Map<byte[], Update> planned = new TreeMap<>(Arrays::compareUnsigned);
    updates.forEach(update -> planned.put(update.key(), update));
    int rewritten = 0;
    for (KeyValue entry : tx.getAll(planned.keySet())) {
      Update update = requireNonNull(planned.get(entry.key()));
      if (entry.isLarge() || !Arrays.equals(entry.value(), update.expected())) {
        update = updateOf(entry); // it has changed since the scan
      }
      rewritten += update != null && tx.update(update) ? 1 : 0;
    }
    return new Done(updates.size(), rewritten);
  }
}
