// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.SkippedTime;
import io.kvorum.raft.internal.blob.LocalBlobs;
import io.kvorum.raft.internal.blob.NodeBlobs;
import io.kvorum.raft.internal.client.SingleGroup;
import io.kvorum.raft.internal.client.WriteLimits;
import io.kvorum.raft.internal.health.Observation;
import io.kvorum.raft.internal.node.GroupProfile;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.remote.ClientContext;
import io.kvorum.raft.internal.remote.RemoteGroup;
import io.kvorum.raft.internal.remote.RemoteReplica;
import io.kvorum.raft.internal.remote.TlsHint;
import io.kvorum.raft.internal.rpc.HostNames;
import io.kvorum.raft.internal.rpc.Keepalive;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.shard.ShardRouter;
import io.kvorum.raft.internal.submit.DiskReserve;
import io.kvorum.raft.internal.tls.Dialling;
import io.kvorum.raft.internal.txn.StoreId;
import io.kvorum.raft.internal.watch.Subscriptions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The data of a running cluster, through the one client. It needs no store, no directory and no
 * native library. The first of the given nodes that answers is asked for everything as long as it
 * can, so one forwarded port is enough. Thread-safe.
 */
public final class RemoteCluster implements AutoCloseable {

  private static final int LONGEST_ANSWER_BYTES = 300 << 20;
  private static final int REQUESTS_IN_FLIGHT = 4_096;
  private static final long BYTES_IN_FLIGHT = 512L << 20;
  private static final int BLOBS_IN_MEMORY = 4;
  private static final Duration SESSION =
      Duration.ofMinutes(2); // that of a killed process ends soon
  private static final Duration UPLOAD = Duration.ofMinutes(10);
  private static final long CALLBACK_SECONDS = 10;

  private final String id = "client-" + Long.toHexString(ThreadLocalRandom.current().nextLong());
  private final Duration timeout;
  private final Map<String, String> seeds = new LinkedHashMap<>();
  private final Scheduler scheduler = new Scheduler(id);
  private final PeerLinks links;
  private final Map<String, String> status;
  private final String contact;
  private final String cluster;
  private final long clockAheadMillis;
  private final ClientContext context;
  private final Observation observation = new Observation();

  // guarded by this
  private final Map<String, RemoteGroup> further = new HashMap<>();
  private @Nullable ShardRouter sharded;
  private boolean closed;
  private volatile @Nullable RemoteGroup first;

  /**
   * Connects to the first of these nodes that answers.
   *
   * @param timeout of each call
   * @param marksLeased as in {@link ClientContext}
   * @throws UnavailableException if none does, with the reasons
   */
  public RemoteCluster(
      List<String> addresses, Dialling dialling, Duration timeout, boolean marksLeased) {
    Deadline.checkTimeout(timeout, "timeout");
    addresses.forEach(address -> seeds.put(address.strip(), address.strip()));
    seeds.keySet().forEach(HostNames::check);
    this.timeout = timeout;
    this.links = PeerLinks.ofClient(Map::of, dialling, LONGEST_ANSWER_BYTES, RemoteReplica.TIMEOUT);
    scheduler.every(Keepalive.PERIOD_NANOS, links::look);
    Map.Entry<String, Map<String, String>> reached;
    try {
      reached = reach(dialling);
    } catch (RuntimeException | Error e) {
      links.close();
      scheduler.close();
      throw e;
    }
    this.contact = reached.getKey();
    this.status = reached.getValue();
    this.cluster = status.getOrDefault("cluster", "");
    String clock = status.get("clock"); // which release 0.2 does not tell
    this.clockAheadMillis =
        clock == null ? 0 : Instant.parse(clock).toEpochMilli() - Ticker.SYSTEM.epochMillis();
    UUID history = history(status);
    links.speakFor(() -> history);
    this.context =
        new ClientContext(
            id,
            scheduler,
            new CallThreads(id, scheduler),
            NodeBlobs.open(
                id, LocalBlobs.NONE, BLOBS_IN_MEMORY, new DiskReserve(id, 0, () -> Long.MAX_VALUE)),
            new Subscriptions(id, scheduler),
            links,
            this::nodes,
            contact,
            this::millis,
            marksLeased);
  }

  private Map.Entry<String, Map<String, String>> reach(Dialling dialling) {
    List<String> silent = new ArrayList<>();
    for (String address : seeds.keySet()) {
      try {
        return Map.entry(address, new RemoteReplica(address, links).status());
      } catch (UnavailableException e) {
        silent.add(e.getMessage() + TlsHint.of(dialling, e));
      }
    }
    throw new UnavailableException(String.join("; ", silent), null);
  }

  private static @Nullable UUID history(Map<String, String> status) {
    String told = status.getOrDefault("history", "none");
    return told.equals("none") ? null : UUID.fromString(told);
  }

  /* The contact first, then the other given addresses, then all nodes that these know. */
  private Map<String, String> nodes() {
    Map<String, String> nodes = new LinkedHashMap<>(Map.of(contact, contact));
    nodes.putAll(seeds);
    Optional.ofNullable(first).map(RemoteGroup::knownMembers).ifPresent(nodes::putAll);
    return nodes;
  }

  /** The clock of the cluster, roughly, in milliseconds since 1970. */
  public long millis() {
    return Ticker.SYSTEM.epochMillis() + clockAheadMillis;
  }

  /** Where the times, conflicts and lost leases of this client's calls go. */
  public Observation observation() {
    return observation;
  }

  /**
   * The first of the given nodes that has a replica of a group.
   *
   * @param group null: the first one
   * @throws UnavailableException if none answers for it
   */
  public RemoteReplica replica(@Nullable String group) {
    if (group == null) {
      return new RemoteReplica(contact, links);
    }
    PeerLinks ofGroup = links.inGroup(NodeSettings.groupId(cluster, group), Map::of);
    List<String> silent = new ArrayList<>();
    for (String address : seeds.keySet()) {
      RemoteReplica replica = new RemoteReplica(address, ofGroup);
      try {
        Map<String, String> unused = replica.status();
        return replica;
      } catch (UnavailableException e) {
        silent.add(e.getMessage());
      }
    }
    throw new UnavailableException(String.join("; ", silent), null);
  }

  /**
   * One group as a store.
   *
   * @param group null: the first one
   */
  public synchronized ReplicatedKv kv(@Nullable String group) {
    RemoteGroup remote = group == null ? first() : further(group);
    remote.awaitLevel(Deadline.after(timeout));
    SingleGroup router = router(remote, group);
    return router.client(router, timeout);
  }

  /**
   * The groups that have routes as one store.
   *
   * @throws UnavailableException if no routes are defined
   */
  public synchronized ReplicatedKv sharded() {
    SingleGroup catalog = router(first(), null);
    if (sharded == null) {
      sharded =
          ShardRouter.ofClient(
              catalog,
              this::further,
              name -> NodeSettings.groupId(cluster, name).getMostSignificantBits(),
              context.subscriptions(),
              Deadline.after(timeout));
    }
    return catalog.client(sharded, timeout);
  }

  /** The longest value that is written as one. */
  public int maxValueBytes() {
    String told = status.get("max_value_bytes"); // which release 0.2 does not tell
    return told == null ? NodeSettings.MAX_VALUE_BYTES : Integer.parseInt(told);
  }

  private SingleGroup router(RemoteGroup remote, @Nullable String name) {
    StoreId store =
        name == null
            ? new StoreId(NodeSettings.idOf(cluster), () -> history(status))
            : new StoreId(NodeSettings.groupId(cluster, name), () -> null);
    return new SingleGroup(
        id, remote, store, scheduler, context.threads(), observation, new SkippedTime());
  }

  private synchronized RemoteGroup first() {
    RemoteGroup known = first;
    if (known == null) {
      known = open(NodeSettings.idOf(cluster), null);
      first = known;
    }
    return known;
  }

  private synchronized RemoteGroup further(String name) {
    RemoteGroup unused = first(); // it tells the nodes
    UUID group = NodeSettings.groupId(cluster, name);
    return further.computeIfAbsent(name, missing -> open(group, group));
  }

  private RemoteGroup open(UUID group, @Nullable UUID address) {
    if (closed) {
      throw new UnavailableException("the client is closed", null);
    }
    int value = maxValueBytes();
    int command =
        (address == null
                ? Math.max(value, StoreOptions.DEFAULT_MAX_VALUE_BYTES)
                : GroupProfile.SMALL_ENTRY_VALUE_BYTES)
            + NodeSettings.COMMAND_SLACK_BYTES;
    return new RemoteGroup(
        context,
        group,
        address,
        new WriteLimits(REQUESTS_IN_FLIGHT, BYTES_IN_FLIGHT, command, value, SESSION, UPLOAD));
  }

  /** Ends its sessions and what is under way. Bounded. */
  @Override
  public void close() {
    List<RemoteGroup> groups;
    synchronized (this) {
      closed = true;
      groups = new ArrayList<>(further.values());
      Optional.ofNullable(first).ifPresent(groups::add);
    }
    scheduler.beginStop();
    groups.forEach(RemoteGroup::endSessions);
    groups.forEach(RemoteGroup::close);
    context.subscriptions().stop(() -> new UnavailableException("the client is closed", null));
    links.close();
    try {
      boolean unused =
          context.subscriptions().awaitEnd(TimeUnit.SECONDS.toMillis(CALLBACK_SECONDS));
      boolean unusedToo = context.threads().end(CALLBACK_SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      context.blobs().close();
      scheduler.close();
    }
  }
}
