// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Knows whether any node or client is open in this JVM. Work that waits for a wrapper to lead to an
 * open store needs no thread while none is. Thread-safe.
 */
public final class OpenStores {

  /** Stands for one node or client, and does not keep it on the heap. */
  public static final class Entry {
    private Entry() {}

    /** May be repeated. */
    public void close() {
      synchronized (LOCK) {
        OPEN.remove(this);
      }
    }
  }

  private static final Object LOCK = new Object();

  // Guarded by LOCK.
  private static final Set<Entry> OPEN = new HashSet<>();
  private static final Set<Runnable> WAITING = new LinkedHashSet<>();

  private OpenStores() {}

  /** Notes that a node or client has opened, and runs the waiting tasks in this thread. */
  public static Entry opened() {
    Entry entry = new Entry();
    List<Runnable> due;
    synchronized (LOCK) {
      OPEN.add(entry);
      due = List.copyOf(WAITING);
      WAITING.clear();
    }
    due.forEach(Runnable::run);
    return entry;
  }

  public static boolean isNoneOpen() {
    synchronized (LOCK) {
      return OPEN.isEmpty();
    }
  }

  /**
   * Leaves a task to the next node or client that opens. Returns false, and does nothing, if one is
   * open now.
   *
   * @param task must neither wait nor throw
   */
  public static boolean deferIfNoneIsOpen(Runnable task) {
    synchronized (LOCK) {
      if (OPEN.isEmpty()) {
        WAITING.add(task);
      }
      return OPEN.isEmpty();
    }
  }

  /** Forgets a deferred task, if it still waits. */
  public static void cancel(Runnable task) {
    synchronized (LOCK) {
      WAITING.remove(task);
    }
  }
}
