// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One native object that is open: a database, an iterator, a pinned view. All are counted, and kept
 * with the stack that opened them if that is asked for. Thread-safe.
 */
public final class NativeHandle {

  /** The system property that has the handles kept. */
  public static final String LEAK_DETECTION_PROPERTY = "kvorum.leak.detection";

  /** Whether the handles are kept. */
  public static final boolean DETECTING = Boolean.getBoolean(LEAK_DETECTION_PROPERTY);

  private static final AtomicLong COUNT = new AtomicLong();
  private static final Set<NativeHandle> KEPT = ConcurrentHashMap.newKeySet();

  private final String what;
  private final @Nullable Throwable openedAt;
  private final AtomicBoolean closed = new AtomicBoolean();

  private NativeHandle(String what) {
    this.what = what;
    this.openedAt = DETECTING ? new Throwable(what + " opened here") : null;
  }

  /** Called by the owner of a newly opened object; the owner closes the handle with that object. */
  public static NativeHandle opened(String what) {
    COUNT.incrementAndGet();
    NativeHandle handle = new NativeHandle(what);
    if (DETECTING) {
      KEPT.add(handle);
    }
    return handle;
  }

  /** How many handles are open. */
  public static long count() {
    return COUNT.get();
  }

  /** The open handles, if handles are kept. */
  public static List<NativeHandle> kept() {
    return List.copyOf(KEPT);
  }

  /** The kind of object. */
  public String what() {
    return what;
  }

  /** Carries the stack that opened the object, if handles are kept. */
  public Throwable openedAt() {
    return openedAt == null ? new Throwable(what) : openedAt;
  }

  /** Idempotent. */
  public void closed() {
    if (closed.compareAndSet(false, true)) {
      COUNT.decrementAndGet();
      KEPT.remove(this);
    }
  }
}
