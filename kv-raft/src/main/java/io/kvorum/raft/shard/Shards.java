// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.shard;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.access.Access;
import io.kvorum.raft.access.FarGroup;
import io.kvorum.raft.access.OwnReplica;
import io.kvorum.raft.call.CallThreads;
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.call.Timer;
import io.kvorum.raft.group.GroupReplica;
import io.kvorum.raft.health.Counts;
import io.kvorum.raft.kv.MapPrefixes;
import io.kvorum.raft.kv.NodeTransactions;
import io.kvorum.raft.read.ReadPoint;
import io.kvorum.raft.txn.StoreId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** The groups that hold the keys together, as this node reaches them. Thread-safe. */
final class Shards implements AutoCloseable {

  private final MapPrefixes prefixes = new MapPrefixes();
  private final Catalog catalog;
  private final Function<String, Optional<GroupReplica>> replicas;
  private final BiFunction<String, NodeTransactions, FarGroup> elsewhere;
  private final ToLongFunction<String> numbers;
  private final Settling settling;
  private final Sweeper sweeper;
  private final Timer timer;
  private final CallThreads threads;
  private final NodeTransactions transactions;
  private final Map<String, Shard> known = new ConcurrentHashMap<>();
  private final Map<String, FarGroup> far = new ConcurrentHashMap<>();
  private final Cuts cuts;

  /**
   * @param replicas this node's replica of a group; empty if it has none that works
   * @param elsewhere the way to a group of other nodes
   * @param numbers the number by which the id of a transaction names a group
   */
  Shards(
      StoreId storeId,
      Catalog catalog,
      Function<String, Optional<GroupReplica>> replicas,
      BiFunction<String, NodeTransactions, FarGroup> elsewhere,
      ToLongFunction<String> numbers,
      Timer timer,
      CallThreads threads) {
    this.catalog = catalog;
    this.replicas = replicas;
    this.elsewhere = elsewhere;
    this.numbers = numbers;
    this.timer = timer;
    this.threads = threads;
    this.settling = new Settling(this::byNumber, catalog::newest, threads.users());
    this.sweeper = new Sweeper(this::byNumber, settling);
    this.transactions =
        new NodeTransactions(new SpreadGround(this, storeId), threads, new Counts());
    this.cuts = new Cuts(this::all, this::count, settling, timer);
  }

  /** Finishes what nodes have left behind that are gone. */
  void sweep() {
    Set<Long> silent = new HashSet<>();
    for (String group : table().groups()) {
      replicas.apply(group).map(OwnReplica::new).ifPresent(own -> sweep(group, own, silent));
    }
  }

  private void sweep(String name, Access group, Set<Long> silent) {
    try {
      sweeper.sweep(group, silent);
    } catch (RuntimeException e) {
      if (replicas.apply(name).isPresent()) { // else it has stopped, and the next leader sweeps
        timer.report(e);
      }
    }
  }

  /**
   * Which group holds which keys, as far as this node knows.
   *
   * @throws UnavailableException if no routes are defined
   */
  RouteTable table() {
    return catalog
        .known()
        .orElseThrow(
            () ->
                new UnavailableException(
                    "no routes are defined: no group holds the keys yet", null));
  }

  Catalog catalog() {
    return catalog;
  }

  private CompletableFuture<Integer> count(Deadline deadline) {
    return catalog.newest(deadline).thenApply(table -> table.orElseThrow().groups().size());
  }

  /** One of the groups. A replica that has failed may have been started again since. */
  Shard get(String name) {
    Access access = access(name);
    Shard shard = known.get(name);
    if (shard == null || !shard.access().equals(access)) {
      shard = shard(name, access);
      if (shard.ordinal() >= 0) {
        known.put(name, shard);
      }
    }
    return shard;
  }

  private Access access(String name) {
    Optional<GroupReplica> own = replicas.apply(name);
    return own.isPresent()
        ? new OwnReplica(own.get())
        : far.computeIfAbsent(name, group -> elsewhere.apply(group, transactions));
  }

  private Shard shard(String name, Access access) {
    int ordinal = catalog.known().map(table -> table.groups().indexOf(name)).orElse(-1);
    HeldKeys held = new HeldKeys(access.store());
    ReadPoint points;
    ReadPoint past;
    if (access instanceof OwnReplica) {
      points = new SettledPoints(access, held, settling, cuts, this::whenAnyHas, threads.readers());
      past = new SettledPoints(access, null, settling, cuts, this::whenAnyHas, threads.readers());
    } else {
      points = new FarPoints(access, true, this::highestCommitTs);
      past = new FarPoints(access, false, this::highestCommitTs);
    }
    return new Shard(
        name,
        ordinal,
        access,
        held,
        points,
        access.kv().reading(points),
        access.kv().reading(past));
  }

  /** By its place among the groups; empty if there is none. */
  Optional<Shard> get(int ordinal) {
    List<String> names = table().groups();
    return ordinal < 0 || ordinal >= names.size()
        ? Optional.empty()
        : Optional.of(get(names.get(ordinal)));
  }

  /** The same; one that this node does not know may have joined the store since it has looked. */
  CompletableFuture<Optional<Shard>> find(int ordinal, Deadline deadline) {
    Optional<Shard> known = get(ordinal);
    return known.isPresent() || ordinal < 0
        ? CompletableFuture.completedFuture(known)
        : catalog.newest(deadline).thenApplyAsync(newest -> get(ordinal), threads.users());
  }

  List<Shard> all() {
    return table().groups().stream().map(this::get).toList();
  }

  private Optional<Access> byNumber(long number) {
    return table().groups().stream()
        .filter(name -> numbers.applyAsLong(name) == number)
        .findFirst()
        .map(this::access);
  }

  /* This node may not have heard of a commit of another group yet, so it asks them all. */
  private CompletableFuture<?> whenAnyHas(long ts, Deadline deadline) {
    CompletableFuture<Long> found = new CompletableFuture<>();
    if (ts <= highestCommitTs()) {
      found.complete(ts);
      return found;
    }
    for (String group : catalog.known().map(RouteTable::groups).orElse(List.of())) {
      CompletableFuture<Boolean> unused =
          CompletableFuture.completedFuture(group)
              .thenComposeAsync(
                  name -> access(name).points().find(ReadOptions.linearizable(), deadline),
                  threads.users())
              .thenApply(newest -> newest >= ts && found.complete(ts));
    }
    return found;
  }

  /** The highest timestamp of any group that this node has heard of. */
  private long highestCommitTs() {
    return known.values().stream().mapToLong(Shard::lastCommitTs).max().orElse(0);
  }

  NodeTransactions transactions() {
    return transactions;
  }

  Cuts cuts() {
    return cuts;
  }

  Timer timer() {
    return timer;
  }

  CallThreads threads() {
    return threads;
  }

  @Override
  public void close() {
    far.values().forEach(FarGroup::close);
  }

  /** Those of the maps that this node has made of all groups. */
  MapPrefixes prefixes() {
    return prefixes;
  }
}
