// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.DefaultRead;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One run of {@link KvMap#rewriteAll}. */
final class MapRewrite<V> {

  /** After a conflict, each entry of a batch takes a transaction. */
  private static final int BATCH_ENTRIES = 64;

  /** A write that compares more than 64 KiB would run as a transaction. */
  private static final int BATCH_BYTES = 64 << 10;

  private final ReplicatedKv kv;
  private final MapFormat<?, V> format;
  private final List<Update> batch = new ArrayList<>();
  private long batchBytes;
  private long rewritten;
  private @Nullable KvException firstUnreadable;

  MapRewrite(ReplicatedKv kv, MapFormat<?, V> format) {
    this.kv = kv;
    this.format = format;
  }

  long run() {
    KeyRange rest = format.range();
    do { // each page at a new timestamp, because a stream must end within the retention
      EntryPages pages = new EntryPages(kv, rest, false, DefaultRead.OPTIONS);
      for (KeyValue entry : pages.next(rest)) {
        Update update = updateOf(entry);
        if (update != null) {
          add(update);
        }
      }
      flush();
      rest = pages.rest();
    } while (rest != null);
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

  private void add(Update update) {
    long bytes = (long) update.expected().length + update.value().length;
    if (batch.size() == BATCH_ENTRIES || batchBytes + bytes > BATCH_BYTES) {
      flush();
    }
    batch.add(update);
    batchBytes += bytes;
  }

  private void flush() {
    if (batch.isEmpty() || kv.write(List.of(), batch).isApplied()) {
      rewritten += batch.size();
    } else { // a value has changed since the scan
      for (Update outdated : batch) {
        rewritten += kv.transact(tx -> rewrite(tx, outdated.key())) ? 1 : 0;
      }
    }
    batch.clear();
    batchBytes = 0;
  }

  private boolean rewrite(Transaction transaction, byte[] key) {
    List<KeyValue> found = transaction.getAll(List.of(key));
    Update update = found.isEmpty() ? null : updateOf(found.get(0));
    return update != null && transaction.update(update);
  }
}
