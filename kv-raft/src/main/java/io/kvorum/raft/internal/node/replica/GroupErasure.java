// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.interpret.Erasures;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.OwnerRecords;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.Erase.Stage;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.client.owners.OwnerSweep;
import io.kvorum.raft.internal.group.disk.FileMaintenance;
import io.kvorum.raft.internal.group.maintenance.Maintenance;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ErasureProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PairProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The erasures of one group, on one of its replicas. The leader marks, raises the watermark to the
 * mark, has the members erase their files one at a time, and has the log record that. It keeps
 * nothing that the next leader would need. Thread-safe.
 *
 * <p>Invariant: a mark is recorded as done only after a round in which every member, the leader
 * first, had erased. No member has older files to hand out by then.
 */
public final class GroupErasure implements AutoCloseable {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final long ANSWER_MILLIS = 3_000;

  /** For so long after a wish, or after its last page, a reader may go on below the mark. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** For the first writes of a map that has just entered the register of owners. */
  private static final long OWNER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** What the store held at a log index. Nothing can have ended before {@code foundedTs}. */
  private record Known(long index, Erasures erasures, long foundedTs) {}

  private final Replica replica;
  private final CheckpointableStore store;
  private final RaftGroup server;
  private final Scheduler scheduler;
  private final Maintenance maintenance;
  private final ReplicaOwner owner;
  private final MemberErasure own;
  private final Worker worker;
  private final long periodMillis;
  private final LongConsumer beforeSkip = this::beforeSkip;

  /** Null until the replica has the group's history. */
  private volatile @Nullable Known known;

  private volatile String waitsFor = "";

  // Confined to the worker.
  private @Nullable Set<TransactionId> prepared; // since a mark has become due; null: none is
  private boolean hasKeptClean;
  private int turn;

  // Guarded by this.
  private long readTs;
  private long readNanos;

  GroupErasure(
      Replica replica,
      ReplicaOwner owner,
      Maintenance maintenance,
      @Nullable FileMaintenance compactions) {
    this.replica = replica;
    this.store = replica.state().store();
    this.server = replica.server();
    this.scheduler = replica.context().scheduler();
    this.maintenance = maintenance;
    this.owner = owner;
    this.own = new MemberErasure(replica, maintenance, compactions);
    this.worker = scheduler.worker(this::run);
    NodeSettings settings = replica.context().settings();
    this.periodMillis = period(settings.eraseWithin(), settings.retention()).toMillis();
  }

  /** From one mark to the next. A mark waits for the retention, and the work needs time too. */
  static Duration period(Duration span, Duration retention) {
    Duration left = retention.compareTo(span) < 0 ? span.minus(retention) : span;
    return Duration.ofMillis(Math.max(left.toMillis() / 5 * 4, span.toMillis() / 100));
  }

  void register(Dispatcher dispatcher) {
    dispatcher.onCall(
        CallProto.KindCase.ERASE_STEP,
        replica.context().answerers(),
        call -> ResultProto.newBuilder().setErasure(answer(call.getEraseStep())));
  }

  void start() {
    replica.context().settings().skipped().erasures().add(beforeSkip);
    scheduler.every(POLL_NANOS, this::poll);
  }

  /** The timestamp up to which the group has erased; 0 if that is unknown. Never blocks. */
  public long erasedTs() {
    return status().map(ErasureProto::getErasedTs).orElse(0L);
  }

  /** For the status of the node; empty while the replica has no data. Never blocks. */
  public Optional<ErasureProto> status() {
    Known now = known;
    if (now == null) {
      return Optional.empty();
    }
    Erasures.Mark done = now.erasures().done();
    boolean hasMissed = own.storeTs() < done.ts() || own.isCatchingUp();
    ErasureProto.Builder status =
        ErasureProto.newBuilder()
            .setErasedTs(Math.max(now.foundedTs(), hasMissed ? 0 : done.ts()))
            .setWishTs(hasMissed ? 0 : Math.max(done.wishTs(), isFoundedLater(now) ? wishTs() : 0))
            .setWaitsFor(
                hasMissed
                    ? describe(server.self(), own.waitsFor())
                    : server.isReadyLeader() ? waitsFor : "");
    replica
        .readSide()
        .holds
        .own()
        .oldestOfApplication()
        .ifPresent(held ->
            status.setSnapshotHolder(held.holder()).setSnapshotOpenMillis(held.open().toMillis()));
    return Optional.of(status.build());
  }

  /* The first group's log has the wishes of all groups. */
  private long wishTs() {
    Known first = owner.firstErasure().orElse(this).known;
    return first == null ? 0 : first.erasures().wishTs();
  }

  private boolean isFoundedLater(Known now) {
    return now.foundedTs() > wishTs();
  }

  /* A mark that serves a wish overrules the retention, so an earlier wish must not count. */
  private long wishFor(Known now) {
    long wishTs = wishTs();
    return now.foundedTs() > wishTs ? 0 : wishTs;
  }

  /* On the timer, so it leaves the store alone. */
  private void poll() {
    Known now = known;
    if (replica.state().applied().applied().index() != (now == null ? -1 : now.index())
        || own.isCatchingUp()
        || (now != null && server.isReadyLeader() && hasWork(now))) {
      worker.start();
    }
  }

  private boolean hasWork(Known now) {
    List<Erasures.Mark> marks = now.erasures().marks();
    long retained =
        replica.state().clock().millis() - replica.context().settings().retention().toMillis();
    return isMarkDue(now, 0)
        || now.erasures().newest().wishTs() > now.erasures().done().wishTs()
        || (marks.size() > 1 && LogTime.millisOf(marks.get(1).ts()) <= retained);
  }

  private boolean isMarkDue(Known now, long inMillis) {
    Erasures.Mark newest = now.erasures().newest();
    long sinceMillis = LogTime.millisOf(Math.max(newest.ts(), now.foundedTs()));
    return wishFor(now) > newest.wishTs()
        || replica.state().clock().millis() + inMillis - sinceMillis >= periodMillis;
  }

  private void run() {
    try {
      Known now = worker.isStopping() ? null : refresh();
      if (now == null || !replica.level().has(Request.ERASURE_LEVEL)) {
        waitsFor = now != null && hasWork(now) ? "feature level " + Request.ERASURE_LEVEL : "";
        return;
      } else if (!hasKeptClean && store.minRetainedTs() > 0) {
        own.keepIfClean();
        hasKeptClean = true;
      }
      own.catchUp(now.erasures().done().ts());
      waitsFor = server.isReadyLeader() && hasWork(now) ? lead(now) : "";
    } catch (IOException | KvException | IllegalStateException e) { // the next poll tries again
      waitsFor = "another attempt after: " + e.getMessage();
    }
  }

  private @Nullable Known refresh() {
    long index = replica.state().applied().applied().index();
    Known now =
        Lineage.of(store).histories().stream()
            .findFirst()
            .map(first -> new Known(index, Erasures.of(store), first.foundedTs()))
            .orElse(null);
    known = now;
    return now;
  }

  /* An erasure that would have begun within a test's step begins before it. */
  private void beforeSkip(long nanos) {
    try {
      Known now =
          server.isReadyLeader() && replica.level().has(Request.ERASURE_LEVEL) ? refresh() : null;
      if (now != null && isMarkDue(now, TimeUnit.NANOSECONDS.toMillis(nanos))) {
        sweepOwners();
        propose(new Request.Erase(Stage.MARK, wishFor(now)));
      }
    } catch (KvException | IllegalStateException e) {
      scheduler.reportStep(e); // then it begins afterwards
    }
  }

  // ---- as the leader ---------------------------------------------------------------------------

  /** Takes the next steps, and returns what the one after them waits for. */
  private String lead(Known now) {
    List<String> waits = new ArrayList<>();
    if (isMarkDue(now, 0)) {
      mark(now).ifPresent(waits::add);
    }
    Erasures erasures = Erasures.of(store);
    raiseWatermark(erasures, waits);
    long watermark = store.minRetainedTs();
    if (erasures.upTo(watermark).ts() > erasures.done().ts()) {
      long wished = erasures.wished().ts();
      eraseMembers(Math.max(erasures.marks().get(1).ts(), wished <= watermark ? wished : 0), waits);
    }
    return String.join("; ", waits);
  }

  /* Returns what the mark waits for. A prepared part may belong to an acknowledged delete. */
  private Optional<String> mark(Known now) {
    Set<TransactionId> open = prepared;
    if (open == null) {
      sweepOwners();
      open = new HashSet<>(StateReads.prepared(store));
      prepared = open;
    }
    open.retainAll(StateReads.prepared(store));
    if (!open.isEmpty()) {
      return Optional.of("a transaction over several groups");
    } else if (!Erasures.hasCopies(StateReads.held(store).holdings().orElse(null))) {
      propose(new Request.Erase(Stage.MARK, wishFor(now)));
    }
    if (Erasures.of(store).newest().equals(now.erasures().newest())) {
      return Optional.of("a move of keys");
    }
    prepared = null;
    return Optional.empty();
  }

  private void sweepOwners() {
    OwnerRecords.Head before = OwnerRecords.head(store);
    replica.router().sweepOwners(OwnerSweep.NOTICE, TIMEOUT);
    worker.rest(before.equals(OwnerRecords.head(store)) ? 0 : OWNER_NANOS, TimeUnit.NANOSECONDS);
    replica.router().sweepOwners(Duration.ZERO, TIMEOUT);
  }

  private void raiseWatermark(Erasures erasures, List<String> waits) {
    long watermark = store.minRetainedTs();
    long wanted = erasures.upTo(maintenance.retainedTs()).ts();
    long wished = erasures.wished().ts();
    if (wished > Math.max(watermark, wanted)) {
      SortedMap<String, Optional<ErasureProto>> read = askAll(wished);
      read.values().removeIf(answer -> answer.filter(ErasureProto::getIsRead).isEmpty());
      if (read.isEmpty()) {
        wanted = wished;
      } else {
        waits.add("running transactions and watches on " + String.join(", ", read.keySet()));
      }
    }
    long allowed = erasures.upTo(Math.min(wanted, maintenance.heldTs())).ts();
    if (allowed > watermark) {
      propose(new Request.Watermark(allowed));
    }
    if (wanted > Math.max(allowed, watermark)) {
      waits.add(
          replica
              .readSide()
              .holds
              .own()
              .oldest()
              .map(held -> "a snapshot that is open on " + held.holder())
              .orElse(server.self() + " to learn the open snapshots after its start"));
    }
  }

  private void eraseMembers(long goal, List<String> waits) {
    List<String> behind = new ArrayList<>();
    long done = Long.MAX_VALUE;
    boolean isBusy = false;
    for (Map.Entry<String, Optional<ErasureProto>> member : askAll(0).entrySet()) {
      ErasureProto answer = member.getValue().orElse(null);
      done = Math.min(done, answer == null ? 0 : answer.getErasedTs());
      if (answer == null) {
        waits.add(member.getKey() + ", which does not answer");
      } else if (answer.getErasedTs() < goal) {
        behind.add(member.getKey());
        isBusy |= answer.getIsWorking();
        waits.add(describe(member.getKey(), answer.getWaitsFor()));
      }
    }
    if (done >= goal) {
      propose(new Request.Erase(Stage.DONE, done));
    } else if (!isBusy && !behind.isEmpty()) {
      // The leader goes last: its log serves the others until they have caught up.
      var _ = behind.size() > 1 && behind.remove(server.self());
      var _ =
          Blocking.join(
              ask(behind.get(Math.floorMod(turn++, behind.size())), Protos.pair(goal, 1)));
    }
  }

  private static String describe(String member, String waitsFor) {
    return member
        + (waitsFor.isEmpty() ? " to rewrite its files" : ", which waits for " + waitsFor);
  }

  /*
   * An answer is empty if the member is silent. Another timestamp begins the readers' grace anew,
   * so a question that is not about readers has 0.
   */
  private SortedMap<String, Optional<ErasureProto>> askAll(long ts) {
    RaftGroup.Configuration members = server.configuration();
    Set<String> all = new TreeSet<>(members.voters().keySet());
    List.of(members.learners(), members.leaving(), members.leavingLearners())
        .forEach(more -> all.addAll(more.keySet()));
    PairProto step = Protos.pair(ts, 0);
    Map<String, CompletableFuture<Optional<ErasureProto>>> asked =
        new TreeMap<>(Map.of(server.self(), ask(server.self(), step)));
    all.forEach(member -> asked.computeIfAbsent(member, _ -> ask(member, step)));
    SortedMap<String, Optional<ErasureProto>> answers = new TreeMap<>();
    asked.forEach((member, answer) -> answers.put(member, Blocking.join(answer)));
    return answers;
  }

  private CompletableFuture<Optional<ErasureProto>> ask(String member, PairProto step) {
    PeerRequest.Call call = new PeerRequest.Call(CallProto.newBuilder().setEraseStep(step).build());
    return member.equals(server.self())
        ? CompletableFuture.completedFuture(Optional.of(answer(step)))
        : replica
            .handle()
            .links()
            .call(member, call, scheduler, ANSWER_MILLIS)
            .thenApply(response ->
                response.answer().map(PeerAnswer.Result::result).map(ResultProto::getErasure));
  }

  /* Each request has an entry of its own. The store shows whether it was applied. */
  private void propose(Request request) {
    Object _ =
        Waiting.until(
            scheduler.deadline(TIMEOUT),
            scheduler.orTimeout(
                replica.writeSide().log.propose(request), TIMEOUT.toSeconds(), TimeUnit.SECONDS),
            UnavailableException::new);
  }

  // ---- as a member -----------------------------------------------------------------------------

  private ErasureProto answer(PairProto step) {
    replica.state().lifecycle().check();
    if (step.getSecond() != 0) {
      own.start(step.getFirst());
    }
    return ErasureProto.newBuilder()
        .setIsWorking(own.isWorking()) // first: an attempt may end meanwhile
        .setErasedTs(own.doneTs())
        .setWaitsFor(own.waitsFor())
        .setIsRead(step.getFirst() != 0 && step.getSecond() == 0 && isRead(step.getFirst()))
        .build();
  }

  /* The watch of a client keeps nothing here between two pages. The first group has the node's watches of several groups. */
  private synchronized boolean isRead(long ts) {
    if (replica.readSide().commits.pages().takeLowest() < ts || readTs != ts) {
      readTs = ts;
      readNanos = scheduler.nanos();
    }
    return scheduler.nanos() - readNanos < GRACE_NANOS
        || replica.watches().isBehind(ts)
        || owner.firstErasure().filter(first -> first.replica.watches().hasSlow(ts)).isPresent();
  }

  /** Ends the work, and waits for that; the store must still be open. */
  @Override
  public void close() {
    replica.context().settings().skipped().erasures().remove(beforeSkip);
    worker.close();
    own.close();
  }
}
