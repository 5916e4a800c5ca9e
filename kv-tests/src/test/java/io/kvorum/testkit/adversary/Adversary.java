// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.adversary.Episode.Delay;
import io.kvorum.testkit.adversary.Holds.Event;
import io.kvorum.testkit.adversary.Holds.Verb;
import io.kvorum.testkit.wire.Message;
import io.kvorum.testkit.wire.Network;
import io.kvorum.testkit.wire.RatisWitness;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Holds the messages and threads of one cluster, as the present {@link Episode} says, and shows
 * each message to the witness. Thread-safe.
 */
final class Adversary implements Network.Rules, AutoCloseable {

  /* Ratis, Kvorum and this package all put the node into the names of its threads. */
  private static final Pattern NODE = Pattern.compile("\\bn\\d+\\b");
  private static final long LOOK_MILLIS = 5;
  private static final long RESTLESS_NANOS = TimeUnit.MILLISECONDS.toNanos(Cluster.TIMEOUT_MILLIS);

  private final Trace trace;
  private final RatisWitness witness;
  private final Network network = new Network(this);
  private final Holds holds = new Holds();
  private final Set<String> unplugged = ConcurrentHashMap.newKeySet();
  private final Map<String, Long> stirredNanos = new ConcurrentHashMap<>();
  private final Map<String, ExecutorService> threads = new ConcurrentHashMap<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  private volatile @Nullable Episode episode;

  Adversary(Trace trace) {
    this.trace = trace;
    this.witness = new RatisWitness(trace::violation);
    var _ = timer.scheduleWithFixedDelay(network::look, 0, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    Site.visit(this::passes);
  }

  /** The holds of earlier episodes last. */
  void begin(Episode next) {
    trace.note("EPISODE of " + next);
    episode = next;
  }

  /** Ends the episode and all holds. */
  void calm() {
    episode = null;
    trace.note("CALM");
    holds.releaseAll();
  }

  /** Connects a node that is about to start. */
  KvNode.Builder connect(String node, KvNode.Builder builder) {
    unplugged.remove(node);
    return network.connect(node, builder);
  }

  /** Makes the stop of a node look like a crash. Its messages that are on their way may arrive. */
  void unplug(String node) {
    unplugged.add(node);
    network.reset(connection -> connection.callee().equals(node));
  }

  /** How many leaders the witness has seen. */
  long elections() {
    return witness.ask(group -> group.leaders().size()).stream().mapToLong(count -> count).sum();
  }

  // ---- messages ------------------------------------------------------------------------------

  @Override
  public Executor threadsOf(String node) {
    return threads.computeIfAbsent(
        node,
        _ -> Executors.newCachedThreadPool(Thread.ofPlatform().name(node + "-port").factory()));
  }

  @Override
  public boolean refuses(Message request) {
    Episode now = episode;
    boolean isLost = now != null && now.loses(Kind.of(request));
    if (isLost) {
      trace.note("lost", request);
    }
    return isLost || unplugged.contains(request.from()) || unplugged.contains(request.to());
  }

  @Override
  public BooleanSupplier sent(Message message) {
    Kind kind = Kind.of(message);
    Episode now = episode;
    Delay delay = now == null ? null : now.ofMessage(message.from(), message.to(), kind);
    trace.note(delay == null ? "sent" : "held", message);
    witness.hears(message);
    if (now == null) {
      return () -> true;
    }
    boolean releases = happens(message.from(), message.isAnswer() ? Verb.ANSWERS : Verb.ASKS, kind);
    releases |= !message.isAnswer() && happens(message.to(), Verb.IS_ASKED, kind);
    if (delay != null) {
      return holds.begin(message.to(), delay.millis(), delay.end())::isOver;
    }
    return releases ? holds.begin(message.to(), now.headStartMillis(), null)::isOver : () -> true;
  }

  @Override
  public void arrives(Message message) {
    trace.note("arrives", message);
    Episode now = episode;
    if (!message.isAnswer()) {
      Kind kind = Kind.of(message);
      Site.handles(kind);
      if (now != null && now.stalls(message.from(), message.to())) {
        stirredNanos.put(message.to(), System.nanoTime());
      }
      if (now != null && happens(message.to(), Verb.GETS, kind)) {
        holds.begin(message.to(), now.headStartMillis(), null).await();
      }
    }
  }

  private boolean happens(String node, Verb verb, Kind kind) {
    if (kind == Kind.CALL || kind == Kind.HEARTBEAT) {
      return false;
    } else if (kind.isRare()) {
      stirredNanos.put(node, System.nanoTime());
    }
    boolean releases = holds.happens(node, new Event(verb, kind));
    if (releases && !timer.isShutdown()) {
      timer.execute(network::look);
    }
    return releases;
  }

  // ---- threads -------------------------------------------------------------------------------

  private void passes(Site site) {
    Episode now = episode;
    if (now == null || !now.hasChosen(site)) {
      return;
    }
    String thread = Thread.currentThread().getName();
    Matcher name = NODE.matcher(thread);
    String node = name.find() ? name.group() : null;
    Delay delay = now.ofThread(site, node, node != null && isRestless(node));
    if (delay != null) {
      trace.pause(thread + " pauses at " + site.name());
      boolean _ = node != null && happens(node, Verb.PAUSES, site.kind());
      holds.begin(Objects.requireNonNullElse(node, thread), delay.millis(), delay.end()).await();
      trace.note(thread + " goes on from " + site.name());
    }
  }

  private boolean isRestless(String node) {
    Long stirred = stirredNanos.get(node);
    return stirred != null && System.nanoTime() - stirred < RESTLESS_NANOS;
  }

  /** To be called once the nodes are closed. Idle threads of their ports end by themselves. */
  @Override
  public void close() {
    timer.shutdown();
  }
}
