// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.raft.internal.tools.CommandStore;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.raft.internal.tools.DataClient;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Schemas;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The keys of a running cluster, through one of its members. */
public final class RunningMember implements KeySpace {

  private static final long CLOCK_SLACK_MILLIS = 5_000;

  private final DataClient cluster;
  private final Function<DataClient, CommandStore> opener;
  private final @Nullable String group;
  private final boolean isFirst;
  private final int maxValueBytes;
  private final List<Runnable> holds = new CopyOnWriteArrayList<>();
  private @Nullable CommandStore store; // guarded by this
  private volatile ReadOptions scans = ReadOptions.linearizable();

  private RunningMember(
      DataClient cluster,
      @Nullable String group,
      boolean isFirst,
      Function<DataClient, CommandStore> opener) {
    this.cluster = cluster;
    this.opener = opener;
    this.group = group;
    this.isFirst = isFirst;
    this.maxValueBytes = cluster.maxValueBytes();
  }

  /**
   * One group, through the first of these members that responds.
   *
   * @param timeout of each call
   * @param group an additional group of the nodes; null: the first group
   * @throws io.kvorum.api.UnavailableException if no member responds, with the reasons
   */
  public static RunningMember reach(
      List<String> addresses, Connector connector, Duration timeout, @Nullable String group) {
    return new RunningMember(
        connector.data(addresses, timeout, group),
        group,
        group == null,
        cluster -> cluster.group(group));
  }

  /** As {@link #reach}, for the sharded store. */
  static RunningMember reachSharded(List<String> addresses, Connector connector, Duration timeout) {
    return new RunningMember(
        connector.data(addresses, timeout, null), null, false, DataClient::sharded);
  }

  /** The status of the member. */
  public Map<String, String> status() {
    return cluster.replicaStatus();
  }

  /** Adds a backup of all groups to a folder. */
  public Backup backup(Path folder, boolean needsMajority) {
    return cluster.backup(folder, needsMajority);
  }

  /** The additional group that was named; null for the first group and the sharded store. */
  public @Nullable String group() {
    return group;
  }

  /** Whether the keys are those of the groups with routes, with or without the first group. */
  public boolean isSharded() {
    return group == null && !isFirst;
  }

  /** The records of that additional group, or else of the first group. */
  public StoreReader records() {
    return cluster.records(group);
  }

  /**
   * The timestamp at which the cluster shows a range as it was at a moment. That is the newest
   * timestamp if nothing was committed since.
   *
   * @throws InvalidInputException if the moment has not come yet
   */
  public long timestampOf(KeyRange range, long moment) {
    long newest = kv().readTimestamp(range, ReadOptions.linearizable());
    if (moment > newest && LogTime.millisOf(moment) > millis() + CLOCK_SLACK_MILLIS) {
      throw new InvalidInputException(
          Wording.time(moment)
              + " is in the future; the cluster's clock says "
              + Instant.ofEpochMilli(millis()));
    }
    return Math.min(moment, newest);
  }

  /** Keeps a range readable at a timestamp until this is closed; returns the options to read it. */
  public ReadOptions hold(KeyRange range, long ts) {
    holds.add(StoreInternals.of(kv()).holdIfSlow(range, ts));
    return ReadOptions.at(ts);
  }

  /** From now on {@link #forEach} shows the state of this timestamp, however long it takes. */
  public void scanAt(KeyRange range, long ts) {
    scans = hold(range, ts);
  }

  /* If the named group is part of a sharded store, another group may hold the schema. */
  @Override
  public List<Description> owners(List<byte[]> keys) {

    boolean isPart = group != null && Omissions.lacksKeys(records(), KeyRange.all());
    return Schemas.of(isPart ? cluster.sharded().kv() : kv()).owners(keys);
  }

  /* A lease keeps claims only while one group holds all keys of locks. */
  @Override
  public Map<UUID, String> leaseOwners(KeyRange range) {
    String holder = StoreInternals.of(kv()).leaseLog().holderOf(LockKeys.NAME.getBytes(UTF_8));
    return StateReads.leaseOwners(
        cluster.records(holder.equals(KvGroups.FIRST) ? group : holder), range);
  }

  @Override
  public void audit(CommandEvent event) {
    store().audit(event);
  }

  @Override
  public List<String> omissions(KeyRange range) {
    List<String> all = new ArrayList<>();
    StoreReader records = records();
    if (group != null || (isFirst && StateReads.held(records).holdings().isEmpty())) {
      all.addAll(Omissions.ofRouted(records, range));
    }
    if (group == null) {
      all.addAll(Omissions.ofUnrouted(records, cluster.hostedGroups()));
    }
    return all;
  }

  @Override
  public ReplicatedKv kv() {
    return store().kv();
  }

  public synchronized CommandStore store() {
    if (store == null) {
      store = opener.apply(cluster);
    }
    return store;
  }

  @Override
  public <T> @Nullable T get(
      byte[] key, Function<byte[], T> loaded, Function<InputStream, T> large) {
    try {
      byte[] value = kv().get(key);
      return value == null ? null : loaded.apply(value);
    } catch (LargeValueException e) {
      try (LargeValue value = kv().openStream(key)) {
        return value == null ? null : large.apply(value);
      }
    }
  }

  @Override
  public void forEach(KeyRange range, boolean reverse, Visitor visitor) {
    try (MvccCursor cursor = kv().openCursor(range, reverse, scans)) {
      boolean goesOn = true;
      while (goesOn && cursor.next()) {
        goesOn = visitor.visitAt(cursor, cursor.expireAt());
      }
    }
  }

  @Override
  public CompletableFuture<Commit> write(List<Mutation> mutations) {
    return CompletableFuture.completedFuture(mutations)
        .thenCompose(given -> kv().writeAsync(given));
  }

  /** The longest value that the member accepts. */
  public int maxValueBytes() {
    return maxValueBytes;
  }

  @Override
  public long millis() {
    return cluster.millis();
  }

  @Override
  public void close() {
    holds.forEach(Runnable::run);
    cluster.close();
  }
}
