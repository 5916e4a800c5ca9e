// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.GroupMember;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.ContinuousBackup;
import io.kvorum.raft.internal.node.GroupSeat;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.node.Opened;
import io.kvorum.raft.internal.node.RaftPort;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.remote.Door;
import io.kvorum.raft.internal.remote.StoreAnswers;
import io.kvorum.raft.internal.replica.Membership;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.replica.ReplicaState;
import io.kvorum.raft.internal.runtime.Threads;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import io.kvorum.store.ArgumentChecks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This node's replica of a group that is not its first one; see {@link KvGroups}. When it fails,
 * the node and its other groups go on. All methods may be called from any thread.
 */
public final class KvGroup {

  private record Running(Replica replica, NodeShutdown shutdown) {}

  private final String name;
  private final @Nullable Running running;
  private final @Nullable Throwable notStarted;

  private KvGroup(String name, @Nullable Running running, @Nullable Throwable notStarted) {
    this.name = name;
    this.running = running;
    this.notStarted = notStarted;
  }

  /**
   * Starts a replica; when this throws, nothing is left open.
   *
   * @param timestamps find the timestamps of reads for nodes that have no replica
   * @param threads read the store for them
   * @param nodes as {@link Door} takes it
   */
  static KvGroup start(
      String name,
      Host node,
      RaftPort port,
      NodeSettings settings,
      Supplier<TimestampSource> timestamps,
      Executor threads,
      Function<PeerIdentity, Optional<String>> nodes)
      throws IOException {
    Opened opened = new Opened();
    try {
      Host host = node.forGroup(settings, opened);
      ReplicaState state = ReplicaState.open(host, opened);
      StoreAnswers answers = new StoreAnswers(state.store(), state.applied(), timestamps, threads);
      GroupSeat seat = port.add(host, new Door(state, answers::answer, nodes), opened);
      ServerStop stop = new ServerStop(seat, state.machine());
      Replica replica = new Replica(host, state, seat);
      replica.start(() -> stop.afterFailure(replica));
      return new KvGroup(
          name, new Running(replica, new NodeShutdown(host, seat, null, replica, stop)), null);
    } catch (IOException | RuntimeException | Error e) {
      opened.undo(e);
      throw e;
    }
  }

  /** One that could not be started. */
  static KvGroup failed(String name, Throwable why) {
    return new KvGroup(name, null, why);
  }

  /** The name of the group. */
  public String name() {
    return name;
  }

  /** The replicated store of the group, with the request timeout of the node. */
  public ReplicatedKv kv() {
    return replica().kv();
  }

  /** The id of the leader that this replica knows; empty while it knows none. */
  public Optional<String> leader() {
    return running == null ? Optional.empty() : running.replica().leader();
  }

  /**
   * Waits until the group has a leader that a majority follows.
   *
   * @return the id of the leader
   * @throws UnavailableException if there is no leader before the timeout; the message says why
   */
  public String awaitLeader(Duration timeout) {
    return replica().awaitLeader(timeout);
  }

  /** The members of the group, by name, and how each of them does. */
  public SortedMap<String, GroupMember> members() {
    return serving().membership().members().join();
  }

  /**
   * Removes a replica from the group, as {@link KvNode#removeMember} does for the first group. The
   * node itself stays what it is. {@link KvGroups#join} takes a replica in.
   */
  public void removeMember(String id, Duration timeout) {
    ArgumentChecks.notNull(id, "id");
    ArgumentChecks.notNull(timeout, "timeout");
    serving().membership().change().remove(id, timeout);
  }

  /** Moves leadership to a replica, as {@link KvNode#transferLeadership} does. */
  public void transferLeadership(String peerId, Duration timeout) {
    ArgumentChecks.notNull(peerId, "peerId");
    serving().leadership().transfer(peerId, timeout);
  }

  /**
   * Writes a backup of the group into a folder of its own, as {@link KvNode#backup(Path)} does for
   * the first group.
   */
  public Backup backup(Path folder) {
    ArgumentChecks.notNull(folder, "folder");
    return serving().backups().take(folder);
  }

  /**
   * Keeps every commit of the group in a folder of its own, as {@link KvNode#keepBackups} does for
   * the first group.
   */
  public ContinuousBackup keepBackups(Path folder, Duration every) {
    return serving().backups().keep(folder, every);
  }

  /** As {@link KvNode#backupAge}, for this group. */
  public Optional<Duration> backupAge() {
    return replica().backups().age();
  }

  /** As {@link KvNode#lostLeases}, for this group. */
  public SortedMap<String, Long> lostLeases() {
    return replica().state().observation().lostLeases().counts();
  }

  /** As {@link KvNode#live}, for this group. */
  public HealthAnswer live() {
    return replica().health().live();
  }

  /** As {@link KvNode#ready}, for this group. */
  public HealthAnswer ready() {
    return replica().health().ready();
  }

  /**
   * The numbers of this replica and its group; those of the disk, of certificates and of the
   * node-local store are the node's.
   *
   * @throws UnavailableException if the replica is closed
   */
  public NodeStatistics statistics() {
    Replica replica = replica();
    if (replica.state().serving().isClosing()) {
      throw replica.state().serving().refusal();
    }
    return replica.statistics().now();
  }

  /** Passes the times of the group's calls to an observer from now on. */
  public void addTimeObserver(TimeObserver observer) {
    ArgumentChecks.notNull(observer, "observer");
    replica().state().observation().times().add(observer);
  }

  /** Removes an observer. Does nothing if it is not there. */
  public void removeTimeObserver(TimeObserver observer) {
    ArgumentChecks.notNull(observer, "observer");
    replica().state().observation().times().remove(observer);
  }

  /** The reason why this replica has stopped, or did not start; empty while it runs. */
  public Optional<Throwable> failure() {
    return running == null
        ? Optional.ofNullable(notStarted)
        : running.replica().state().serving().failure();
  }

  /** Whether the members of the group have removed this replica. */
  boolean isRemoved() {
    return running != null && running.replica().isRemoved();
  }

  /** Why this replica has not caught up; empty if it has. */
  Optional<String> behind() {
    return failure()
        .map(why -> "the replica has stopped: " + why.getMessage())
        .or(() -> replica().caughtUp().behind());
  }

  /** The members in this replica's log; empty if it names none yet, or the replica was removed. */
  Optional<Census.View> view() {
    if (running == null || isRemoved()) {
      return Optional.empty();
    }
    Membership membership = running.replica().membership();
    long index = membership.index();
    return index < 0
        ? Optional.empty()
        : Optional.of(new Census.View(name, index, membership.addresses()));
  }

  private Replica serving() {
    Replica replica = replica();
    replica.state().serving().check();
    return replica;
  }

  /** Throws if it could not be started. */
  Replica replica() {
    if (running == null) {
      throw new StoreFailedException(
          "group " + name + " could not be started on this node: " + notStarted, notStarted);
    }
    return running.replica();
  }

  /**
   * Ends the replica, and leaves its files. An interrupt of the calling thread does not reach it.
   */
  void close() {
    Running open = running;
    if (open != null && open.replica().state().serving().close()) {
      boolean unused =
          Threads.call(
              "kvorum-" + name + "-close",
              () -> {
                open.shutdown().run();
                return true;
              });
    }
  }
}
