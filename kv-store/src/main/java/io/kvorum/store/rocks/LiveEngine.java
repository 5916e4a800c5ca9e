// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.StoreFailedException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The generation in force of an open store: which calls may use it concurrently, how it is
 * replaced, and how it ends (R5, R6, R7).
 *
 * <p>Lock order: write mutex, replacement, leases. The engine changes under all three.
 */
final class LiveEngine implements AutoCloseable {

  // Immutable after construction.
  private final Generations generations;
  private final Leases leases;
  private final WriteMutex mutex;
  private final TombstoneWriter tombstones;

  /** Held while the content is being replaced: a close waits for that. */
  private final ReentrantLock replacement = new ReentrantLock();

  /** Replaced under the write mutex, with no lease out. */
  private volatile Engine engine;

  private volatile Consumer<StoreFailedException> failureListener = failure -> {};

  /** Owns both from now on. */
  LiveEngine(Path directory, Generations generations, Engine engine) {
    this(directory, generations, engine, TombstoneWriter.Pace.USUAL);
  }

  LiveEngine(Path directory, Generations generations, Engine engine, TombstoneWriter.Pace pace) {
    this.generations = generations;
    this.engine = engine;
    this.leases = new Leases("the store in " + directory);
    this.mutex = new WriteMutex(leases);
    this.tombstones = new TombstoneWriter(this, String.valueOf(directory.getFileName()), pace);
  }

  /** To be used under a lease. */
  Engine get() {
    return engine;
  }

  TombstoneWriter tombstones() {
    return tombstones;
  }

  Leases leases() {
    return leases;
  }

  /** Takes a lease on a store that works. */
  void enter() {
    leases.enter();
    try {
      engine.checkWorking();
    } catch (RuntimeException e) {
      leases.exit();
      throw e;
    }
  }

  void exit() {
    leases.exit();
  }

  /** Throws what {@link #enter} would, and takes no lease. */
  void checkUsable() {
    if (leases.isClosed()) {
      throw leases.closedException();
    }
    engine.checkWorking();
  }

  /** Runs under a lease. */
  <T> T reading(Supplier<T> action) {
    enter();
    try {
      return action.get();
    } finally {
      exit();
    }
  }

  /** Runs under a lease, on a store that may have failed. */
  <T> T looking(Supplier<T> action) {
    leases.enter();
    try {
      return action.get();
    } finally {
      exit();
    }
  }

  /** Runs under a lease, as the only writer. */
  <T> T writing(Supplier<T> action) {
    mutex.lock();
    try {
      return reading(action);
    } finally {
      mutex.unlock();
    }
  }

  /** As {@link #writing}, but stays the writer until {@link #endWriting} if the action returns. */
  <T> T beginWriting(Supplier<T> action) {
    mutex.lock();
    try {
      return reading(action);
    } catch (RuntimeException | Error e) { // such as too little memory for NewestCache
      mutex.unlock();
      throw e;
    }
  }

  void endWriting() {
    mutex.unlock();
  }

  /** Whether this thread is the only writer now. */
  boolean isWriting() {
    return mutex.isHeld();
  }

  /** Refuses a thread that is the only writer now. */
  void checkNotWriting() {
    mutex.checkNotHeld();
  }

  /**
   * The listener is told of the first failure, at once when there was one; also of later
   * generations.
   */
  void onFailure(Consumer<StoreFailedException> listener) {
    leases.enter(); // not enter(): a store that has failed is what this is about
    try {
      failureListener = listener;
      engine.onFailure(listener);
    } finally {
      exit();
    }
  }

  /**
   * Builds the next generation beside the generation in force, then puts the new generation in
   * force.
   */
  void replace(Supplier<Engine> build) {
    mutex.lock();
    replacement.lock();
    try {
      if (leases.isClosed()) {
        throw leases.closedException();
      }
      engine.checkWorking();
      Engine next = build.get();
      engine.database().closing();
      leases.exclusively(
          () -> {
            Engine old = engine;
            engine = next;
            next.onFailure(failureListener);
            old.discard();
          });
      tombstones.resume();
      generations.deleteOthers();
    } finally {
      replacement.unlock();
      mutex.unlock();
    }
  }

  /** Whether this thread is inside {@link #replace}. */
  boolean isReplacing() {
    return replacement.isHeldByCurrentThread();
  }

  /** Waits for all leases and a replacement; idempotent. */
  @Override
  public void close() {
    replacement.lock(); // not the write mutex: an unended raft batch may hold that
    try {
      engine.database().closing();
      leases.close(
          () -> {
            try {
              engine.close();
            } finally {
              if (engine.isClosed()) {
                generations.close();
              }
            }
          });
    } finally {
      replacement.unlock();
    }
    tombstones.awaitEnd();
  }
}
