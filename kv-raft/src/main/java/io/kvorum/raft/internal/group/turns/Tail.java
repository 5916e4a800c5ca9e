// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static io.kvorum.fsm.wire.Commands.requestsOf;
import static io.kvorum.fsm.wire.TransactionRequest.BLIND;
import static io.kvorum.raft.internal.group.turns.PendingRequest.NOT_COMMITTED;
import static io.kvorum.raft.internal.group.turns.PendingRequest.NOWHERE;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.PendingRequest.Kind;
import io.kvorum.raft.internal.group.turns.PendingRequest.RequestName;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.SerialExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/*
 * Implementation notes. Each request has a place, and the writes of all live requests stand in one
 * WriteTree. A view is that tree with a range of places, so no question passes over the requests.
 *
 *   committed  [ appended by this follower | sent from here, or admitted by this leader ]
 *            lastCommitted               lastOrdered
 *
 * A request keeps its place unless the log orders it otherwise, so a write normally enters the tree
 * once. Old commits leave it in bulk.
 *
 * A surprise, such as an unforeseen conflict, outdates the predictions behind it. They are all made
 * again in one pass, which the requests of an entry share.
 */

/**
 * The writes of one group that a process knows to be on their way, in the probable order of the
 * log. It is kept only while that pays, see {@link Upkeep}. It only predicts; no result depends on
 * it. Only the owner of the pipeline changes it. Other threads leave their news in the pipeline's
 * queue, and read what was published last. Only {@link #viewAt} waits, and not for long.
 *
 * <p>Invariants: (1) a view holds all writes of a request or none, and never changes; (2) it holds
 * no request that is predicted to fail; (3) at a replica it is empty while a write that it lacks
 * may matter to it; (4) the tail is bounded in bytes, and so are the requests of all views
 * together.
 */
public final class Tail {

  /** Of those that have committed. */
  static final int MAX_REQUESTS = 1_024;

  static final int MAX_BYTES = 4 << 20;
  static final int MAX_REQUEST_BYTES = 256 << 10;

  /** A longer entry is one long request. */
  private static final int MAX_ENTRY_BYTES = 1 << 20;

  /** A follower that is further behind reads no entries ahead. */
  private static final int MAX_UNREAD = 64;

  /** A request overtakes no more, because each place costs a check. */
  private static final int MAX_PASSED = 32;

  /** The views of one generation keep at most twice {@link #MAX_BYTES}. */
  static final int MAX_GENERATIONS = 4;

  private static final long MAX_WAIT_NANOS = 20_000_000;
  private static final long END = Long.MAX_VALUE;

  /** Before a sent request, for those that the log puts there. Each that overtakes may halve it. */
  private static final long GAP = 1 << 24;

  /** Before any other request. */
  private static final long STEP = 16;

  private record Entry(long index, ByteString logData) {}

  /**
   * @param evictedTs of the last commit that has left
   * @param resolvedTs of the last commit whose entry it knows to be carried out
   * @param oldestStartTs no live open request has read an older snapshot
   * @param generation rises whenever {@link #MAX_BYTES} have been added
   */
  private record Published(
      @Nullable WriteTree writes,
      NavigableMap<Long, Long> places,
      long evictedTs,
      long resolvedTs,
      long oldestStartTs,
      long generation) {}

  private final Scheduler scheduler;
  private final SerialExecutor pipeline;

  /* Appended entries are read at the next question, and most never are. */
  private final Queue<Entry> unread = new ConcurrentLinkedQueue<>();

  private final LongAccumulator missedIndex = new LongAccumulator(Math::max, 0); // of an entry
  private final LongAccumulator missedTs = new LongAccumulator(Math::max, 0); // of a commit
  private volatile boolean hasReplica;
  private volatile long carriedIndex;
  private volatile long carriedTs; // of the last commit that has changed keys
  private volatile boolean hasFinished; // perhaps, and their waiters are not told

  private final ShortLock lock = new ShortLock();
  private final Map<Long, Integer> viewed = new HashMap<>(); // by generation; guarded by lock

  // written by the owner
  private volatile boolean isKept;
  private volatile int pending;
  private volatile long outdatedFrom = END; // the place from which predictions are out of date
  private volatile Published published = new Published(null, TreePMap.empty(), 0, 0, END, 0);

  // of the owner
  private final Map<RequestName, PendingRequest> byId = new HashMap<>();
  private final Queue<PendingRequest> committed = new ArrayDeque<>(); // the oldest first
  private final NavigableMap<Long, PendingRequest> open = new TreeMap<>(); // by place
  private final Queue<PendingRequest> finished = new ArrayDeque<>(); // their waiters are not told
  private @Nullable WriteTree writes;
  private TreePMap<Long, Long> places = TreePMap.empty(); // of the commits, by their timestamps
  private long lastCommitted;
  private long lastOrdered;
  private long bytes;
  private long addedBytes;
  private long evictedTs;
  private long resolvedTs;
  private long oldestStartTs = END;
  private Upkeep upkeep = Upkeep.NONE;
  private int added; // since the last review
  private int uses; // conflicts, and requests with assumed writes

  public Tail(Scheduler scheduler, SerialExecutor pipeline) {
    this.scheduler = scheduler;
    this.pipeline = pipeline;
  }

  /** Runs a task once the requests that this thread has submitted have their places. */
  Executor behindRequests() {
    return pipeline;
  }

  /** This process has a replica, which reports all entries of the log. */
  public void followsLog() {
    hasReplica = true;
  }

  boolean hasReplica() {
    return hasReplica;
  }

  /**
   * Transactions conflict, so keep the tail as long as it pays.
   *
   * @param isNeeded whether a call starves without it
   */
  void keep(boolean isNeeded) {
    pipeline.executeAlone(() -> used(isNeeded));
  }

  private void used(boolean isNeeded) {
    uses++;
    upkeep = upkeep.afterConflict(isNeeded);
    if (!isKept && upkeep.keeps()) {
      isKept = true;
      reviewLater();
    }
  }

  private void reviewLater() {
    scheduler.later(Upkeep.PERIOD_NANOS, () -> pipeline.executeAlone(this::review));
  }

  private void review() {
    upkeep = upkeep.afterPeriod(added, uses);
    added = 0;
    uses = 0;
    isKept = upkeep.keeps();
    if (isKept) {
      reviewLater();
    }
    if (!isKept || lastOrdered > END / 2) { // the places begin again
      forgetAll();
    }
  }

  boolean isKept() {
    return isKept;
  }

  boolean mayHold(long requestBytes) {
    return isKept && requestBytes <= MAX_REQUEST_BYTES;
  }

  /** Whether a pass over the pending requests takes a while. */
  public boolean isLong() {
    return pending > MAX_PASSED;
  }

  /** Forgets all requests. A new leader may have truncated the log. */
  public void clear() {
    pipeline.executeAlone(this::forgetAll);
  }

  private void forgetAll() {
    committed.forEach(request -> missedTs.accumulate(request.commitTs));
    open.values().forEach(request -> missedIndex.accumulate(request.index));
    for (Entry entry = unread.poll(); entry != null; entry = unread.poll()) {
      missedIndex.accumulate(entry.index());
    }
    finished.addAll(open.values());
    open.clear();
    committed.clear();
    byId.clear();
    writes = null;
    places = TreePMap.empty();
    lastCommitted = 0;
    lastOrdered = 0;
    bytes = 0;
    oldestStartTs = END;
    publish();
    tellWaiters();
  }

  // ---- questions, of any thread --------------------------------------------------------------

  /**
   * The writes that a run at this snapshot is to see; it must release them. The run's thread first
   * waits for the requests in the pipeline's queue, each of which would defeat it unseen.
   */
  public TailView viewAt(long readTs) {
    if (isKept) {
      pipeline.awaitSteps(MAX_WAIT_NANOS);
    }
    Published now = current();
    long missed = missedTs.get();
    long above = placeAt(now.places, readTs);
    if (now.writes == null
        || now.writes.highest() <= above
        || (hasReplica && !isWhole(now))
        || readTs < Math.max(missed, now.evictedTs)
        || Math.min(readTs, carriedTs) > Math.max(missed, now.resolvedTs)) { // it lags behind
      return TailView.EMPTY;
    }
    long generation = now.generation;
    try (var _ = lock.hold()) {
      if (!viewed.containsKey(generation) && viewed.size() >= MAX_GENERATIONS) {
        return TailView.EMPTY;
      }
      viewed.merge(generation, 1, Integer::sum);
    }
    // Without a replica, only the requests of one snapshot are known to fit together.
    Predicate<PendingRequest> fits = one -> hasReplica || one.isBlind() || one.startTs() == readTs;
    return new TailView(now.writes, above, END, fits, () -> release(generation));
  }

  /* Of the last commit that a snapshot holds. */
  private static long placeAt(NavigableMap<Long, Long> places, long ts) {
    Map.Entry<Long, Long> last = places.floorEntry(ts);
    return last == null ? 0 : last.getValue();
  }

  private void release(long generation) {
    try (var _ = lock.hold()) {
      viewed.computeIfPresent(generation, (_, views) -> views == 1 ? null : views - 1);
    }
  }

  /** Whether a view shows the writes of all processes, as far as they have come here. */
  public boolean isWhole() {
    return isKept && hasReplica && isWhole(current());
  }

  /* A missed write may have doomed the requests that have read an earlier snapshot. */
  private boolean isWhole(Published now) {
    return now.oldestStartTs >= missedTs.get() && carriedIndex >= missedIndex.get();
  }

  /** The writes that have not committed yet, for a short look. */
  TailView underWay() {
    Published now = current();
    return new TailView(now.writes, placeAt(now.places, END), END);
  }

  private Published current() {
    if (!unread.isEmpty() || outdatedFrom != END) {
      if (pipeline.isOwn()) {
        refresh();
      } else {
        pipeline.executeAlone(this::refresh);
      }
    }
    return published;
  }

  // ---- predictions ---------------------------------------------------------------------------

  private void refresh() {
    for (Entry entry = unread.poll(); entry != null; entry = unread.poll()) {
      read(entry.index(), entry.logData());
    }
    publish();
  }

  private void publish() {
    if (outdatedFrom != END) {
      for (PendingRequest request : open.tailMap(outdatedFrom).values()) {
        request.isDoomed = doomOf(request, request.place) != null;
        show(request);
      }
      outdatedFrom = END;
    }
    pending = open.size();
    long generation = addedBytes / MAX_BYTES;
    published = new Published(writes, places, evictedTs, resolvedTs, oldestStartTs, generation);
  }

  private void outdate(long fromPlace) {
    outdatedFrom = Math.min(outdatedFrom, fromPlace);
  }

  private @Nullable Refusal doomOf(PendingRequest request, long place) {
    if (request.isBlind() || request.commitTs != NOT_COMMITTED) {
      return null;
    }
    boolean isComplete = request.startTs() >= Math.max(missedTs.get(), evictedTs);
    return new TailView(writes, placeAt(places, request.startTs()), place)
        .conflictOf(request.transaction, isComplete);
  }

  /* Brings the tree up to date with the place and the prospects of a request. */
  private void show(PendingRequest request) {
    long place = request.isLive() ? request.place : NOWHERE;
    if (place != request.shownAt) {
      if (request.shownAt != NOWHERE) {
        request.changes.forEach(
            (key, _) -> writes = WriteTree.without(writes, key, request.shownAt));
      }
      writes = place == NOWHERE ? writes : WriteTree.with(writes, request, place);
      request.shownAt = place;
    }
    if (place > lastCommitted) {
      oldestStartTs = Math.min(oldestStartTs, request.startTs());
    }
  }

  /* Makes a request the next one behind a place. False if it does not fit. */
  private boolean putBehind(long before, PendingRequest request) {
    Long next = open.higherKey(before);
    long place = before + (next == null ? STEP : Math.min(STEP, (next - before) / 2));
    if (next == null || next != request.place) {
      if (place == before || (request.place == NOWHERE && !add(request))) {
        return false;
      }
      put(request, place);
      request.isDoomed = true; // until the next prediction
      outdate(place);
    }
    lastOrdered = Math.max(lastOrdered, request.place);
    return true;
  }

  private void put(PendingRequest request, long place) {
    open.remove(request.place);
    request.place = place;
    open.put(place, request);
  }

  // ---- the path into the log -----------------------------------------------------------------

  /**
   * Why a request is kept out of the log.
   *
   * @param rival the request that would defeat it; null if there is none
   */
  public record Refusal(Outcome outcome, @Nullable PendingRequest rival) {

    /** Completes at the leader when another process can see the rival's write. */
    CompletableFuture<?> visibleAt(boolean isReplica) {
      if (rival == null) {
        return CompletableFuture.completedFuture(true);
      }
      return isReplica ? CompletableFuture.anyOf(rival.proposed, rival.ended) : rival.ended.copy();
    }
  }

  /** Null unless it is a write or a transaction of at most so many bytes. */
  @Nullable PendingRequest parse(Request request, long maxBytes) {
    RequestName id = idOf(request);
    TransactionRequest transaction = id == null ? null : transactionOf(id, request);
    return id == null || transaction == null || PendingRequest.bytesOf(transaction) > maxBytes
        ? null
        : new PendingRequest(id, transaction);
  }

  private static @Nullable RequestName idOf(Request request) {
    return switch (request.unnumbered()) {
      case Request.Prepare part -> idOf(part.decides() ? Kind.DECISION : Kind.PREPARE, part.id());
      case Request.Commit commit -> idOf(Kind.COMMIT, commit.id());
      case Request.Decide decide -> idOf(Kind.COMMIT, decide.id());
      case Request inner when request instanceof Request.Once once -> {
        Kind kind = inner instanceof Request.OnePhase ? Kind.ONE_PHASE : Kind.WRITE;
        yield new RequestName(kind, once.session(), once.sequence());
      }
      default -> null;
    };
  }

  private static RequestName idOf(Kind kind, TransactionId id) {
    return new RequestName(kind, id.high(), id.low());
  }

  private @Nullable TransactionRequest transactionOf(RequestName id, Request request) {
    if (id.kind() == Kind.COMMIT) {
      PendingRequest prepare = byId.get(new RequestName(Kind.PREPARE, id.high(), id.low()));
      return prepare == null ? null : prepare.transaction.startingAt(BLIND);
    }
    return request.unnumbered() instanceof Request.Write write
        ? new TransactionRequest(
            BLIND, write.mutations(), List.of(), List.of(), List.of(), write.updates())
        : transactionIn(request);
  }

  private static @Nullable TransactionRequest transactionIn(Request request) {
    return switch (request.unnumbered()) {
      case Request.OnePhase one -> one.transaction();
      case Request.Prepare part -> part.transaction();
      default -> null;
    };
  }

  /**
   * Gives a request its place, if it fits. Returns null, unless it is doomed and may be refused.
   * Only for the owner.
   */
  @Nullable Refusal enter(PendingRequest request, boolean mayRefuse) {
    var _ = current();
    if (!isKept || byId.containsKey(request.id)) {
      return null;
    }
    Refusal doom = doomOf(request, END);
    if (doom != null && mayRefuse) {
      uses++;
      if (!overtakes(request, doom)) {
        return doom;
      }
    } else if (add(request)) {
      request.isDoomed = doom != null;
      put(request, Math.max(lastOrdered, open.isEmpty() ? 0 : open.lastKey()) + GAP);
    }
    show(request);
    publish();
    return null;
  }

  /* Puts a request before the writers of keys that it has only read, if all of them then commit. */
  private boolean overtakes(PendingRequest request, Refusal atTheEnd) {
    List<PendingRequest> passed = new ArrayList<>(); // the last first
    Iterator<PendingRequest> earlier = open.descendingMap().values().iterator();
    for (Refusal doom = atTheEnd; doom != null; doom = doomOf(request, passed.getLast().place)) {
      if (request.changes.containsKey(((Outcome.Conflict) doom.outcome()).key())) {
        return false;
      }
      do {
        if (!earlier.hasNext() || passed.size() == MAX_PASSED) {
          return false;
        }
        passed.add(earlier.next());
      } while (!passed.getLast().equals(doom.rival()));
    }
    long behind = passed.getLast().place;
    long before = Math.max(behind - GAP, earlier.hasNext() ? earlier.next().place : lastOrdered);
    if (behind - before < 2
        || !passed.stream().allMatch(PendingRequest::mayBeOvertaken)
        || passed.stream().anyMatch(later -> request.changesOneOf(later.checkedKeys()))
        || !add(request)) {
      return false;
    }
    put(request, before + (behind - before) / 2);
    passed.forEach(later -> later.overtaken++);
    request.passed = passed.getLast().id;
    return true;
  }

  private boolean add(PendingRequest request) {
    added += 1 + request.changes.size() / 32; // a long request costs as much as several
    if (!mayHold(request.bytes)) {
      return false;
    }
    while (!committed.isEmpty()
        && (committed.size() >= MAX_REQUESTS || bytes + request.bytes > MAX_BYTES)) {
      evictQuarter();
    }
    if (bytes + request.bytes > MAX_BYTES) {
      return false;
    }
    uses += request.transaction.assumed().isEmpty() ? 0 : 1;
    byId.put(request.id, request);
    bytes += request.bytes;
    addedBytes += request.bytes;
    return true;
  }

  private void evictQuarter() {
    long last = 0;
    for (int left = Math.ceilDiv(committed.size(), 4); left > 0; left--) {
      PendingRequest oldest = committed.remove();
      evictedTs = Math.max(evictedTs, oldest.commitTs);
      last = oldest.place;
      oldest.shownAt = NOWHERE; // the pass below removes its writes
      forget(oldest);
    }
    writes = WriteTree.above(writes, last);
    places = places.tailMap(evictedTs, true);
  }

  private void forget(PendingRequest request) {
    byId.remove(request.id);
    bytes -= request.bytes;
    open.remove(request.place);
    request.place = NOWHERE;
    show(request);
  }

  /**
   * An attempt to submit the request has ended.
   *
   * @param outcome null if it is not known
   */
  void answered(PendingRequest request, @Nullable Outcome outcome) {
    if (!request.ended.isDone()) {
      pipeline.executeAlone(
          () -> answered(byId.get(request.id), timestampOf(outcome), outcome != null));
    }
  }

  private void answered(@Nullable PendingRequest known, long ts, boolean hasOutcome) {
    if (known == null || known.commitTs != NOT_COMMITTED) {
      return;
    } else if (hasReplica && ts != NOT_COMMITTED && ts > resolvedTs) {
      known.commitTs = ts; // the entries before it are still to come
      outdate(known.isLive() && !known.isConditional ? END : known.place);
    } else if (hasOutcome || known.index == 0) {
      var _ = finish(known, hasReplica ? NOT_COMMITTED : ts);
    }
    if (outdatedFrom == END) { // else the next question does that, once for many answers
      publish();
    }
    known.ended.complete(true);
  }

  private static long timestampOf(@Nullable Outcome outcome) {
    return switch (outcome) {
      case Outcome.Committed done -> done.commitTs();
      case Outcome.Updated done -> done.commitTs();
      case Outcome.Prepared done -> done.preparedTs();
      case null, default -> NOT_COMMITTED;
    };
  }

  /* Ends an open or new request. Returns whether the tail keeps it as a commit. */
  private boolean finish(PendingRequest request, long ts) {
    boolean commits = ts != NOT_COMMITTED && putBehind(lastCommitted, request);
    if (request.place == NOWHERE) { // new, and it does not fit
      return false;
    } else if ((request.isDoomed || request.isConditional) == commits) {
      outdate(request.place);
    }
    if (!commits) {
      forget(request);
      return false;
    }
    request.commitTs = ts;
    request.isDoomed = false;
    lastCommitted = request.place;
    committed.add(open.remove(lastCommitted));
    // The answers to a client may come out of order.
    places = places.plus(Math.max(ts, places.isEmpty() ? ts : places.lastKey()), lastCommitted);
    show(request);
    return true;
  }

  // ---- the log of this replica ---------------------------------------------------------------

  /** A follower has appended an entry, or reads one from its log. */
  public void appended(long index, ByteString logData) {
    if (isKept && index - carriedIndex <= MAX_UNREAD) {
      unread.add(new Entry(index, logData));
    } else {
      missedIndex.accumulate(index);
    }
  }

  private void read(long index, ByteString logData) {
    List<Request> requests = logData.size() > MAX_ENTRY_BYTES ? List.of() : requestsOf(logData);
    boolean isRead = !requests.isEmpty();
    for (Request request : requests) {
      PendingRequest pending = find(request);
      isRead &= pending == null ? !changesKeys(request) : append(pending, index);
    }
    if (!isRead) {
      missedIndex.accumulate(index);
    }
  }

  /* The tail's copy of a request, or a new one; null if the tail cannot hold it. */
  private @Nullable PendingRequest find(Request request) {
    PendingRequest known = byId.get(idOf(request));
    return known == null ? parse(request, MAX_REQUEST_BYTES) : known;
  }

  /* Behind the appended requests, and before those that were only sent. False if it does not fit. */
  private boolean append(PendingRequest request, long index) {
    if (request.place != NOWHERE && request.place <= lastOrdered) {
      return true; // a repetition
    }
    request.index = index;
    return putBehind(lastOrdered, request);
  }

  /** The requests of an entry have their outcomes, which cannot be read yet. */
  public void carriedOut(long index, List<Request> requests, List<Outcome> outcomes) {
    long lastTs = carriedTs;
    boolean hasConflict = false;
    for (int i = 0; i < outcomes.size(); i++) {
      long ts = timestampOf(outcomes.get(i));
      lastTs = ts != NOT_COMMITTED && changesKeys(requests.get(i)) ? ts : lastTs;
      hasConflict |= outcomes.get(i) instanceof Outcome.Conflict;
    }
    long entryTs = lastTs;
    carriedTs = entryTs;
    if (isKept || hasConflict) {
      hasFinished = true;
      pipeline.executeAlone(() -> resolve(index, entryTs, requests, outcomes));
    } else {
      missedTs.accumulate(entryTs);
    }
    carriedIndex = index;
  }

  private void resolve(long index, long entryTs, List<Request> requests, List<Outcome> outcomes) {
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i) instanceof Outcome.Conflict) {
        TransactionRequest lost = transactionIn(requests.get(i));
        used(lost != null && lost.priority().reserves());
      }
    }
    unread.removeIf(entry -> entry.index() <= index);
    for (int i = 0; i < outcomes.size(); i++) {
      long ts = timestampOf(outcomes.get(i));
      if (!resolve(requests.get(i), ts) && ts != NOT_COMMITTED && changesKeys(requests.get(i))) {
        missedTs.accumulate(ts);
      }
    }
    oldestStartTs = END;
    for (PendingRequest request : List.copyOf(open.values())) {
      if (request.commitTs <= entryTs || (request.index != 0 && request.index <= index)) {
        var _ = finish(request, NOT_COMMITTED); // truncated, or applied with a checkpoint
        finished.add(request);
      } else {
        show(request);
      }
    }
    resolvedTs = entryTs;
    publish();
  }

  /* False if the tail lacks the request. */
  private boolean resolve(Request request, long ts) {
    PendingRequest known = ts == NOT_COMMITTED || !isKept ? byId.get(idOf(request)) : find(request);
    if (known == null || (known.place != NOWHERE && known.place <= lastCommitted)) {
      return known != null; // a repetition
    }
    finished.add(known);
    return finish(known, ts);
  }

  private static boolean changesKeys(Request request) {
    return switch (request.unnumbered()) {
      case Request.Write _, Request.OnePhase _, Request.Commit _, Request.Decide _ -> true;
      case Request.DeletePrefix _, Request.Staged _, Request.FinishUpload _ -> true;
      case Request.Prepare part -> part.decides();
      default -> false;
    };
  }

  /** All that was carried out can be read now. */
  public void applied() {
    if (hasFinished) {
      hasFinished = false;
      pipeline.executeAlone(this::tellWaiters);
    }
  }

  private void tellWaiters() {
    while (!finished.isEmpty()) {
      finished.remove().ended.complete(true);
    }
  }
}
