// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.lock.LockKeys;
import java.util.List;

/** The keys of one read. Arrays and lists are not copied, and must not change. */
public sealed interface ReadKeys {

  static ReadKeys all() {
    return Ranges.ALL;
  }

  static ReadKeys of(byte[] key) {
    return new Points(List.of(key));
  }

  static ReadKeys of(KeyRange range) {
    return new Range(range);
  }

  /** The keys of a get. */
  record Points(List<byte[]> keys) implements ReadKeys {
    @Override
    public List<KeyRange> ranges() {
      return keys.stream().map(KeyRange::only).toList();
    }

    @Override
    public boolean meet(Footprint changes) {
      for (byte[] key : keys) {
        if (changes.touches(key)) {
          return true;
        }
      }
      return false;
    }

    @Override
    public boolean nameLock() {
      for (byte[] key : keys) {
        if (LockKeys.contains(key)) {
          return true;
        }
      }
      return false;
    }
  }

  /** The keys of a scan. */
  record Range(KeyRange range) implements ReadKeys {
    @Override
    public List<KeyRange> ranges() {
      return List.of(range);
    }
  }

  /** The keys of a snapshot for several reads. */
  record Ranges(List<KeyRange> ranges) implements ReadKeys {
    private static final Ranges ALL = new Ranges(List.of(KeyRange.all()));
  }

  List<KeyRange> ranges();

  default boolean contain(byte[] key) {
    return ranges().stream().anyMatch(range -> range.contains(key));
  }

  /** Whether a command names some of these keys. */
  default boolean meet(Footprint changes) {
    return ranges().stream().anyMatch(changes::touches);
  }

  /** Whether the read asks for a lock. A wider scan that passes the locks does not. */
  default boolean nameLock() {
    return ranges().stream()
        .map(KeyRange::start)
        .anyMatch(start -> start != null && LockKeys.contains(start));
  }
}
