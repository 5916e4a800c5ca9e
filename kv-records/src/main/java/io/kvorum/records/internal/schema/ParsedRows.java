// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The trees of the rows that were parsed last, by their bytes. So the write of a row, and the next
 * run of a transaction, need not parse it again. Each garbage collection may empty it. Thread-safe.
 */
final class ParsedRows {

  private static final int SLOTS = 512;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Parsed(byte[] bytes, Map<String, Object> tree) {}

  private final AtomicReferenceArray<@Nullable WeakReference<Parsed>> slots =
      new AtomicReferenceArray<>(SLOTS);

  /** The tree is shared, so the caller must not change it. */
  Map<String, Object> get(byte[] bytes, Function<byte[], Map<String, Object>> parser) {
    CRC32C hash = new CRC32C();
    hash.update(bytes);
    int slot = (int) (hash.getValue() % SLOTS);
    WeakReference<Parsed> held = slots.get(slot);
    Parsed parsed = held == null ? null : held.get();
    if (parsed == null || !Arrays.equals(parsed.bytes(), bytes)) {
      parsed = new Parsed(bytes.clone(), parser.apply(bytes));
      slots.lazySet(slot, new WeakReference<>(parsed));
    }
    return parsed.tree();
  }
}
