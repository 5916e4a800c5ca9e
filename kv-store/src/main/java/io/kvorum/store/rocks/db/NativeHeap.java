// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.api.internal.call.Daemons;
import io.kvorum.store.Platform;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.MBeanServer;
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
 * causes no trim. A growing Java heap causes a few in vain. The JVM reaches no safepoint during a
 * trim, so a garbage collection that begins then stops all threads until the trim has ended.
 *
 * With one arena, any thread reuses an evicted block, and no trim is needed.
 */

/** Returns the memory that malloc keeps to the system. Thread-safe. */
final class NativeHeap {
  private static final Logger LOG = LoggerFactory.getLogger(NativeHeap.class);

  private static final String ADVICE = "set the environment variable MALLOC_ARENA_MAX=1";
  private static final long SLOW_MILLIS = 50;

  /** The first that is found counts. gVisor has only the second, which includes mapped files. */
  private static final List<Pattern> RESIDENT =
      List.of(Pattern.compile("RssAnon:\\s*(\\d+) kB"), Pattern.compile("VmRSS:\\s*(\\d+) kB"));

  static final NativeHeap OF_PROCESS =
      new NativeHeap(
          Platform.HAS_ONE_ARENA ? () -> -1 : NativeHeap::residentBytes,
          NativeHeap::trim,
          NativeHeap::inThread);

  private final LongSupplier resident;
  private final LongSupplier trim;
  private final Executor executor;

  /** Stays set if the process cannot be trimmed. */
  private final AtomicBoolean isBusy = new AtomicBoolean();

  /** The least resident bytes since the last trim. Guarded by {@link #isBusy}. */
  private long least = Long.MAX_VALUE;

  /** Guarded by {@link #isBusy}. */
  private boolean hasBeenSlow;

  /**
   * @param resident negative if it is not known, or if the process needs no trim
   * @param trim returns the milliseconds that it took; negative if it cannot trim
   */
  NativeHeap(LongSupplier resident, LongSupplier trim, Executor executor) {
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
    long millis = trim.getAsLong();
    if (millis < 0) {
      return;
    }
    if (millis >= SLOW_MILLIS && !hasBeenSlow) {
      hasBeenSlow = true;
      LOG.warn(
          "returning unused native memory took {} ms, and can pause the whole JVM for that long;"
              + " to avoid it, {}",
          millis,
          ADVICE);
    }
    long now = resident.getAsLong();
    least = now < 0 ? least : now;
    isBusy.set(false);
  }

  private static void inThread(Runnable task) {
    Daemons.start("kvorum-trim", task);
  }

  /* Only Linux has the file. A channel would close itself in a thread that is interrupted. */
  private static long residentBytes() {
    try (InputStream status = new FileInputStream("/proc/self/status")) {
      return residentBytes(new String(status.readAllBytes(), ISO_8859_1));
    } catch (IOException | SecurityException e) {
      return -1;
    }
  }

  static long residentBytes(String status) {
    for (Pattern field : RESIDENT) {
      Matcher line = field.matcher(status);
      if (line.find()) {
        return Long.parseLong(line.group(1)) << 10;
      }
    }
    return -1;
  }

  private static long trim() {
    try {
      return Command.run();
    } catch (Exception | LinkageError e) {
      LOG.warn(
          "this JVM cannot return unused native memory ({}), so the process may outgrow"
              + " memoryBudget; {}",
          // Without that module, the JDK offers none of its diagnostic commands.
          Platform.HAS_FLIGHT_RECORDER ? e.toString() : "it lacks the module jdk.jfr",
          ADVICE);
      return -1;
    }
  }

  /** A class of its own, because a runtime may lack the module java.management. */
  private static final class Command {
    static long run() throws Exception {
      MBeanServer server = ManagementFactory.getPlatformMBeanServer();
      ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
      var _ = server.getMBeanInfo(commands); // slow at first, but it pauses nobody else
      long start = System.nanoTime();
      server.invoke(commands, "systemTrimNativeHeap", null, null);
      return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    }
  }
}
