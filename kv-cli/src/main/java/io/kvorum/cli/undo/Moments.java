// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Terminal;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.tools.RestoredState;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds past states, in the cluster's history or in backups, and says where they come from. One
 * thread.
 */
final class Moments implements AutoCloseable {

  private final RunningMember cluster;
  private final ReplicatedKv kv;
  private final KeyRange range;
  private final @Nullable Path backups;
  private final Path scratch;
  private final Terminal terminal;
  private final List<RestoredState> restored = new ArrayList<>();

  /**
   * @param scratch a directory for restored copies
   */
  Moments(
      RunningMember cluster,
      ReplicatedKv kv,
      KeyRange range,
      @Nullable Path backups,
      Path scratch,
      Terminal terminal) {
    this.cluster = cluster;
    this.kv = kv;
    this.range = range;
    this.backups = backups;
    this.scratch = scratch;
    this.terminal = terminal;
  }

  /**
   * The state to go back to. Backups that were named come first: the cluster may be another one.
   *
   * @param isExact whether each later write counts as the mistake, so that no earlier state will do
   */
  State before(long moment, boolean isExact) throws IOException {
    if (backups == null) {
      return after(moment);
    } else if (moment != MvccStore.LATEST) {
      var _ = cluster.timestampOf(range, moment); // refuses the future
    }
    BackupState state = restore(backups, moment);
    if (isExact && state.restored().end() < moment) {
      throw new InvalidInputException(
          "cannot undo: the backups end before the requested time, so using them would revert too"
              + " many writes; wait for newer backups, or leave out --until");
    }
    return state;
  }

  /** The state at the end of the mistake. The history comes first: backups lag behind. */
  State after(long moment) throws IOException {
    long ts = cluster.timestampOf(range, moment);
    State state = State.of(kv, cluster.hold(range, ts));
    String lack = " is before the cluster was created or restored";
    if (Lineage.of(cluster.records()).histories().stream()
        .noneMatch(history -> history.isFoundedAfter(ts))) {
      try {
        state.walk(range).close();
        terminal.say("reading " + Wording.commit(ts) + " from the cluster's history");
        return state;
      } catch (ReadTimestampCompactedException e) {
        lack = " is no longer in the cluster's history";
      }
    }
    if (backups == null) {
      throw new InvalidInputException(
          Wording.time(moment) + lack + "; specify the cluster's backups with --backups FOLDER");
    }
    return restore(backups, moment);
  }

  private BackupState restore(Path source, long moment) throws IOException {
    Path dir = scratch.resolve("backup-" + restored.size());
    terminal.say("restoring " + source + " into " + dir);
    RestoredState state =
        new RestoredState(
            source, dir, store -> RocksMvccStore.open(store, StoreOptions.defaults()));
    restored.add(state);
    ScheduledExecutorService meter = Executors.newSingleThreadScheduledExecutor();
    try (Progress progress = new Progress("restoring", "MiB", -1)) {
      Future<?> _ =
          meter.scheduleWithFixedDelay(
              () -> progress.reached(new RunFolder(dir, true).bytes() >> 20),
              1,
              1,
              TimeUnit.SECONDS);
      state.restore(cluster.group(), moment);
    } finally {
      meter.shutdownNow();
    }
    terminal.say("reading " + Wording.commit(Math.min(moment, state.end())) + " from the backups");
    if (moment != MvccStore.LATEST && state.end() < moment) {
      terminal.say(
          "the backups end there, before "
              + Wording.time(moment)
              + "; they lack any commit in between");
    }
    Optional<UUID> theirs = origin(state.first());
    if (theirs.isPresent()
        && origin(cluster.records()).filter(own -> !own.equals(theirs.get())).isPresent()) {
      terminal.say("these are the backups of another cluster");
    }
    return new BackupState(state, cluster.isSharded());
  }

  private static Optional<UUID> origin(StoreReader store) {
    return Lineage.of(store).histories().stream().findFirst().map(Lineage.History::id);
  }

  @Override
  public void close() {
    restored.forEach(RestoredState::close);
  }
}
