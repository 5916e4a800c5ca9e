// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.StoreFailedException;
import io.kvorum.store.rocks.db.LookupCosts;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The generation in force of an open store: which calls may use it concurrently, how it is
 * replaced, and how it ends (R5, R6, R7).
 *
 * <p>Lock order: write mutex, replacement, users. The engine changes under all three.
 */
final class LiveEngine implements AutoCloseable {

  // Immutable after construction.
  private final Generations generations;
  private final DatabaseUsers users;
  private final WriteMutex mutex;
  private final TombstoneWriter tombstones;
  private final ColdKeys coldKeys;

  /** Held while the content is being replaced: a close waits for that. */
  private final ReentrantLock replacement = new ReentrantLock();

  /** Replaced under the write mutex, while the database has no user. */
  private volatile Engine engine;

  private volatile Consumer<StoreFailedException> failureListener = failure -> {};

  LiveEngine(Path directory, Generations generations, Engine engine, TombstoneWriter.Pace pace) {
    this.generations = generations;
    this.engine = engine;
    this.users = new DatabaseUsers("the store in " + directory);
    this.mutex = new WriteMutex(users);
    this.tombstones = new TombstoneWriter(this, String.valueOf(directory.getFileName()), pace);
    this.coldKeys = new ColdKeys(this, new LookupCosts(), generations.prefetcher());
    engine.database().reportTo(coldKeys.costs());
    engine.writesUnder(mutex);
  }

  /** Only for a user of the database. */
  Engine get() {
    return engine;
  }

  TombstoneWriter tombstones() {
    return tombstones;
  }

  ColdKeys coldKeys() {
    return coldKeys;
  }

  DatabaseUsers users() {
    return users;
  }

  /** Becomes a user of a store that works. */
  void enter() {
    users.enter();
    try {
      engine.checkWorking();
    } catch (RuntimeException e) {
      users.exit();
      throw e;
    }
  }

  void exit() {
    users.exit();
  }

  /** Throws what {@link #enter} would, without becoming a user. */
  void checkUsable() {
    if (users.isClosed()) {
      throw users.closedException();
    }
    engine.checkWorking();
  }

  /** Runs as a user of the database. */
  <T> T reading(Supplier<T> action) {
    enter();
    try {
      return action.get();
    } finally {
      exit();
    }
  }

  /** Runs as a user of the database, on a store that may have failed. */
  <T> T looking(Supplier<T> action) {
    users.enter();
    try {
      return action.get();
    } finally {
      exit();
    }
  }

  /** Runs as a user of the database, as the only writer. */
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
    users.enter(); // not enter(): a store that has failed is what this is about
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
      if (users.isClosed()) {
        throw users.closedException();
      }
      engine.checkWorking();
      Engine next = build.get();
      next.database().reportTo(coldKeys.costs());
      next.writesUnder(mutex);
      engine.database().closing();
      users.exclusively(() -> {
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

  /** Waits for all users and a replacement; idempotent. */
  @Override
  public void close() {
    replacement.lock(); // not the write mutex: an unended raft batch may hold that
    try {
      engine.database().closing();
      users.close(() -> {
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
