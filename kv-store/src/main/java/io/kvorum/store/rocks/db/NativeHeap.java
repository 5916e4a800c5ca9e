// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.api.internal.call.Daemons;
import io.kvorum.store.Platform;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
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
 * causes no trim. A growing Java heap causes a few in vain. A downcall holds no safepoint up,
 * as the JVM's own command for a trim does.
 *
 * With one arena, any thread reuses an evicted block, and no trim is needed.
 */

/** Returns the memory that malloc keeps to the system. Thread-safe. */
final class NativeHeap {
  private static final Logger LOG = LoggerFactory.getLogger(NativeHeap.class);

  /** The first that is found counts. gVisor has only the second, which includes mapped files. */
  private static final List<Pattern> RESIDENT =
      List.of(Pattern.compile("RssAnon:\\s*(\\d+) kB"), Pattern.compile("VmRSS:\\s*(\\d+) kB"));

  static final NativeHeap OF_PROCESS =
      new NativeHeap(
          Platform.HAS_ONE_ARENA ? () -> -1 : NativeHeap::residentBytes,
          NativeHeap::trim,
          NativeHeap::inThread);

  private final LongSupplier resident;
  private final BooleanSupplier trim;
  private final Executor executor;

  /** Stays set if the process cannot be trimmed. */
  private final AtomicBoolean isBusy = new AtomicBoolean();

  /** The least resident bytes since the last trim. Guarded by {@link #isBusy}. */
  private long least = Long.MAX_VALUE;

  /**
   * @param resident negative if it is not known, or if the process needs no trim
   * @param trim returns false if it cannot trim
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
    if (!trim.getAsBoolean()) {
      return;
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
    } catch (IOException _) {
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

  private static boolean trim() {
    try {
      // Loading RocksDB has opened native access for the class path, at the cost of a warning if
      // no option had. A named module would cause a second warning.
      if (!NativeHeap.class.getModule().isNativeAccessEnabled()) {
        throw new IllegalCallerException("add --enable-native-access=io.kvorum.store");
      }
      if (Glibc.MALLOC_TRIM == null) {
        return false; // another C library, which has no arenas
      }
      var _ = (int) Glibc.MALLOC_TRIM.invokeExact(0L);
      return true;
    } catch (Throwable e) {
      LOG.warn("cannot return unused native memory, so the process may outgrow memoryBudget", e);
      return false;
    }
  }

  /** Linked at the first trim. */
  private static final class Glibc {
    static final @Nullable MethodHandle MALLOC_TRIM = link();

    @SuppressWarnings("restricted")
    private static @Nullable MethodHandle link() {
      Linker linker = Linker.nativeLinker();
      var signature = FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG);
      return linker
          .defaultLookup()
          .find("malloc_trim")
          .map(address -> linker.downcallHandle(address, signature))
          .orElse(null);
    }
  }
}
