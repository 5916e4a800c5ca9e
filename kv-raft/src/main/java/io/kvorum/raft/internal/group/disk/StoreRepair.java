// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.fsm.apply.TwinStore;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.checkpoint.Checkpointer;
import io.kvorum.fsm.checkpoint.HeldCheckpoint;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Replaces a damaged store while its replica runs. A checkpoint of another replica is opened beside
 * the store, brought to the same position from this replica's log, and installed.
 *
 * @param scratch a directory for the repair alone, on the disk of the store
 * @param copies has another replica take a checkpoint, by name
 * @param stores opens an empty store in a directory
 */
public record StoreRepair(
    RocksMvccStore store,
    Checkpointer checkpointer,
    RaftGroup server,
    DiskReserve reserve,
    Path scratch,
    Function<String, CheckpointExport.Source> copies,
    Function<Path, RocksMvccStore> stores,
    Ticker ticker) {

  private static final Duration APPLY_TIMEOUT = Duration.ofMinutes(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The replica's applying waits for about this many entries. */
  private static final long NEAR_ENTRIES = 200;

  /**
   * Tries each other replica.
   *
   * @throws IOException if none has given a sound copy; the store is unchanged
   */
  void run(Cancellation closing) throws IOException {
    if (reserve.freeBytes() - reserve.reserveBytes() < store.fileBytes()) {
      throw new IOException(
          "the repair needs a second copy of the store, but the disk has no room for it; free some"
              + " disk space");
    }
    Map<String, String> failures = new TreeMap<>();
    for (String other : server.others()) {
      try (HeldCheckpoint log = checkpointer.hold("a repair")) {
        copyFrom(other, () -> closing.isCancelled() || reserve.isLow());
        return;
      } catch (IOException | KvException | InvalidArgumentException e) {
        failures.put(other, String.valueOf(e.getMessage()));
      } finally {
        clear();
      }
    }
    throw new IOException(
        failures.isEmpty()
            ? "there is no other replica to repair the store from; restore a backup"
            : "could not get a copy of the store from any other replica: " + failures);
  }

  /** Deletes the remains of a repair. */
  void clear() throws IOException {
    DurableFiles.deleteTree(scratch);
  }

  private void copyFrom(String other, Cancellation cancel) throws IOException {
    DurableFiles.create(scratch);
    Path copy;
    try (CheckpointExport.Source source = copies.apply(other)) {
      copy =
          CheckpointExport.copy(
              source, scratch, "REPAIR", database -> new byte[0], cancel, bytes -> {});
    }
    try (RocksMvccStore second = stores.apply(scratch.resolve("store"))) {
      second.installCheckpoint(copy.resolve("store"));
      for (Path table :
          StoreFiles.of(second).tables()) { // it may have been damaged before it was hashed
        check(cancel);
        Optional<String> damage = StoreFiles.of(second).damage(table);
        if (damage.isPresent()) {
          throw new IOException(damage.get());
        }
      }
      TwinStore twin = new TwinStore(second, server::entry);
      approach(twin, cancel);
      checkpointer.replaceBy(twin, scratch.resolve("links"));
    }
  }

  private void approach(TwinStore twin, Cancellation cancel) throws IOException {
    Deadline deadline = ticker.deadline(APPLY_TIMEOUT);
    while (true) {
      check(cancel);
      long at = twin.store().appliedPosition().index();
      long behind = store.appliedPosition().index() - at;
      if (behind > NEAR_ENTRIES) {
        twin.applyUpTo(at + NEAR_ENTRIES);
      } else if (behind >= 0) {
        return;
      } else if (deadline.hasPassed()) {
        throw new IOException(
            "the repair timed out waiting for this replica to catch up; it is still "
                + -behind
                + " log entries behind");
      } else {
        ticker.pause(POLL_NANOS, "during a repair");
      }
    }
  }

  private static void check(Cancellation cancel) {
    if (cancel.isCancelled()) {
      throw new CancelledException("the repair was aborted");
    }
  }
}
