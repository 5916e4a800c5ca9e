// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.StoreInternals;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The sets of workers that are lost together, because they use the same node or client. A job of
 * any of their queues may be the cause. Thread-safe.
 */
public final class ProcessWorkers {

  /** Its lock is held for each join and leave. */
  private static final IdentityHashMap<Object, ProcessWorkers> ALL = new IdentityHashMap<>();

  private final Object owner;
  private final Set<String> ids = ConcurrentHashMap.newKeySet();
  private final AtomicReference<@Nullable String> suspectHolder = new AtomicReference<>();

  private ProcessWorkers(Object owner) {
    this.owner = owner;
  }

  public static ProcessWorkers join(ReplicatedKv kv, String id) {
    Object owner = StoreInternals.of(kv).owner();
    synchronized (ALL) {
      ProcessWorkers process = ALL.computeIfAbsent(owner, ProcessWorkers::new);
      process.ids.add(id);
      return process;
    }
  }

  public void leave(String id) {
    releaseSuspect(id);
    synchronized (ALL) {
      ids.remove(id);
      if (ids.isEmpty()) {
        ALL.remove(owner);
      }
    }
  }

  public boolean hasSeveral() {
    return ids.size() > 1;
  }

  /**
   * Takes or keeps the right to hold a {@linkplain JobDetails#isSuspect suspect}, if it is free.
   */
  public boolean reserveSuspect(String id) {
    return id.equals(suspectHolder.updateAndGet(holder -> holder == null ? id : holder));
  }

  public void releaseSuspect(String id) {
    suspectHolder.updateAndGet(holder -> id.equals(holder) ? null : holder);
  }
}
