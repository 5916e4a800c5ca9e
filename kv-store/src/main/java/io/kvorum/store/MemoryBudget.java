// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import com.sun.management.OperatingSystemMXBean;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import java.lang.management.ManagementFactory;

/**
 * The memory that a store or a replica may use outside of the user's own objects. By default the
 * budget is an eighth of the machine's memory, or of the container's if that has a limit, but at
 * least {@link #MIN_DERIVED} and at most {@link #MAX_DERIVED}. Each store of a process takes its
 * own budget.
 */
public final class MemoryBudget {

  private static final long MIB = 1L << 20;
  private static final int SHARE_OF_MACHINE = 8;

  /** The memory that a replica of a group of five needs at the default limits. */
  static final long MIN_DERIVED = 320 * MIB;

  /**
   * A cache that is larger pays off only for users who know their data, and these set the budget.
   */
  static final long MAX_DERIVED = 1024 * MIB;

  private MemoryBudget() {}

  /** The budget that is set, or the default for this machine; in bytes. */
  public static long of(StoreOptions options) {
    long set = options.memoryBudget();
    return set == StoreOptions.MEMORY_BUDGET_OF_MACHINE ? derived(machineBytes()) : set;
  }

  static long derived(long machineBytes) {
    return Math.max(MIN_DERIVED, Math.min(machineBytes / SHARE_OF_MACHINE, MAX_DERIVED));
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
              + "; raise memoryBudget or lower maxValueBytes");
    }
    return budget;
  }

  /** The memory of the container if that has a limit, and otherwise of the machine. */
  public static long machineBytes() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  }
}
