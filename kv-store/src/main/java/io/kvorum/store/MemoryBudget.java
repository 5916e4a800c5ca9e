// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import com.sun.management.OperatingSystemMXBean;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import java.lang.management.ManagementFactory;

/**
 * The memory that a store or a replica may use outside of the user's own objects. By default the
 * budget is an eighth of the machine's memory, or of the container's if that has a limit, but at
 * least {@link #MIN_DERIVED} and at most {@link #MAX_DERIVED}. It shrinks to what fits beside the
 * heap. Each store of a process takes its own budget.
 */
public final class MemoryBudget {

  private static final long MIB = 1L << 20;
  private static final int SHARE_OF_MACHINE = 8;

  /** The memory that a replica of a group of five needs at the default limits. */
  public static final long MIN_DERIVED = 320 * MIB;

  /**
   * A cache that is larger pays off only for users who know their data, and these set the budget.
   */
  static final long MAX_DERIVED = 1024 * MIB;

  /** What the JVM takes besides its heap. */
  private static final long JVM_BYTES = 256 * MIB;

  /** Resident bytes for each byte of the budget, by the rule of docs/operating.md. */
  private static final double RESIDENT = Platform.HAS_ONE_ARENA ? 1.25 : 2;

  private MemoryBudget() {}

  /** The budget that is set, or the default for this machine; in bytes. */
  public static long of(StoreOptions options) {
    long set = options.memoryBudget();
    return set == StoreOptions.MEMORY_BUDGET_OF_MACHINE ? derived(machineBytes(), fitting()) : set;
  }

  static long derived(long machineBytes, long fitting) {
    long share = Math.max(MIN_DERIVED, Math.min(machineBytes / SHARE_OF_MACHINE, MAX_DERIVED));
    return Math.min(share, fitting);
  }

  /** The largest budget that fits the container or machine, beside this JVM and its heap. */
  public static long fitting() {
    return fitting(machineBytes(), Runtime.getRuntime().maxMemory(), RESIDENT);
  }

  static long fitting(long machineBytes, long heapBytes, double resident) {
    return Math.max(0, (long) ((machineBytes - heapBytes - JVM_BYTES) / resident));
  }

  /** Says how much {@linkplain #fitting fits}, and how to make room. */
  public static String room() {
    return "this container or machine of "
        + machineBytes() / MIB
        + " MiB has room for a memoryBudget of "
        + fitting() / MIB
        + " MiB beside a heap of "
        + Runtime.getRuntime().maxMemory() / MIB
        + " MiB; add memory, or lower -Xmx";
  }

  /** The end of the message for a budget that is too small. */
  public static String origin(StoreOptions options) {
    return options.memoryBudget() == StoreOptions.MEMORY_BUDGET_OF_MACHINE
        ? ". This budget is the default: " + room()
        : "";
  }

  /**
   * The smallest budget of one store: three of the longest values, and 8 MiB. With this budget the
   * memtables fit even when each has taken one longest value past its size.
   */
  public static long lowestForStore(int maxValueBytes) {
    return StoreOptions.LOWEST_MEMORY_BUDGET + 3L * maxValueBytes;
  }

  /**
   * The budget of one store.
   *
   * @throws InvalidArgumentException if it is too small for the longest value
   */
  public static long ofStore(StoreOptions options) {
    long budget = of(options);
    long lowest = lowestForStore(options.maxValueBytes());
    if (budget < lowest) {
      throw new InvalidArgumentException(
          "memoryBudget is "
              + budget
              + ", but at least "
              + lowest
              + " bytes are needed for maxValueBytes "
              + options.maxValueBytes()
              + "; raise memoryBudget or lower maxValueBytes"
              + origin(options));
    }
    return budget;
  }

  /** The memory of the container if that has a limit, and otherwise of the machine. */
  public static long machineBytes() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  }
}
