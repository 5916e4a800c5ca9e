// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.group.health.AdditionalGroups;
import io.kvorum.raft.internal.group.health.Callbacks;
import io.kvorum.raft.internal.group.health.ProgressCheck;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.replica.GroupErasure;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicaOwner;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.Closer;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.RaftPort;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Watchdog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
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

  private final NodeContext context;
  private final Watchdog watchdog;
  private final Replicas replicas;
  private final E extension;
  private final HostedReplica first;
  private final Optional<SeedDiscovery> seeds;
  private final Optional<Callbacks> callbacks;

  /** Opens the port and the first group. {@code opened} gets all that is opened. */
  Node(NodeContext context, Closer opened, BiFunction<NodeContext, Replicas, E> extend)
      throws IOException {
    this.context = context;
    this.watchdog = opened.add(context.scheduler().watchdog());
    Replica replica =
        Replica.open(
            context,
            (itself, state, parts) -> RaftPort.open(itself, state, parts).first(),
            new FirstOwner(),
            new GroupLevel.Limit.Hold(context.settings().allowedLevel()),
            opened);
    AutoCloseable _ = opened.add(this::finishCallbacks);
    this.replicas =
        new Replicas(
            context, replica, AdditionalOwner::new, additional -> extension().attach(additional));
    this.extension = extend.apply(context, replicas);
    this.first = HostedReplica.of(context.group().cluster(), replica, extension.attach(replica));
    this.seeds =
        context.group().bootstrap() == Bootstrap.SEEDS
            ? Optional.of(opened.add(new SeedDiscovery(replica)))
            : Optional.empty();
    this.callbacks =
        Optional.ofNullable(context.settings().listener())
            .map(listener ->
                opened.add(
                    new Callbacks(
                        context.id(),
                        listener,
                        replica.server()::leader,
                        context.reserve(),
                        replica.state().lifecycle()::failure,
                        this::failures,
                        this::leaders,
                        context.scheduler())));
  }

  /** Starts the replicas in the directory, and the background work; once. */
  void start() {
    LOG.info(
        "{}: started at {}, with its data in {}",
        context.id(),
        context.settings().self().address(),
        context.directory().root());
    replicas.first().start();
    callbacks.ifPresent(Callbacks::start);
    replicas.restart();
    extension.start();
    context.blobRepair().start();
    seeds.ifPresent(SeedDiscovery::start);
    watchdog.start(
        new Watched(), ProgressCheck.period(context.settings().electionMax().toMillis()));
  }

  public NodeContext context() {
    return context;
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
  Lifecycle lifecycle() {
    return replicas.first().state().lifecycle();
  }

  /** Whether the calling thread runs code of a user, for which {@link #close} would wait. */
  boolean isOwn() {
    return context.threads().isOwn()
        || replicas.first().isOwn()
        || callbacks.filter(Callbacks::isOwn).isPresent();
  }

  /** Closes everything; once, in a thread that is never interrupted. */
  void close() {
    var _ = lifecycle().close();
    watchdog.close();
    callbacks.ifPresent(Callbacks::close); // the owner knows what happens now
    seeds.ifPresent(SeedDiscovery::close);
    extension.close(); // first: the last moment of a backup needs all groups
    context.scheduler().beginStop(); // work for the node may meet a group that has closed
    replicas.close();
    first.closeNow();
  }

  /** Ends the threads of a node whose {@link #close} has failed. Its stores may stay open. */
  void abandon(Throwable failure) {
    Closer threads = new Closer();
    AutoCloseable _ = threads.add(this::finishCallbacks);
    var _ = threads.add(context.answerers()::shutdownNow);
    var _ = threads.add(context.blobRepair());
    threads.undo(failure);
  }

  /* What they read is still open; bounded, and the stores wait for a read that takes longer. */
  private void finishCallbacks() throws InterruptedException {
    if (!context.threads().end(CALLBACK_SECONDS)) {
      LOG.warn(
          "{}: callbacks of asynchronous calls were still running {} s after the node was closed",
          context.id(),
          CALLBACK_SECONDS);
    }
  }

  private Map<String, Throwable> failures() {
    boolean isPlaced = context.settings().replicas() > 0; // then a removal is no failure
    Map<String, Throwable> failures = new HashMap<>();
    for (HostedReplica hosted : replicas.additional().values()) {
      hosted
          .failure()
          .filter(why -> !(isPlaced && hosted.isRemoved()))
          .ifPresent(why -> failures.put(hosted.name(), why));
    }
    return failures;
  }

  private Map<String, String> leaders() {
    Map<String, String> leaders = new HashMap<>();
    for (HostedReplica hosted : replicas.additional().values()) {
      hosted.running().flatMap(Replica::leader).ifPresent(id -> leaders.put(hosted.name(), id));
    }
    return leaders;
  }

  private final class Watched implements Watchdog.Subject {

    @Override
    public CompletableFuture<Boolean> isExcused() {
      return replicas.first().isExcused();
    }

    @Override
    public CompletableFuture<?> selfTest() {
      return replicas.first().selfTest();
    }

    @Override
    public List<Replica> additional() {
      List<Replica> started = new ArrayList<>();
      replicas.additional().values().forEach(hosted -> hosted.started().ifPresent(started::add));
      return started;
    }

    /* The steps that need the least memory come first. */
    @Override
    public void stop(StoreFailedException reason) {
      var _ = lifecycle().fail(reason);
      List<Replica> all = additional();
      all.add(0, replicas.first());
      all.forEach(replica -> replica.state().lifecycle().fail(reason));
      callbacks.ifPresent(Callbacks::wake);
      all.forEach(Replica::stopAfterFailure);
    }
  }

  private abstract class GroupOwner implements ReplicaOwner {
    @Override
    public Optional<String> obstacleToWrites() {
      return seeds.flatMap(SeedDiscovery::obstacleToWrites);
    }

    @Override
    public void statusChanged() {
      callbacks.ifPresent(Callbacks::wake);
    }
  }

  /* The first group speaks for the node. It is opened before the extension exists. */
  private final class FirstOwner extends GroupOwner {
    @Override
    public TimestampSource timestamps(ReadProto.Scope scope) {
      return extension.timestamps(scope);
    }

    @Override
    public CompletableFuture<ResultProto> mark(ResultProto result) {
      return extension.mark(result);
    }

    @Override
    public CompletableFuture<Void> beforeRemoval(PeerRequest.RemoveMember remove) {
      return extension.beforeRemoval(remove);
    }

    @Override
    public Optional<AdditionalGroups> additionalGroups() {
      return extension.additionalGroups();
    }

    @Override
    public Optional<String> unready() {
      return watchdog
          .unready()
          .or(() -> seeds.flatMap(SeedDiscovery::unready))
          .or(extension::unready);
    }

    @Override
    public void catalogChanged() {
      extension.catalogChanged();
    }
  }

  private final class AdditionalOwner extends GroupOwner {
    private final String group;

    AdditionalOwner(String group) {
      this.group = group;
    }

    @Override
    public TimestampSource timestamps(ReadProto.Scope scope) {
      return extension.timestamps(group, scope);
    }

    @Override
    public boolean isPlacedAsNew() {
      return extension.isPlacedAsNew(group);
    }

    @Override
    public Optional<GroupErasure> firstErasure() {
      return Optional.of(replicas.first().erasure());
    }

    @Override
    public Optional<String> unready() {
      return watchdog.unready();
    }
  }
}
