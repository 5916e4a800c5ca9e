// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.KvMap;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.Transaction;
import io.kvorum.api.TryLaterException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** An entry of a user's map that lives as long as its lease. */
final class Announcement<K, V> implements Renewals.Entry {

  private final KvMap<K, V> map;
  private final K key;
  private final V value;
  private final Duration timeToLive;

  Announcement(KvMap<K, V> map, K key, V value, Duration timeToLive) {
    this.map = map;
    this.key = key;
    this.value = value;
    this.timeToLive = timeToLive;
  }

  /** Whether another entry of the lease announces the same key. */
  boolean replaces(Renewals.Entry entry) {
    return entry instanceof Announcement<?, ?> other
        && Objects.deepEquals(key, other.key)
        && map.prefix().equals(other.map.prefix());
  }

  @Override
  public boolean renew(Transaction tx) {
    return unlessRefused(
        () ->
            map.in(tx).putIfAbsent(key, value, timeToLive) == null
                || map.in(tx).replace(key, value, value, timeToLive));
  }

  @Override
  public void leave(Transaction tx) {
    boolean unused = unlessRefused(() -> map.in(tx).remove(key, value));
  }

  /* The transaction is shared with the locks of the lease, so only trouble of the store ends it. */
  private static boolean unlessRefused(BooleanSupplier write) {
    try {
      return write.getAsBoolean();
    } catch (TryLaterException | ReadTimestampCompactedException | StoreFailedException e) {
      throw e;
    } catch (RuntimeException e) {
      return false; // the guard has fallen, or the value is another program's
    }
  }

  @Override
  public void renewed(long until) {}

  /** It is put again, however late. */
  @Override
  public long until() {
    return System.nanoTime() + Long.MAX_VALUE / 2;
  }

  @Override
  public void lost() {}
}
