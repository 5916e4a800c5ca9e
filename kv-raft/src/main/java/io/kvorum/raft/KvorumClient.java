// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.internal.cluster.admin.ClientSettings;
import io.kvorum.raft.internal.cluster.admin.RemoteCluster;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.HostNames;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.ratis.RatisLogLevels;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.Diagnosis;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The store of a cluster, for a process that holds no replica. A client needs no directory and no
 * native library. Any number of clients can connect without a membership change.
 *
 * <pre>{@code
 * try (KvorumClient client = KvorumClient.builder().seeds(seeds).start()) {
 *   ReplicatedKv kv = client.kv(); // as node.kv()
 *   kv.counter("visits/home").increment();
 * }
 * }</pre>
 *
 * <p>Give a client the seeds of the nodes, and read and write through {@link #kv()}. The client
 * finds the members through its seeds, sends each call to the leader, and follows when the leader
 * or the members change. A client may start before the cluster: until a leader answers, calls wait,
 * and end with UnavailableException at their deadline.
 *
 * <p>A client is bound to the first cluster history that it sees. After the cluster was restored,
 * recovered or re-created, its calls end with StoreFailedException: start another client.
 *
 * <p>The client asks the leader for the members every second, or every five when idle. Without a
 * leader, it also asks the seeds. When a response is 0.4 s late, it asks the other members for a
 * new leader. A client that only watches needs up to 5 s to find the new leader. Expiries are
 * checked against the cluster's clock, not the client's.
 *
 * <p>If a client is killed, the members close its connection after a minute of silence, which frees
 * its turns, cursors and watches. Its uploads expire after two minutes, its locks expire with their
 * lease, and its outcome record expires after an hour.
 *
 * <p>A client has these limits:
 *
 * <ul>
 *   <li>A stream fails if its next 4 MiB take more than two minutes to arrive.
 *   <li>A member keeps a cursor's snapshot until the cursor is closed or garbage collected, or its
 *       client disconnects. In each group, it does so for up to 64 cursors of one client, and 256
 *       in total. Any further cursor works only within the retention, unless it reads through an
 *       open {@link io.kvorum.api.KvSnapshot}. The same holds for a cursor whose member has failed,
 *       and for {@code openStream}.
 *   <li>Members read only as fast as the client consumes. A client may have 32 MiB of pending
 *       reads, each of which counts as 1 KiB plus its keys. Further reads throw
 *       OverloadedException. While a node has 64 MiB of responses buffered, it leaves reads with a
 *       response above 64 KiB to the other members.
 *   <li>Idle watches and mirrors share one long poll per group, which unrelated commits do not
 *       wake. Their progress events share one request per interval, but a watch on a range that
 *       spans several groups needs a request of its own.
 * </ul>
 *
 * <p>Thread-safe. One client serves a whole process.
 */
public final class KvorumClient implements AutoCloseable {

  private final String cluster;
  private final RemoteCluster remote;

  private KvorumClient(ClientSettings settings) {
    this.cluster = settings.cluster();
    this.remote = RemoteCluster.start(settings);
  }

  /** Returns a builder for a client. */
  public static Builder builder() {
    JarVersions.check();
    return new Builder();
  }

  /**
   * Returns the replicated store, the same as {@link KvNode#kv} on a node. This is the usual way to
   * read and write. The call does not wait.
   */
  public ReplicatedKv kv() {
    StackReserve.check();
    return remote.kv(null);
  }

  /**
   * Returns the store of an {@link KvGroups additional group}; most services need only {@link
   * #kv()}. The call does not wait. While no node has the group, the calls of the store end with
   * UnavailableException.
   *
   * @throws InvalidArgumentException if no group can have this name
   */
  public ReplicatedKv kv(String group) {
    StackReserve.check();
    KvGroups.checkName(group);
    return remote.kv(group);
  }

  /**
   * Returns the sharded store, the same as {@link KvGroups#sharded} on a node; only a store whose
   * routes began without {@link KvGroups#FIRST} needs this in place of {@link #kv()}. The first
   * call reads the routes.
   *
   * @throws io.kvorum.api.UnavailableException if none are defined, or the cluster does not answer
   *     within the request timeout
   */
  public ReplicatedKv sharded() {
    StackReserve.check();
    return remote.sharded();
  }

  /** Returns the name of the cluster, as set on the builder. */
  public String cluster() {
    return cluster;
  }

  /**
   * Returns whether the leader of the first group answers. If not, the reason says what is wrong
   * with each seed and member. The answer comes from memory; the client asks once a second while it
   * makes calls, and otherwise every five seconds.
   */
  public HealthAnswer ready() {
    StackReserve.check();
    return remote.ready();
  }

  /** Returns the conflicts and retries of this client's transactions, in all its stores. */
  public NodeStatistics.Transactions transactions() {
    StackReserve.check();
    return remote.observation().counts().transactions();
  }

  /**
   * Returns how often leases of this client have lost locks, by the reasons of {@link
   * KvNode#lostLeases}.
   */
  public SortedMap<String, Long> lostLeases() {
    StackReserve.check();
    return remote.observation().lostLeases().counts();
  }

  /** As {@link KvNode#lockWaiters}, for the calls of this client. */
  public int lockWaiters() {
    StackReserve.check();
    return remote.observation().counts().lockWaiters();
  }

  /**
   * Asks a member for {@link KvCluster#diagnose}.
   *
   * @throws io.kvorum.api.UnavailableException if no member answers within the request timeout
   */
  public Diagnosis diagnose() {
    StackReserve.check();
    return remote.diagnose();
  }

  /** Registers an observer for the durations of calls on all of this client's stores. */
  public void addTimeObserver(TimeObserver observer) {
    StackReserve.check();
    Preconditions.notNull(observer, "observer");
    remote.observation().times().add(observer);
  }

  /** Removes an observer. Does nothing if it is not registered. */
  public void removeTimeObserver(TimeObserver observer) {
    StackReserve.check();
    Preconditions.notNull(observer, "observer");
    remote.observation().times().remove(observer);
  }

  /**
   * Fails pending calls, ends the watches, and closes the connections. Cross-group commits in
   * progress get one second to finish, so that they leave no locks. Close leases first, or their
   * locks stay until they expire. The call is bounded and may be repeated.
   */
  @Override
  public void close() {
    StackReserve.check();
    remote.close();
  }

  /** The settings of a client. An invalid setting is refused with InvalidArgumentException. */
  public static final class Builder {

    private List<String> seeds = List.of();
    private String cluster = "kvorum";
    private Network network = new GrpcNetwork(Dialling.PLAIN);
    private Duration timeout = Duration.ofSeconds(10);
    private int valueBytes = StoreOptions.DEFAULT_MAX_VALUE_BYTES;
    private int requests = NodeSettings.DEFAULT_WRITES_IN_FLIGHT;
    private long bytes = NodeSettings.DEFAULT_BYTES_IN_FLIGHT;
    private Scheduler scheduler = Scheduler.SYSTEM;

    private Builder() {
      RatisLogLevels.recommend();
    }

    /**
     * Sets the addresses of some or all nodes, {@code host:port,host:port}. Required. A host name
     * may have many addresses, or none yet: each new connection looks it up, and tries them in
     * turn. The client must also reach the members at the addresses that they have in their group.
     */
    public Builder seeds(String addresses) {
      Preconditions.notNull(addresses, "addresses");
      List<String> given =
          Stream.of(addresses.split(",", -1))
              .map(seed -> PeerAddress.of("seed", seed.strip()).address())
              .distinct()
              .toList();
      given.forEach(HostNames::check);
      seeds = given;
      return this;
    }

    /** Sets the name of the cluster, "kvorum" by default. Nodes of another cluster are not used. */
    public Builder cluster(String name) {
      Preconditions.notNull(name, "name");
      if (name.isBlank()) {
        throw new InvalidArgumentException("the cluster name is blank");
      }
      cluster = name;
      return this;
    }

    /**
     * Sets the certificate of this client, and the authorities that it trusts. The access rule of
     * the nodes must name a host of the certificate, see {@link TlsOptions#allowWrite}. Otherwise
     * its reads and writes end at once with UnavailableException, and its lock requests time out.
     * With only {@code allowRead}, its writes throw InvalidArgumentException. A node's certificate
     * must cover the seed name by which the client reaches that node.
     */
    public Builder tls(TlsOptions options) {
      Preconditions.notNull(options, "options");
      network = new GrpcNetwork(options.transport().dialling());
      return this;
    }

    /** Sets the default timeout of calls, from 1 ms to 1 hour; 10 s by default. */
    public Builder requestTimeout(Duration time) {
      Deadline.checkTimeout(time, "requestTimeout");
      timeout = time;
      return this;
    }

    /**
     * Sets how many writes, and how many bytes of them, may be in flight to each group; 4,096 and
     * 64 MiB by default. Further writes are refused with OverloadedException.
     */
    public Builder maxInFlight(int maxRequests, long maxBytes) {
      if (maxRequests < 1 || maxBytes < 1) {
        throw new InvalidArgumentException(
            "maxInFlight is "
                + maxRequests
                + " requests, "
                + maxBytes
                + " bytes: both must be positive");
      }
      requests = maxRequests;
      bytes = maxBytes;
      return this;
    }

    /**
     * Sets the longest value that {@code put} accepts, up to 256 MiB; 16 MiB by default. Set it to
     * the {@link StoreOptions#maxValueBytes} of the nodes. If it is above the default, nodes with a
     * lower limit are not used.
     */
    public Builder maxValueBytes(int length) {
      if (length < 1 || length > NodeSettings.MAX_VALUE_BYTES) {
        throw new InvalidArgumentException(
            "maxValueBytes is "
                + length
                + ", but must be between 1 and "
                + NodeSettings.MAX_VALUE_BYTES);
      }
      valueBytes = length;
      return this;
    }

    /** For a simulation: the client's time, threads, randomness and connections. */
    Builder simulated(Scheduler itsScheduler, Network itsNetwork) {
      scheduler = itsScheduler;
      network = itsNetwork;
      return this;
    }

    /**
     * Starts the client, which connects in the background. Its threads do not keep the process
     * alive.
     */
    public KvorumClient start() {
      StackReserve.check();
      if (seeds.isEmpty()) {
        throw new InvalidArgumentException(
            "seeds are missing: specify one or more nodes as host:port");
      }
      return new KvorumClient(
          new ClientSettings(
              seeds, cluster, network, timeout, valueBytes, requests, bytes, scheduler));
    }
  }
}
