// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.internal.client.remote.RemoteReplica;
import io.kvorum.raft.internal.cluster.admin.RemoteCluster;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The keys of a running cluster, through one of its members. */
public final class RunningMember implements KeySpace {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final RemoteCluster cluster;
  private final RemoteReplica replica;
  private final Function<RemoteCluster, ReplicatedKv> store;
  private final int maxValueBytes;
  private final boolean isOfOldRelease; // 0.2, whose followers forward no exactly-once write
  private @Nullable ReplicatedKv kv; // guarded by this

  private RunningMember(
      RemoteCluster cluster,
      @Nullable String group,
      boolean isFirst,
      Function<RemoteCluster, ReplicatedKv> store) {
    this.cluster = cluster;
    this.store = store;
    this.maxValueBytes = cluster.maxValueBytes();
    try {
      this.replica = cluster.replica(group);
      boolean isSharded = group == null && !isFirst;
      this.isOfOldRelease = !isSharded && !replica.status().containsKey("clock");
    } catch (RuntimeException | Error e) {
      cluster.close();
      throw e;
    }
  }

  /**
   * One group, through the first of these members that responds.
   *
   * @param group a further group of the nodes; null: the first group
   * @throws io.kvorum.api.UnavailableException if no member responds, with the reasons
   */
  public static RunningMember reach(
      List<String> addresses, Dialling dialling, @Nullable String group) {
    return new RunningMember(
        new RemoteCluster(addresses, dialling, TIMEOUT, true, Scheduler.SYSTEM),
        group,
        group == null,
        cluster -> cluster.kv(group));
  }

  /** As {@link #reach}, for the sharded store. */
  static RunningMember reachSharded(List<String> addresses, Dialling dialling) {
    return new RunningMember(
        new RemoteCluster(addresses, dialling, TIMEOUT, true, Scheduler.SYSTEM),
        null,
        false,
        RemoteCluster::sharded);
  }

  /** The member. */
  public RemoteReplica replica() {
    return replica;
  }

  /** Brings a folder of all groups up to date; returns the newest time that it can restore. */
  public Instant backupAll(Path folder) {
    return cluster.backupAll(folder);
  }

  private synchronized ReplicatedKv kv() {
    if (kv == null) {
      kv = store.apply(cluster);
    }
    return kv;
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
    try (MvccCursor cursor = kv().openCursor(range, reverse, ReadOptions.linearizable())) {
      boolean goesOn = true;
      while (goesOn && cursor.next()) {
        goesOn = visitor.visitAt(cursor, cursor.expireAt());
      }
    }
  }

  @Override
  public CompletableFuture<Commit> write(List<Mutation> mutations) {
    return CompletableFuture.completedFuture(mutations)
        .thenCompose(given -> isOfOldRelease ? replica.write(given) : kv().writeAsync(given));
  }

  /**
   * The longest value that the member accepts. If the member does not report its limit, the highest
   * limit that any replica can have.
   */
  int maxValueBytes() {
    return maxValueBytes;
  }

  @Override
  public long millis() {
    return cluster.millis();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
