// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.hosting;

import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.health.Callbacks;
import io.kvorum.raft.internal.health.FurtherGroups;
import io.kvorum.raft.internal.node.Bootstrap;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.node.Opened;
import io.kvorum.raft.internal.node.RaftPort;
import io.kvorum.raft.internal.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.raft.GroupLevel;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.replica.ReplicaOwner;
import io.kvorum.raft.internal.runtime.Serving;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node: its port, the {@link Replicas registry} of its replicas, its meeting with the
 * seeds, and its listener. All other services come as an extension. {@link NodeLifecycle} opens and
 * closes a node. Thread-safe.
 *
 * @param <E> the type of the extension
 */
public final class Node<E extends NodeExtension> {

  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final long CALLBACK_SECONDS = 10;

  private final Host host;
  private final Opened opened;
  private final Replicas replicas;
  private final E extension;
  private final HostedReplica first;
  private final Optional<SeedMeeting> seeds;
  private final Optional<Callbacks> callbacks;

  /** Opens the port and the first group. {@code opened} gets all that is opened. */
  Node(Host host, Opened opened, BiFunction<Host, Replicas, E> extend) throws IOException {
    this.host = host;
    this.opened = opened;
    Replica replica =
        Replica.open(
            host,
            (itself, state, parts) -> RaftPort.open(itself, state, parts).first(),
            new FirstOwner(),
            new GroupLevel.Limit.Hold(host.settings().allowedLevel()),
            opened);
    AutoCloseable unused = opened.add(this::finishCallbacks);
    this.replicas =
        new Replicas(host, replica, FurtherOwner::new, further -> extension().attach(further));
    this.extension = extend.apply(host, replicas);
    this.first = HostedReplica.of(host.settings().cluster(), replica, extension.attach(replica));
    this.seeds =
        host.settings().bootstrap() == Bootstrap.SEEDS
            ? Optional.of(opened.add(new SeedMeeting(replica)))
            : Optional.empty();
    this.callbacks =
        Optional.ofNullable(host.settings().listener())
            .map(
                listener ->
                    opened.add(
                        new Callbacks(
                            host.id(),
                            listener,
                            replica.server()::leader,
                            host.reserve(),
                            replica.state().serving()::failure,
                            this::failures,
                            this::leaders,
                            host.scheduler())));
  }

  /** Starts the replicas in the directory, and the background work; once. */
  void start() {
    LOG.info(
        "{}: started at {}, with its data in {}",
        host.id(),
        host.settings().self().address(),
        host.directory().root());
    replicas.first().start();
    callbacks.ifPresent(Callbacks::start);
    replicas.restart();
    extension.start();
    host.keeper().start();
    seeds.ifPresent(SeedMeeting::start);
  }

  public Host host() {
    return host;
  }

  public Replicas replicas() {
    return replicas;
  }

  public E extension() {
    return extension;
  }

  /** The entry of the first group. */
  public HostedReplica first() {
    return first;
  }

  /** The client of the node's store. */
  public KvClient kv() {
    return extension.kv(replicas.first());
  }

  /** Whether the node takes calls: it does as long as its first group does. */
  Serving serving() {
    return replicas.first().state().serving();
  }

  /** Whether the calling thread runs code of a user, for which {@link #close} would wait. */
  boolean isOwn() {
    return host.threads().isOwn()
        || replicas.first().isOwn()
        || callbacks.filter(Callbacks::isOwn).isPresent();
  }

  /** Has {@link #close} run a step after the log has stopped, while the stores are still open. */
  void beforeStoresClose(AutoCloseable step) {
    AutoCloseable unused = opened.add(step);
  }

  /** Closes everything; once, in a thread that is never interrupted. */
  void close() {
    boolean unused = serving().close();
    callbacks.ifPresent(Callbacks::close); // the owner knows what happens now
    seeds.ifPresent(SeedMeeting::close);
    extension.close(); // first: the last moment of a backup needs all groups
    replicas.close();
    first.closeNow();
  }

  /** Ends the threads of a node whose {@link #close} has failed. Its stores may stay open. */
  void abandon(Throwable failure) {
    Opened threads = new Opened();
    AutoCloseable unused = threads.add(this::finishCallbacks);
    unused = threads.add(host.answerers()::shutdownNow);
    unused = threads.add(host.keeper());
    threads.undo(failure);
  }

  /* What they read is still open; bounded, and the stores wait for a read that takes longer. */
  private void finishCallbacks() throws InterruptedException {
    if (!host.threads().end(CALLBACK_SECONDS)) {
      LOG.warn(
          "{}: callbacks of asynchronous calls still ran {} s after closing",
          host.id(),
          CALLBACK_SECONDS);
    }
  }

  private Map<String, Throwable> failures() {
    boolean isPlaced = host.settings().replicas() > 0; // then a removal is no failure
    Map<String, Throwable> failures = new HashMap<>();
    for (HostedReplica hosted : replicas.further().values()) {
      hosted
          .failure()
          .filter(why -> !(isPlaced && hosted.isRemoved()))
          .ifPresent(why -> failures.put(hosted.name(), why));
    }
    return failures;
  }

  private Map<String, String> leaders() {
    Map<String, String> leaders = new HashMap<>();
    for (HostedReplica hosted : replicas.further().values()) {
      hosted.running().flatMap(Replica::leader).ifPresent(id -> leaders.put(hosted.name(), id));
    }
    return leaders;
  }

  /* The first group speaks for the node. It is opened before the extension exists. */
  private final class FirstOwner implements ReplicaOwner {
    @Override
    public TimestampSource timestamps(ReadProto.Scope scope) {
      return extension.timestamps(scope);
    }

    @Override
    public ResultProto mark(ResultProto result) {
      return extension.mark(result);
    }

    @Override
    public CompletableFuture<Void> beforeRemoval(PeerRequest.RemoveMember remove) {
      return extension.beforeRemoval(remove);
    }

    @Override
    public Optional<FurtherGroups> furtherGroups() {
      return extension.furtherGroups();
    }

    @Override
    public Optional<String> unready() {
      return seeds.flatMap(SeedMeeting::unready).or(extension::unready);
    }

    @Override
    public void catalogChanged() {
      extension.catalogChanged();
    }

    @Override
    public void statusChanged() {
      callbacks.ifPresent(Callbacks::wake);
    }
  }

  private final class FurtherOwner implements ReplicaOwner {
    private final String group;

    FurtherOwner(String group) {
      this.group = group;
    }

    @Override
    public TimestampSource timestamps(ReadProto.Scope scope) {
      return extension.timestamps(group, scope);
    }

    @Override
    public void statusChanged() {
      callbacks.ifPresent(Callbacks::wake);
    }
  }
}
