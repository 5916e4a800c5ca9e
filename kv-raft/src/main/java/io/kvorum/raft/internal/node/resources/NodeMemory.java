// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.client.group.WriteLimits;
import io.kvorum.store.MemoryBudget;
import java.util.Optional;

/**
 * How a replica spends its memory budget, in bytes:
 *
 * <pre>
 * inFlight       := maxInFlight's bytes                         commands on their way, on the heap
 * logBuffer      := maxEntryBytes + 64 KiB                      of the log's writer, direct memory
 * appendBuffers  := (members - 1) * maxEntryBytes               one for each follower
 * segmentCache   := budget / 16, from 2 to 8 segments of 4 MiB  of all Raft logs, on the heap
 * local          := budget / 16, at least what a store needs    the node-local store
 * store          := what is left, at least what a store needs   the replicated store
 * </pre>
 *
 * <p>A smaller group may grow, so it gets the append buffers of three members, as far as the store
 * can spare them.
 *
 * <p>The first three parts follow from limits the user set, so a budget that cannot hold them
 * beside two stores is refused. These parts are the leader's; a follower has in their place two
 * appends that it has not answered, and the entries that it has appended and not applied, which
 * {@code Backlog} limits. Not included: the direct memory in which gRPC keeps bytes on their way
 * through a socket. That pool belongs to the JVM, not to a replica, and has a bound of its own,
 * {@code -XX:MaxDirectMemorySize}.
 *
 * <p>A default budget shrinks to the room beside the heap of a small container. Then the writes in
 * flight give way first. Next the parts on the heap leave the budget, since the heap has its room
 * already. Last, the longest value and write shrink. The longest entry stays, so such a replica can
 * still follow any other.
 */
public record NodeMemory(
    long inFlight, long logBuffer, long appendBuffers, long segmentCache, long local, long store) {

  private static final long MIN_IN_FLIGHT = 20L << 20;

  /** Each thread that has copied a value leaves about two of them in its arena of malloc. */
  private static final int SMALL_VALUE_BYTES = 1 << 20;

  /** The steps of an index build or a removal must still fit. */
  private static final int SMALL_WRITE_BYTES = 4 << 20;

  private static final int SMALL_SHARE = 16;
  private static final long MIN_SEGMENT_CACHE = 2L * NodeSettings.SEGMENT_BYTES;
  private static final long MAX_SEGMENT_CACHE = 8L * NodeSettings.SEGMENT_BYTES;

  /**
   * The split of the budget in the settings.
   *
   * @throws InvalidArgumentException if it is too little for the limits in the settings
   */
  public static NodeMemory of(GroupSettings settings) {
    StoreOptions options = settings.node().storeOptions();
    long budget = MemoryBudget.of(options);
    long inFlight = settings.node().maxBytes();
    int entry = settings.maxEntryBytes();
    long logBuffer = settings.logBufferBytes();
    long appendBuffers = (settings.members().size() - 1L) * entry;
    long cache = segmentCache(budget);
    long lowest = MemoryBudget.lowestForStore(options.maxValueBytes());
    long local = local(budget, lowest);
    long fixed = logBuffer + appendBuffers + inFlight; // negative on overflow
    if (fixed < 0 || budget - cache - local - lowest < fixed) {
      long store = budget - logBuffer - local;
      if (lacking(options) == 0 || inFlight > defaultInFlight(options) || store < lowest) {
        throw refused(settings, budget, leastBudget(fixed, lowest));
      }
      return new NodeMemory(inFlight, logBuffer, appendBuffers, cache, local, store);
    }
    long store = budget - fixed - cache - local;
    long toGrow = Math.max(0, Math.min(2L * entry - appendBuffers, store - lowest));
    return new NodeMemory(
        inFlight, logBuffer, appendBuffers + toGrow, cache, local, store - toGrow);
  }

  /** Lowers the default of the longest value if a default budget cannot hold it. */
  public static StoreOptions fitted(StoreOptions options) {
    return isSmall(options) && options.maxValueBytes() == StoreOptions.DEFAULT_MAX_VALUE_BYTES
        ? options.withMaxValueBytes(SMALL_VALUE_BYTES)
        : options;
  }

  /** The longest command that a replica submits. */
  public static int maxSubmittedBytes(GroupSettings settings) {
    StoreOptions options = settings.node().storeOptions();
    if (!isSmall(options)) {
      return settings.maxCommandBytes();
    }
    int values = Math.max(SMALL_WRITE_BYTES, options.maxValueBytes());
    return Math.min(values + WriteLimits.COMMAND_SLACK_BYTES, settings.maxCommandBytes());
  }

  /** Whether the budget is a default that cannot hold values of the default length. */
  private static boolean isSmall(StoreOptions options) {
    int value = StoreOptions.DEFAULT_MAX_VALUE_BYTES;
    long fixed = MIN_IN_FLIGHT + GroupSettings.logBufferBytes(value);
    return lacking(options) > 0
        && MemoryBudget.of(options) < leastBudget(fixed, MemoryBudget.lowestForStore(value));
  }

  /** Names the limits of a node whose default budget has shrunk. */
  public static Optional<String> shrunk(NodeSettings node) {
    return lacking(node.storeOptions()) == 0
        ? Optional.empty()
        : Optional.of(
            "little memory is left beside the heap, so memoryBudget is "
                + (MemoryBudget.of(node.storeOptions()) >> 20)
                + " MiB, maxInFlight "
                + (node.maxBytes() >> 20)
                + " MiB and maxValueBytes "
                + node.storeOptions().maxValueBytes());
  }

  /** Says so if the budget that is set may not fit the container or machine. */
  public static Optional<String> shortage(StoreOptions options) {
    if (ModuleLayer.boot().findModule("jdk.management").isEmpty()) {
      return Optional.empty(); // the size of the machine is not known
    }
    long budget = MemoryBudget.of(options);
    try {
      return budget <= MemoryBudget.fitting()
          ? Optional.empty()
          : Optional.of(
              "the system may kill this process, whose memoryBudget is "
                  + (budget >> 20)
                  + " MiB: "
                  + MemoryBudget.room());
    } catch (RuntimeException | InternalError | LinkageError unknownCgroups) {
      return Optional.empty(); // some JDKs fail so, and a node with a set budget must still start
    }
  }

  /** The default of the bytes in flight. */
  public static long defaultInFlight(StoreOptions options) {
    return Math.max(MIN_IN_FLIGHT, NodeSettings.DEFAULT_BYTES_IN_FLIGHT - lacking(options));
  }

  /** By how much a default budget has shrunk below what the default limits need. */
  private static long lacking(StoreOptions options) {
    return options.memoryBudget() == StoreOptions.MEMORY_BUDGET_OF_MACHINE
        ? Math.max(0, MemoryBudget.MIN_DERIVED - MemoryBudget.of(options))
        : 0;
  }

  private static long segmentCache(long budget) {
    return Math.max(MIN_SEGMENT_CACHE, Math.min(budget / SMALL_SHARE, MAX_SEGMENT_CACHE));
  }

  private static long local(long budget, long lowest) {
    return Math.max(lowest, budget / SMALL_SHARE);
  }

  /* Two parts grow with the budget. Negative if no budget is enough. */
  private static long leastBudget(long fixed, long lowest) {
    for (long budget = 0; ; ) {
      long needed = fixed + segmentCache(budget) + local(budget, lowest) + lowest;
      if (fixed < 0 || needed < 0) {
        return -1;
      } else if (needed <= budget) {
        return budget;
      }
      budget = needed;
    }
  }

  private static InvalidArgumentException refused(
      GroupSettings settings, long budget, long needed) {
    if (needed < 0) {
      return new InvalidArgumentException(
          "maxInFlight is "
              + settings.node().maxBytes()
              + " bytes, which no memoryBudget can hold; lower maxInFlight");
    }
    return new InvalidArgumentException(
        "memoryBudget is "
            + budget
            + ", but at least "
            + needed
            + " bytes are needed with these settings: maxInFlight "
            + settings.node().maxBytes()
            + " bytes, entries of "
            + settings.maxEntryBytes()
            + " bytes, maxValueBytes "
            + settings.node().storeOptions().maxValueBytes()
            + " and "
            + settings.members().size()
            + " members; raise memoryBudget or lower those limits"
            + MemoryBudget.origin(settings.node().storeOptions()));
  }
}
