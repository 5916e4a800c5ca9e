// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.HoldersRecord;
import io.kvorum.fsm.wire.Commands;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that may hold a read lease of an earlier leader, by this replica's log: those that
 * the store names, and those that any unapplied entry names. Thread-safe; a question reads no
 * store.
 */
public final class NamedHolders {
  private final StoreReader store;
  private final NavigableMap<Long, Set<String>> unapplied = new TreeMap<>(); // guarded by this
  private @Nullable List<String> stored; // guarded by this; null while the store is replaced

  public NamedHolders(StoreReader store) {
    this.store = store;
  }

  /** Empty if they are not known, so that any replica may hold a lease. */
  public synchronized Optional<Set<String>> all() {
    if (stored == null) {
      return Optional.empty();
    }
    Set<String> all = new TreeSet<>(stored);
    unapplied.values().forEach(all::addAll);
    return Optional.of(all);
  }

  /** Notes an entry of the log. One that is truncated counts until its index is applied. */
  public void note(long index, ByteString logData) {
    List<String> named = Commands.leaseHolders(logData);
    if (named != null) {
      synchronized (this) {
        unapplied.computeIfAbsent(index, first -> new TreeSet<>()).addAll(named);
      }
    }
  }

  /** The store has applied the log up to this index. For the thread that applies. */
  public void applied(long index) {
    if (hasEntriesUpTo(index)) {
      restart(index);
    }
  }

  private synchronized boolean hasEntriesUpTo(long index) {
    return stored != null && unapplied.floorKey(index) != null;
  }

  /** A checkpoint is about to replace the log and the store. */
  public synchronized void pause() {
    stored = null;
  }

  /** As {@link #applied}, after the store was opened or replaced. */
  public void restart(long index) {
    List<String> named = HoldersRecord.of(store);
    synchronized (this) {
      stored = named;
      unapplied.headMap(index, true).clear();
    }
  }
}
