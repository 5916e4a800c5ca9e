// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * The settings of a seed's nodes. Most are far below the defaults, so that things get old and full
 * within a minute.
 *
 * @param slowDiskMillis added to an fsync of a log, at most
 */
record Limits(
    Duration retention,
    Duration sessionLife,
    Duration uploadLife,
    int writesInFlight,
    long bytesInFlight,
    long diskReserve,
    int electionMinMillis,
    int electionMaxMillis,
    int slowDiskMillis) {

  static final Limits DEFAULTS =
      new Limits(
          Duration.ofMinutes(10),
          Duration.ofHours(1),
          Duration.ofMinutes(10),
          4_096,
          64 << 20,
          712 << 20,
          600,
          1_100,
          0);

  /** The sizes of pages and batches, for which the product has no setting. */
  private static final List<String> SIZES =
      List.of(
          "EventReader.MAX_RECORDS",
          "watch.Subscription.STEPS_PER_TURN",
          "IdleWatches.PAGE_RECORDS",
          "IdleWatches.CATCH_UP_PAGES",
          "EntryPages.FIRST_ENTRIES",
          "EntryPages.PAGE_ENTRIES",
          "ListingScan.BATCH",
          "RemoteCursor.FIRST_PAGE",
          "RemoteCursor.FULL_PAGE",
          "RemoteStore.PAGE",
          "RemoteKeys.REQUEST_KEYS",
          "RemoteCommits.MAX_EVENTS",
          "ReadCalls.PAGE_ENTRIES",
          "client.Batch.MAX_MUTATIONS",
          "RangeMigration.EVENTS",
          "ProposalBatcher.MAX_COMMANDS",
          "RecordedCommit.PAGE_RECORDS",
          "RecordedCommit.MAX_PAGES",
          "SnapshotCache.MAX_SCANNED",
          "LogReplay.BATCH_ENTRIES",
          "CommitRecords.FULL_BYTES",
          "IndexBuild.STEP_ROWS",
          "RowScan.PAGE_ROWS",
          "ListingRemoval.STEP_ENTRIES",
          "Backfill.STEP_ROWS",
          "ItemPipeline.STREAMED_GROUPS",
          "KeyMerge.MAX_AHEAD",
          "OpenTransaction.SCANNED_KEYS",
          "LargeSweep.SLICE",
          "InterpreterLimits.READ_RANGES in OpenTransaction",
          "InterpreterLimits.READ_RANGES in GroupWrites",
          "InterpreterLimits.MANY_READ_RANGES in GroupWrites",
          "InterpreterLimits.RESERVED_RANGES in interpret.Reservations",
          "LeaseBatch.MAX_STEPS in LogChannel",
          "Snapshots.MAX_RANGES",
          "BlobWrite.REFERRED_AT_ONCE",
          "turns.Tail.MAX_REQUESTS",
          "DueRecords.AT_ONCE");

  /** The bounds of a transaction's shortcuts, each with a tiny value. A bound of 0 means off. */
  private static final List<Map.Entry<String, Integer>> SHORTCUTS =
      List.of(
          Map.entry("SnapshotCache.MAX_BYTES", 1_000),
          Map.entry("SnapshotCache.MAX_EXPECTED_BYTES", 1_000));

  static Limits draw(Random random) {
    int electionMin = oneOf(random, 400, 600, 600);
    return new Limits(
        Duration.ofSeconds(oneOf(random, 1, 4, 15, 600)),
        Duration.ofSeconds(oneOf(random, 2, 10, 3_600)),
        Duration.ofSeconds(oneOf(random, 2, 600)),
        oneOf(random, 2, 6, 4_096, 4_096, 4_096),
        oneOf(random, 1, 64, 64) << 20,
        oneOf(random, 1, 712) << 20,
        electionMin,
        electionMin + oneOf(random, 100, 500, 500, 1_000),
        oneOf(random, 0, 0, 10, 50));
  }

  /** In two seeds of three, half of the sizes are 2 to 7. A shortcut is off, tiny or usual. */
  static void drawSizes(Kernel kernel) {
    Random random = kernel.random();
    boolean areSmall = random.nextInt(3) > 0;
    for (String size : SIZES) {
      kernel.setConstant(size, areSmall && random.nextBoolean() ? random.nextInt(2, 8) : null);
    }
    for (Map.Entry<String, Integer> bound : SHORTCUTS) {
      kernel.setConstant(
          bound.getKey(), random.nextInt(3) > 0 ? oneOf(random, 0, bound.getValue()) : null);
    }
  }

  private static int oneOf(Random random, int... numbers) {
    return numbers[random.nextInt(numbers.length)];
  }

  /** Whether a call may be refused as overloaded without any fault. */
  boolean areTight() {
    return refuseSmallWrites() || bytesInFlight < DEFAULTS.bytesInFlight;
  }

  boolean refuseSmallWrites() {
    return writesInFlight < DEFAULTS.writesInFlight;
  }

  void applyTo(KvNode.Builder node) {
    node.retention(retention)
        .outcomeTimeToLive(sessionLife)
        .uploadTimeToLive(uploadLife)
        .maxInFlight(writesInFlight, bytesInFlight)
        .diskReserve(diskReserve)
        .electionTimeout(
            Duration.ofMillis(electionMinMillis), Duration.ofMillis(electionMaxMillis));
  }
}
