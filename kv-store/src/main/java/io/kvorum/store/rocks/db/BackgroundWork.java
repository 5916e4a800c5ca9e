// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.internal.call.Daemons;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Env;
import org.rocksdb.Priority;
import org.rocksdb.RocksDB;

/*
 * Implementation notes. All databases of a process, also those that the application opens itself,
 * flush and merge on the same threads of RocksDB's, and each open only ensures that there are as
 * many threads as that one database uses. So the slow merge of one database kept all others from
 * merging, and then from flushing, since RocksDB holds a flush back while unmerged files pile up. So
 * each database gets a thread for merges here, up to a limit. A flush is short, and the threads for
 * flushes go by the processors.
 *
 * A JVM that ends joins these threads, so it would wait for the end of a merge, which may take
 * minutes. RocksDB takes up an aborted merge at the next open. The shutdown hook that aborts them
 * goes with the last database: the JVM holds a hook, and so the class loader of an application that
 * was undeployed.
 */

/** The threads on which the open databases flush and merge, and the handling of merges at exit. */
final class BackgroundWork {

  /** Threads for merges of databases of the application's own. */
  private static final int THREADS_FOR_OTHERS = 2;

  private static final int FLUSH_THREADS =
      Math.max(2, Math.min(8, Runtime.getRuntime().availableProcessors() / 2));

  /* At most this many databases merge at the same time; the groups of a node are many, and mostly
   * idle. */
  private static final int MAX_AT_ONCE = 16;

  // Guarded by the class.
  private static final Set<RocksDB> OPEN = new HashSet<>();
  private static @Nullable Thread hook; // registered while a database is open
  private static boolean ending;

  private BackgroundWork() {}

  /** Gives a database that was opened threads of its own. */
  static synchronized void opened(RocksDB db) {
    OPEN.add(db);
    if (hook == null) {
      addHook();
    }
    Env env = Env.getDefault();
    int threads = Math.min(OPEN.size(), MAX_AT_ONCE) + THREADS_FOR_OTHERS;
    env.incBackgroundThreadsIfNeeded(FLUSH_THREADS, Priority.HIGH);
    env.incBackgroundThreadsIfNeeded(threads, Priority.LOW); // merges
    if (env.getBackgroundThreads(Priority.BOTTOM) > 0) { // merges into the last level, if set apart
      env.incBackgroundThreadsIfNeeded(threads, Priority.BOTTOM);
    }
  }

  /**
   * To be called before a close waits for anything: a write that waits for a merge must go on, also
   * while the process ends. Idempotent.
   */
  static synchronized void closing(RocksDB db) {
    if (OPEN.remove(db) && ending) {
      db.resumeAllCompactions();
    }
    if (OPEN.isEmpty() && hook != null) {
      removeHook(hook);
    }
  }

  private static void addHook() {
    Thread thread =
        Daemons.thread("kvorum-end-merges", Daemons.OWN_LOADER, BackgroundWork::endMerges);
    try {
      Runtime.getRuntime().addShutdownHook(thread);
      hook = thread;
    } catch (IllegalStateException e) {
      // the process ends already: too late for a merge to hold it up
    }
  }

  private static void removeHook(Thread thread) {
    hook = null;
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException e) {
      // the process ends already, and the hook finds no database
    }
  }

  /** Aborts all merges and begins no more; flushes, reads and writes go on. */
  static synchronized void endMerges() {
    ending = true;
    OPEN.forEach(RocksDB::abortAllCompactions);
  }
}
