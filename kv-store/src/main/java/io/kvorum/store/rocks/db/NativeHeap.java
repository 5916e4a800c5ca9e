// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. glibc gives threads arenas of their own. A block of the cache comes from the
 * arena of the thread that has read it, and goes back there when it is evicted. The arena keeps the
 * memory, and no other arena can use it. So each thread that reads much can come to hold as much as
 * the whole cache. RocksJava has no way to give a cache another allocator.
 *
 * A trim returns the free pages of all arenas. It locks one arena after the other, for all threads
 * of the process, so it runs only when the process has grown. A steady load reuses its arenas, and
 * causes no trim. A growing Java heap causes a few in vain.
 */

/** Returns the memory that malloc keeps to the system. Thread-safe. */
final class NativeHeap {
  private static final Logger LOG = LoggerFactory.getLogger(NativeHeap.class);

  private static final Pattern RESIDENT = Pattern.compile("RssAnon:\\s*(\\d+) kB");

  static final NativeHeap OF_PROCESS =
      new NativeHeap(NativeHeap::residentBytes, NativeHeap::trim, NativeHeap::inThread);

  private final LongSupplier resident;
  private final BooleanSupplier trim;
  private final Executor executor;

  /** Stays set if the process cannot be trimmed. */
  private final AtomicBoolean isBusy = new AtomicBoolean();

  /** The least resident bytes since the last trim. Guarded by {@link #isBusy}. */
  private long least = Long.MAX_VALUE;

  /**
   * @param resident negative if it is not known
   * @param trim returns false if it cannot
   */
  NativeHeap(LongSupplier resident, BooleanSupplier trim, Executor executor) {
    this.resident = resident;
    this.trim = trim;
    this.executor = executor;
  }

  /** Begins a trim if the process has grown by more than these bytes since the last one. */
  void trimIfGrownBy(long bytes) {
    if (!isBusy.compareAndSet(false, true)) {
      return;
    }
    boolean staysBusy = false;
    try {
      long now = resident.getAsLong();
      least = now < 0 ? least : Math.min(least, now);
      if (now >= 0 && now - least > bytes) {
        executor.execute(this::runTrim);
        staysBusy = true;
      }
    } catch (OutOfMemoryError noThread) {
      // The caller is a read or a write, which needs no trim. The next look tries again.
    } finally {
      if (!staysBusy) {
        isBusy.set(false);
      }
    }
  }

  private void runTrim() {
    if (trim.getAsBoolean()) {
      long now = resident.getAsLong();
      least = now < 0 ? least : now;
      isBusy.set(false);
    }
  }

  private static void inThread(Runnable task) {
    Thread thread = new Thread(task, "kvorum-trim");
    thread.setDaemon(true);
    thread.start();
  }

  /* Only Linux has the file. A channel would close itself in a thread that is interrupted. */
  private static long residentBytes() {
    try (InputStream status = new FileInputStream("/proc/self/status")) {
      Matcher line = RESIDENT.matcher(new String(status.readAllBytes(), ISO_8859_1));
      return line.find() ? Long.parseLong(line.group(1)) << 10 : -1;
    } catch (IOException | SecurityException e) {
      return -1;
    }
  }

  private static boolean trim() {
    try {
      Command.run();
      return true;
    } catch (Exception | LinkageError e) {
      LOG.warn(
          "this JVM cannot return unused native memory ({}), so the process may outgrow"
              + " memoryBudget; set the environment variable MALLOC_ARENA_MAX=1",
          e.toString());
      return false;
    }
  }

  /** A class of its own, because a runtime may lack the module java.management. */
  private static final class Command {
    static void run() throws Exception {
      ManagementFactory.getPlatformMBeanServer()
          .invoke(
              new ObjectName("com.sun.management:type=DiagnosticCommand"),
              "systemTrimNativeHeap",
              null,
              null);
    }
  }
}
