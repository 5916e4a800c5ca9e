// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.StackReserve;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * R7: the current users of the database, and the objects that depend on it. Each call counts as a
 * user while it touches native memory; a thread that closes or replaces the database waits for all
 * users first and closes the registered objects. Thread-safe.
 */
final class DatabaseUsers {

  private final String name;
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
  private final Set<Pinned> pinned = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  DatabaseUsers(String name) {
    this.name = name;
  }

  /** An open object that must be released before the database is. */
  interface Pinned {

    /**
     * Called at most once, by any thread. Unless the database is being closed or replaced, another
     * thread may be inside a call of this object, and the release must wait for that call.
     */
    void release();
  }

  /** Becomes a user. */
  void enter() {
    StackReserve.checkStep();
    Blocking.lock(lock.readLock());
    if (closed) {
      lock.readLock().unlock();
      throw closedException();
    }
  }

  /** Becomes a user, unless the database is being closed or replaced; it may be closed already. */
  boolean tryEnter() {
    StackReserve.checkStep();
    return lock.readLock().tryLock();
  }

  /** Becomes a user, unless the database is closed or a thread waits to close or replace it. */
  boolean tryEnterLast() {
    if (lock.hasQueuedThreads() || !tryEnter()) {
      return false;
    } else if (closed) {
      exit();
      return false;
    }
    return true;
  }

  /**
   * Becomes a user again after a break, also when the database was closed or replaced meanwhile:
   * the caller checks its object before touching it.
   */
  void reenter() {
    Blocking.lock(lock.readLock());
  }

  /** Stops being a user. */
  void exit() {
    lock.readLock().unlock();
  }

  boolean isClosed() {
    return closed;
  }

  IllegalStateException closedException() {
    return new IllegalStateException(name + " is closed");
  }

  /** For a user of the database: registers an object that is to be released with the database. */
  void register(Pinned thing) {
    pinned.add(thing);
  }

  /** Releases one object early; does nothing if it was released already. */
  void release(Pinned thing) {
    StackReserve.checkRelease();
    Blocking.lock(lock.readLock());
    try {
      if (pinned.remove(thing)) {
        thing.release();
      }
    } finally {
      lock.readLock().unlock();
    }
  }

  /** A thread that is a user itself would wait for itself. */
  private void refuseFromInside() {
    if (lock.getReadHoldCount() > 0) {
      throw new IllegalStateException(
          "cannot close "
              + name
              + " or replace its content from inside one of its calls, such as a callback; try"
              + " again after the call returns");
    }
  }

  /** Waits for all users, releases everything registered, then runs the action alone. */
  void exclusively(Runnable action) {
    refuseFromInside();
    lock.writeLock().lock();
    try {
      if (closed) {
        throw closedException();
      }
      releaseAll();
      action.run();
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** As {@link #exclusively}, for the last time; nothing when closed already. */
  void close(Runnable action) {
    refuseFromInside();
    lock.writeLock().lock();
    try {
      if (!closed) {
        closed = true;
        releaseAll();
        action.run();
      }
    } finally {
      lock.writeLock().unlock();
    }
  }

  private void releaseAll() {
    for (Pinned thing : List.copyOf(pinned)) {
      if (pinned.remove(thing)) {
        thing.release();
      }
    }
  }
}
