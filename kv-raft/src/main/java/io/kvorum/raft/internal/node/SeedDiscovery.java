// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.api.GroupMember;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.startup.Seeds;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.runtime.Worker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node in touch with its seeds. The node visits them at its start, every second while it
 * lacks a peer, and every ten seconds otherwise. A visit asks a seed for its members:
 *
 * <ul>
 *   <li>A seed of the node's own history is greeted, and so learns where the node is. If the seed
 *       knows a member at another address, the node visits that address too.
 *   <li>A seed without a replica is greeted, so that it joins the node and founds no cluster.
 *   <li>A seed of another history counts against the node, see {@link SeedHistories}.
 * </ul>
 *
 * <p>Seeds that object also hold writes back if they run a <em>rival</em>: a cluster of any name
 * with a leader and more voters. So a single stray node never stops a larger cluster. Equally many
 * voters suffice against a new directory that has acknowledged nothing. Any number suffices against
 * a restored or recovered store, because the rival may be its own newer past. Thread-safe.
 */
final class SeedDiscovery implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(SeedDiscovery.class);

  /* Both are shorter than the time for which an empty seed listens before it founds a cluster. */
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final long ANSWER_SECONDS = 2;

  private static final int QUIET_ROUNDS = 10;
  private static final long FIRST_ROUND_SECONDS = 5; // a name server may take longer

  private final NodeContext context;
  private final Replica first;
  private final GroupHandle handle;
  private final Scheduler scheduler;
  private final SeedHistories histories = new SeedHistories();
  private final MemberLookup lookup;
  private final PeerLinks strangers; // to any address; they name no history, so all nodes answer
  private final Worker rounds;
  private final boolean isFork;
  private final CompletableFuture<@Nullable Void> firstRound = new CompletableFuture<>();
  private final Set<String> visited = ConcurrentHashMap.newKeySet(); // in the current round
  private volatile int rivalVoters; // the most that were seen during the present objection
  private volatile boolean isUnused; // the directory is new, and writes were held back so far

  // guarded by this
  private final Map<String, PeerLinks> links = new HashMap<>();
  private boolean isClosed;

  SeedDiscovery(Replica first) {
    this.context = first.context();
    this.first = first;
    this.handle = first.handle();
    this.scheduler = context.scheduler();
    this.lookup = new MemberLookup(this::ask, scheduler, TimeUnit.SECONDS.toMillis(ANSWER_SECONDS));
    this.strangers = handle.links().beyond(context.settings().self().address());
    this.isUnused = context.directory().identity().start().number() == 1;
    this.isFork =
        Lineage.of(first.state().store()).current().filter(Lineage.History::isFork).isPresent();
    this.rounds = scheduler.worker("kvorum-" + context.id() + "-seeds", this::run);
  }

  /** Waits briefly for most of the seeds, so that a node of another history is never ready. */
  void start() {
    rounds.start();
    scheduler.later(TimeUnit.SECONDS.toNanos(FIRST_ROUND_SECONDS), () -> firstRound.complete(null));
    var _ = Waiting.untilDone(firstRound, ANSWER_SECONDS, scheduler);
  }

  /** Why the seeds keep the node from being ready; empty if they do not. */
  Optional<String> unready() {
    return histories.objection();
  }

  /** Why the seeds keep the node from accepting writes; empty if they do not. */
  Optional<String> obstacleToWrites() {
    return !firstRound.isDone() && voters() == 1
        ? Optional.of("this node is still checking its seeds for another cluster")
        : rivalry();
  }

  private Optional<String> rivalry() {
    int rival = rivalVoters;
    return rival > 0 && (isFork || (isUnused ? rival >= voters() : rival > voters()))
        ? histories.objection().map(why -> "this node accepts no writes, because " + why)
        : Optional.empty();
  }

  private int voters() {
    return handle.server().voters().current().size();
  }

  private void run() {
    int skipped = QUIET_ROUNDS;
    while (!rounds.isStopping() && first.health().live().isYes()) {
      Deadline next = scheduler.deadline(ROUND);
      try {
        if (++skipped >= QUIET_ROUNDS || lacksPeer()) {
          skipped = 0;
          round();
        }
      } catch (RuntimeException e) {
        scheduler.reportStep(e);
      }
      firstRound.complete(null);
      rounds.rest(next.remainingNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private boolean lacksPeer() {
    return first.leader().isEmpty()
        || !handle.links().unreachable().isEmpty()
        || !histories.areAllOwn();
  }

  private void round() {
    closeUnusedLinks();
    Optional<String> before = histories.objection();
    Set<String> seeds = Seeds.of(context.group()).addresses();
    histories.keep(seeds);
    CompletableFuture<?>[] visits =
        seeds.stream().map(this::visitSeed).toArray(CompletableFuture<?>[]::new);
    for (CompletableFuture<?> visit : visits) { // a silent seed must not hold up the start
      CompletableFuture<?> _ =
          visit.thenApply(ended -> histories.areMostOwn(seeds.size()) && firstRound.complete(null));
    }
    Blocking.join(CompletableFuture.allOf(visits)); // each is bounded
    // A rival still counts while it elects a leader, or is cut off.
    rivalVoters = histories.objection().isEmpty() ? 0 : Math.max(rivalVoters, askRivals());
    isUnused = isUnused && rivalry().isPresent();
    if (before.isEmpty()) {
      histories.objection().ifPresent(why -> LOG.warn("{}: {}", context.id(), why));
    }
  }

  private int askRivals() {
    MemberLookup ofAnyHistory = new MemberLookup(strangers, scheduler, lookup.timeoutMillis());
    return histories.others().stream().map(ofAnyHistory::ask).toList().stream()
        .flatMap(response -> Blocking.join(response).answer().stream())
        .filter(reply -> reply.leader().isPresent())
        .mapToInt(reply -> reply.addresses().size())
        .max()
        .orElse(0);
  }

  private CompletableFuture<?> visitSeed(String seed) {
    if (seed.equals(context.settings().self().address())) {
      histories.heard(seed, SeedHistories.Answer.OWN);
      return CompletableFuture.completedFuture(null);
    }
    return lookup
        .ask(seed)
        .thenAccept(response -> {
          SeedHistories.Answer answer = judge(response);
          histories.heard(seed, answer);
          if (answer == SeedHistories.Answer.OWN) {
            PeerAnswer.Members reply = response.answer().orElseThrow();
            meet(seed, reply);
            visitMoved(reply);
          } else if (answer == SeedHistories.Answer.NONE && histories.objection().isEmpty()) {
            first.admission().announceAt(seed, this::ask);
          }
        });
  }

  private SeedHistories.Answer judge(Response<PeerAnswer.Members> response) {
    if (response.isAnswered()) {
      return response.answer().filter(this::isOfGroup).isPresent()
          ? SeedHistories.Answer.OWN
          : SeedHistories.Answer.OTHER;
    } else if (response.refusal().isPresent()) {
      return SeedHistories.Answer.NONE;
    }
    return response.cause() instanceof NeverSentException.OtherHistory
        ? SeedHistories.Answer.OTHER
        : SeedHistories.Answer.SILENT;
  }

  private boolean isOfGroup(PeerAnswer.Members reply) {
    return reply.group().equals(handle.server().group());
  }

  /* An address that is passed on may be stale, so only the node at that address is believed. */
  private void visitMoved(PeerAnswer.Members reply) {
    for (GroupMember member : reply.members().values()) {
      if (hasMoved(member) && !member.id().equals(reply.self()) && visited.add(member.address())) {
        CompletableFuture<?> _ = // the next round asks again
            lookup
                .find(handle.server().group(), member.address())
                .thenAccept(found -> found.ifPresent(there -> meet(member.address(), there)));
      }
    }
  }

  private boolean hasMoved(GroupMember member) {
    String known = handle.members().known().get(member.id());
    return known != null && !known.equals(member.address()) && !member.id().equals(context.id());
  }

  /* Each of the two nodes learns where the other one is. */
  private void meet(String address, PeerAnswer.Members reply) {
    if (reply.self().equals(context.id())) {
      return;
    }
    GroupMember peer = reply.members().get(reply.self());
    if (peer != null && hasMoved(peer) && handle.links().unreachable().containsKey(peer.id())) {
      handle.port().addresses().announced(peer.id(), peer.address());
    }
    GroupMember self = reply.members().get(context.id());
    boolean isStale = self != null && !self.address().equals(context.settings().self().address());
    if (isStale || !handle.eligibility().hasAnswered(reply.self())) {
      first.admission().greetAt(address, reply.self(), this::ask);
    }
  }

  private CompletableFuture<PeerAnswer> ask(String address, PeerRequest request) {
    visited.add(address);
    return linkTo(address).ask(address, request);
  }

  /* Apart from the links of the group, on which a silent address counts as a silent member. */
  private synchronized PeerLinks linkTo(String address) {
    PeerLinks link = links.computeIfAbsent(address, handle.links()::beyond);
    link.speakFor(context.directory().identity()::history);
    if (isClosed) {
      link.close();
    }
    return link;
  }

  private void closeUnusedLinks() {
    Map<String, PeerLinks> unused;
    synchronized (this) {
      unused = new HashMap<>(links);
      unused.keySet().removeAll(visited);
      links.keySet().removeAll(unused.keySet());
      visited.clear();
    }
    unused.values().forEach(PeerLinks::close);
  }

  /** Does not wait for the thread, which may be asking a name server. */
  @Override
  public void close() {
    rounds.stop();
    strangers.close();
    List<PeerLinks> open;
    synchronized (this) {
      isClosed = true;
      open = List.copyOf(links.values());
    }
    open.forEach(PeerLinks::close);
  }
}
