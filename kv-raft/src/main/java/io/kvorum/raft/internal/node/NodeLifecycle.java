// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.node.replica.LocalStoreView;
import io.kvorum.raft.internal.node.resources.Closer;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ListenAddress;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.NodeMemory;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.startup.DefaultId;
import io.kvorum.raft.internal.node.startup.SplitBrain;
import io.kvorum.raft.internal.node.startup.StartPlan;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a {@link Node} by its {@link StartPlan}, and closes it. Thread-safe.
 *
 * @param <E> the type of the node's extension
 */
public final class NodeLifecycle<E extends NodeExtension> implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(NodeLifecycle.class);
  private static final int PORT_ATTEMPTS = 5;
  private static final long CLOSE_SECONDS = 120;
  private static final long VOTERS_MILLIS = 30_000;
  private static final long LAST_VOTERS_MILLIS = 5_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  // The direct memory to advise: the longest entry, in the log and on its way to the members.
  private static final long DIRECT_MIB = 256;
  private static final int DIRECT_ENTRIES = 12;

  private final Scheduler scheduler;
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();

  private final Node<E> node;
  private final LocalStoreView localStore;

  private NodeLifecycle(Node<E> node, Scheduler scheduler) {
    this.node = node;
    this.scheduler = scheduler;
    this.localStore = new LocalStoreView(node.context().privateStore(), node.context().reserve());
  }

  /**
   * Starts a node; when this throws, nothing is left open. The calling thread must never be
   * interrupted. See {@link io.kvorum.raft.KvNode.Builder#start} for the errors.
   *
   * @param extend builds the extension, before any replica starts
   */
  public static <E extends NodeExtension> NodeLifecycle<E> start(
      GroupSettings settings, BiFunction<NodeContext, Replicas, E> extend) {
    NodeMemory.shortage(settings.node().storeOptions())
        .ifPresent(why -> LOG.warn("{}: {}", settings.self().id(), why));
    NodeMemory.shrunk(settings.node())
        .ifPresent(limits -> LOG.info("{}: {}", settings.self().id(), limits));
    StartPlan plan = StartPlan.of(settings);
    NodeLifecycle<E> lifecycle =
        new NodeLifecycle<>(open(plan.settings(), extend), settings.node().scheduler());
    Closer running = new Closer();
    var _ = running.add(lifecycle);
    try {
      if (plan.grows()) {
        DefaultId.checkAfterStart(settings);
      }
      if (plan.settings().founders() > 0) {
        lifecycle.awaitVoters(settings.node());
      }
    } catch (RuntimeException | Error e) {
      running.undo(e);
      throw e;
    }
    return lifecycle;
  }

  /* Otherwise the application's first write would spend its timeout at the gate. */
  private void awaitVoters(NodeSettings settings) {
    Deadline deadline = scheduler.deadline(settings.startup().timeout()).atMost(VOTERS_MILLIS);
    while (node.lifecycle().failure().isEmpty()) {
      Optional<String> obstacle = node.replicas().first().founding().obstacle();
      if (obstacle.isEmpty() || deadline.hasPassed()) {
        obstacle.ifPresent(why -> LOG.warn("{}: {}", settings.self().id(), why));
        awaitLastVoters(deadline.atMost(LAST_VOTERS_MILLIS));
        return;
      }
      scheduler.pause(POLL_NANOS, "while waiting for the cluster's voters to join");
    }
  }

  /* Two voters take writes, but survive no failure. The wait is short, as a seed may have died. */
  private void awaitLastVoters(Deadline deadline) {
    while (node.lifecycle().failure().isEmpty()
        && !node.replicas().first().founding().hasAllVoters()
        && !deadline.hasPassed()) {
      scheduler.pause(POLL_NANOS, "while waiting for the cluster's voters to join");
    }
  }

  /** The node, also after it was closed. */
  public Node<E> node() {
    return node;
  }

  /** The node-local store. */
  public MvccStore localStore() {
    return localStore;
  }

  private static <E extends NodeExtension> Node<E> open(
      GroupSettings settings, BiFunction<NodeContext, Replicas, E> extend) {
    if (settings.self().port() != 0 || !settings.join().isEmpty()) {
      return openAtPort(settings, extend);
    }
    // Between choosing a free port and listening on it another process may take it.
    for (int attempt = 1; ; attempt++) {
      try {
        return openAtPort(settings.withPort(ListenAddress.probe(settings.self())), extend);
      } catch (AddressInUseException e) {
        if (attempt == PORT_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static <E extends NodeExtension> Node<E> openAtPort(
      GroupSettings settings, BiFunction<NodeContext, Replicas, E> extend) {
    NodeMemory memory = NodeMemory.of(settings);
    Closer opened = new Closer();
    try {
      Node<E> opening = new Node<>(NodeContext.open(settings, memory, opened), opened, extend);
      opening.start();
      new SplitBrain(
              opening.replicas().first(),
              opening.context().directory().identity(),
              settings.bootstrap())
          .watch();
      return opening;
    } catch (IOException | RuntimeException | Error e) {
      opened.undo(e);
      if (e instanceof KvException || e instanceof InvalidArgumentException) {
        throw (RuntimeException) e;
      } else if (e instanceof Error error) {
        throw error;
      }
      throw explained(settings, e);
    }
  }

  /** See {@link io.kvorum.raft.KvNode#close}. */
  @Override
  public void close() {
    String id = node.context().id();
    boolean isFirst = !isClosing.getAndSet(true);
    boolean _ = node.lifecycle().close();
    if (isFirst) {
      scheduler.start("kvorum-" + id + "-close", this::shutDown);
    }
    if (node.isOwn()) {
      return; // the close waits for this thread
    }
    if (!Waiting.untilDone(closed, CLOSE_SECONDS, scheduler)) {
      throw new KvException("replica " + id + " did not close within " + CLOSE_SECONDS + " s");
    }
    if (isFirst && closed.isCompletedExceptionally()) {
      var _ = Waiting.until(scheduler.passed(), closed, KvException::new);
    }
  }

  /* In a thread of its own, so that an interrupt of the caller's leaves nothing half closed. */
  private void shutDown() {
    try {
      node.close();
      LOG.info("{}: closed", node.context().id());
      closed.complete(null);
    } catch (Throwable e) {
      node.abandon(e);
      closed.completeExceptionally(e);
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private static RuntimeException explained(GroupSettings settings, Throwable failure) {
    for (Throwable t = failure; t != null && t != t.getCause(); t = t.getCause()) {
      if (t instanceof KvException known) {
        return known;
      }
      if (ListenAddress.isBindFailure(t)) {
        return ListenAddress.taken(settings.node().bound(), t);
      }
      if (t instanceof OutOfMemoryError && String.valueOf(t.getMessage()).contains("direct")) {
        return new StoreFailedException(
            "replica "
                + settings.self().id()
                + " has too little direct memory ("
                + t.getMessage()
                + "); start the JVM with -XX:MaxDirectMemorySize="
                + Math.max(DIRECT_MIB, (DIRECT_ENTRIES * settings.logBufferBytes()) >> 20)
                + "m or more",
            failure);
      }
    }
    for (Throwable t = failure; t != null && t != t.getCause(); t = t.getCause()) {
      String name = t.getClass().getSimpleName();
      if (name.startsWith("Corrupt") || name.startsWith("Checksum")) {
        return new StoreCorruptException(
            "the Raft data of replica "
                + settings.self().id()
                + " in "
                + settings.dataDir()
                + " is damaged: "
                + t.getMessage()
                + "; move the data directory away and start the replica again to fetch a copy"
                + " of the data from the other replicas",
            failure);
      }
    }
    return new StoreFailedException(
        "replica "
            + settings.self().id()
            + " in "
            + settings.dataDir()
            + " could not be started: "
            + failure.getMessage()
            + "; fix the cause and start it again. Run 'kv check' to see whether its files are"
            + " damaged",
        failure);
  }
}
