// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.Commit;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.Routing;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.LockRetries;
import io.kvorum.raft.internal.group.health.Counts;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One of the groups that hold the keys together.
 *
 * @param ordinal its place among the groups of the catalog, from 0
 * @param held which keys it holds
 * @param reads refuses reads of keys that the group does not own
 * @param past reads keys that the group owned formerly
 */
public record Shard(
    String name,
    int ordinal,
    GroupClient access,
    OwnedRanges held,
    GroupReads reads,
    GroupReads past,
    Scheduler scheduler,
    Counts counts)
    implements Routing.Target {

  /** Finds the timestamps of its reads. */
  public TimestampSource timestamps() {
    return reads.timestamps();
  }

  /* Over several groups a locked key is normal, for as long as a commit takes. */
  @Override
  public GroupWrites.Submitted submit(
      Function<Deadline, GroupWrites.Submitted> way, boolean waitsForLocks, Deadline deadline) {
    return GroupIds.ofAll(new LockRetries(way, deadline, scheduler, counts).submit(), this);
  }

  @Override
  public boolean isLocal() {
    return access.isLocal();
  }

  /* Locks and holdings are checked for the whole scope. A prepare that is not applied yet counts as a write of its keys. */
  @Override
  public CompletableFuture<NarrowTimestamp> confirm(
      KeyRange scope, List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    access.lifecycle().check();
    return access
        .timestamps()
        .findNarrow(new ReadKeys.Ranges(keys), options, deadline)
        .thenCompose(own -> settle(own, scope, deadline));
  }

  private CompletableFuture<NarrowTimestamp> settle(
      NarrowTimestamp own, KeyRange scope, Deadline deadline) {
    Function<Long, CompletableFuture<Long>> settled =
        ts -> timestamps().find(ReadKeys.of(scope), ReadOptions.atLeast(ts), deadline);
    return settled
        .apply(own.value())
        .thenApply(ts ->
            new NarrowTimestamp(ts, own.covers(), () -> own.widened().get().thenCompose(settled)));
  }

  @Override
  public void checkOwns(byte[] key, Deadline deadline) {
    NarrowTimestamp _ =
        Waiting.until(
            deadline,
            timestamps().findNarrow(ReadKeys.of(key), ReadOptions.linearizable(), deadline),
            UnavailableException::new);
  }

  @Override
  public Commit stream(
      Mutation.Put put,
      InputStream value,
      @Nullable LongSupplier unchangedSince,
      Consumer<byte[]> buffered,
      Duration timeout) {
    try {
      return writes().stream(put, value, unchangedSince, buffered, timeout);
    } catch (OutcomeUnknownException e) {
      throw GroupIds.ofAll(e, this);
    }
  }

  /** Names the group in a transaction's id. */
  public long number() {
    return access.number();
  }

  public StoreReader store() {
    return access.store();
  }

  @Override
  public GroupWrites writes() {
    return access.writes();
  }

  /**
   * The group's leader, as far as this node finds out at once; empty: the group takes no calls now.
   */
  public Optional<String> leader() {
    try {
      return access.members().values().stream()
          .filter(GroupMember::leads)
          .map(GroupMember::id)
          .findFirst();
    } catch (KvException e) {
      return Optional.empty();
    }
  }

  /** The leader, for work that must fail at once without a leader. */
  public String requireLeader() {
    return leader()
        .orElseThrow(() -> new UnavailableException("group " + name + " has no leader", null));
  }

  public long lastCommitTs() {
    return access.lastCommitTs();
  }
}
