// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Mutation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Walks a run's own writes and the pending writes side by side; an own write wins. It looks only at
 * those that it passes, so a short scan is cheap in a range with many writes.
 */
final class LastWrites {

  private final Comparator<byte[]> order;
  private final Iterator<Mutation> ownWrites;
  private final Iterator<byte[]> pendingKeys;
  private final Function<byte[], @Nullable Mutation> pendingWrite;
  private @Nullable Mutation own;
  private byte @Nullable [] pending;

  /**
   * @param pendingKeys in the direction of the walk
   * @param pendingWrite what the pending writes make of a key; null if they leave it as it is
   */
  LastWrites(
      NavigableMap<byte[], Mutation> ownWrites,
      Iterator<byte[]> pendingKeys,
      Function<byte[], @Nullable Mutation> pendingWrite,
      boolean reverse) {
    this.order = reverse ? (a, b) -> Arrays.compareUnsigned(b, a) : Arrays::compareUnsigned;
    this.ownWrites = (reverse ? ownWrites.descendingMap() : ownWrites).values().iterator();
    this.pendingKeys = pendingKeys;
    this.pendingWrite = pendingWrite;
    this.own = nextOf(this.ownWrites);
    this.pending = nextOf(this.pendingKeys);
  }

  /** The last write of the next key; null at the end. */
  @Nullable Mutation next() {
    while (pending != null && (own == null || order.compare(pending, own.key()) < 0)) {
      Mutation write = passPending(pending);
      if (write != null) {
        return write;
      }
    }
    Mutation write = own;
    if (write != null && pending != null && Arrays.equals(pending, write.key())) {
      pending = nextOf(pendingKeys);
    }
    own = nextOf(ownWrites);
    return write;
  }

  /** All that {@link #next} would still return. */
  List<Mutation> rest() {
    List<Mutation> rest = new ArrayList<>();
    for (Mutation write = next(); write != null; write = next()) {
      rest.add(write);
    }
    return rest;
  }

  private @Nullable Mutation passPending(byte[] key) {
    pending = nextOf(pendingKeys);
    return pendingWrite.apply(key);
  }

  private static <T> @Nullable T nextOf(Iterator<T> items) {
    return items.hasNext() ? items.next() : null;
  }
}
