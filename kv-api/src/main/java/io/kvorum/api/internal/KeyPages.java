// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/** Reads a list of keys in a transaction, in pages of about a MiB and one round trip. */
public final class KeyPages {

  private static final int PAGE_KEYS = 512;
  private static final long PAGE_BYTES = 1 << 20;

  private KeyPages() {}

  /** The entries of the leading keys, and at least of one. A key without a value has null. */
  public static List<@Nullable KeyValue> first(Transaction tx, List<byte[]> keys) {
    return first(tx, keys, false);
  }

  /** As {@link #first(Transaction, List)}; see {@link TransactionInternals#getCovered}. */
  public static List<@Nullable KeyValue> first(
      Transaction tx, List<byte[]> keys, boolean areCovered) {
    List<byte[]> wanted = keys.subList(0, Math.min(keys.size(), PAGE_KEYS));
    tx.internals().prefetch(() -> wanted, List.of());
    List<@Nullable KeyValue> page = new ArrayList<>();
    long bytes = 0;
    for (byte[] key : wanted) {
      if (bytes >= PAGE_BYTES || (!page.isEmpty() && tx.internals().needsRequest(key))) {
        break;
      }
      bytes += key.length;
      try {
        byte[] value = areCovered ? tx.internals().getCovered(key) : tx.get(key);
        page.add(value == null ? null : new KeyValue(key, value));
        bytes += value == null ? 0 : value.length;
      } catch (LargeValueException e) {
        page.add(KeyValue.large(key, e.length()));
      }
    }
    return page;
  }

  /** Shows the entry of each key, or null, with the key's position in the list. */
  public static void forEach(
      Transaction tx, List<byte[]> keys, ObjIntConsumer<@Nullable KeyValue> action) {
    for (int done = 0; done < keys.size(); ) {
      for (KeyValue entry : first(tx, keys.subList(done, keys.size()))) {
        action.accept(entry, done++);
      }
    }
  }
}
