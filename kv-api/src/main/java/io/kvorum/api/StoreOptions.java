// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.KvorumJars;
import io.kvorum.api.internal.call.Preconditions;
import org.jspecify.annotations.Nullable;

/**
 * Settings of one store, immutable.
 *
 * <pre>{@code
 * StoreOptions options =
 *     StoreOptions.defaults()
 *         .withFsmSyncMode(SyncMode.NOWAL) // the Raft log brings back what is not flushed
 *         .withFlushSchedule(new FlushSchedule(64 << 20, 200_000, Duration.ofSeconds(10)))
 *         .withMemoryBudget(256 << 20);
 * }</pre>
 *
 * @param fsmSyncMode how durable writes of the raft family are; null: the system property {@value
 *     #FSM_SYNC_MODE_PROPERTY}, else the environment variable {@value #FSM_SYNC_MODE_ENV}, else
 *     {@link SyncMode#SYNC}
 * @param maxValueBytes longest value that may be written, in bytes, 1 to 1 GiB; a replica takes at
 *     most 256 MiB. The replica that receives a write enforces its own limit; the others apply
 *     every value that this replica accepted. The limit also bounds the log entries that a replica
 *     can receive, so raise it on every replica before you write longer values. In a small
 *     container, a replica with the default budget lowers the default, to 1 MiB
 * @param memoryBudget memory for block cache, memtables, and a cache of the versions written last,
 *     together, in bytes. The cache of versions is on the heap: at most a sixteenth of the budget,
 *     a 32nd of the heap, and 32 MiB. {@link #MEMORY_BUDGET_OF_MACHINE}: an eighth of the memory of
 *     the machine, or of the container if the container has a limit, but at least 320 MiB and at
 *     most 1 GiB; less if no more fits beside the heap. The budget must hold three of the longest
 *     values and 8 MiB more. A replica splits one budget over both of its stores and Raft's
 *     buffers. The in-memory store does not use the budget
 * @param flushSchedule when memory is written to disk in {@link SyncMode#NOWAL}
 */
public record StoreOptions(
    @Nullable SyncMode fsmSyncMode,
    int maxValueBytes,
    long memoryBudget,
    FlushSchedule flushSchedule) {

  /** The environment variable that names the sync mode. */
  public static final String FSM_SYNC_MODE_ENV = "FSM_SYNC_MODE";

  /** The system property that names the sync mode; it takes precedence over the environment. */
  public static final String FSM_SYNC_MODE_PROPERTY = "kvorum.fsm.sync.mode";

  /** Default of {@link #maxValueBytes}. */
  public static final int DEFAULT_MAX_VALUE_BYTES = 16 * 1024 * 1024;

  /** Default of {@link #memoryBudget}: derived from the machine when a store opens. */
  public static final long MEMORY_BUDGET_OF_MACHINE = 0;

  /** The lowest {@link #memoryBudget} that can be set. */
  public static final long LOWEST_MEMORY_BUDGET = 8L * 1024 * 1024;

  /** The highest {@link #maxValueBytes} that can be set. */
  public static final int HIGHEST_MAX_VALUE_BYTES = 1024 * 1024 * 1024;

  private static final StoreOptions DEFAULTS =
      new StoreOptions(
          null, DEFAULT_MAX_VALUE_BYTES, MEMORY_BUDGET_OF_MACHINE, FlushSchedule.defaults());

  public StoreOptions {
    Preconditions.notNull(flushSchedule, "flushSchedule");
    if (maxValueBytes < 1 || maxValueBytes > HIGHEST_MAX_VALUE_BYTES) {
      throw new InvalidArgumentException(
          "maxValueBytes is "
              + maxValueBytes
              + ", but must be between 1 and "
              + HIGHEST_MAX_VALUE_BYTES);
    }
    if (memoryBudget != MEMORY_BUDGET_OF_MACHINE && memoryBudget < LOWEST_MEMORY_BUDGET) {
      throw new InvalidArgumentException(
          "memoryBudget is " + memoryBudget + ", but must be at least " + LOWEST_MEMORY_BUDGET);
    }
  }

  /**
   * Returns the defaults: the sync mode from the system property or the environment, values up to
   * 16 MiB, and a memory budget derived from the machine.
   */
  public static StoreOptions defaults() {
    KvorumJars.check(); // the builder of an older kv-raft calls this
    return DEFAULTS;
  }

  /**
   * Returns a copy with this sync mode, which overrides the system property and the environment.
   */
  public StoreOptions withFsmSyncMode(SyncMode mode) {
    return new StoreOptions(mode, maxValueBytes, memoryBudget, flushSchedule);
  }

  /** Returns a copy with this size limit for values. */
  public StoreOptions withMaxValueBytes(int bytes) {
    return new StoreOptions(fsmSyncMode, bytes, memoryBudget, flushSchedule);
  }

  /**
   * Returns a copy with this memory budget, in bytes; {@link #MEMORY_BUDGET_OF_MACHINE} is allowed.
   */
  public StoreOptions withMemoryBudget(long bytes) {
    return new StoreOptions(fsmSyncMode, maxValueBytes, bytes, flushSchedule);
  }

  /** Returns a copy with this flush schedule for {@link SyncMode#NOWAL}. */
  public StoreOptions withFlushSchedule(FlushSchedule schedule) {
    return new StoreOptions(fsmSyncMode, maxValueBytes, memoryBudget, schedule);
  }
}
