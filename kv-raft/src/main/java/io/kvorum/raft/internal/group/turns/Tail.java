// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static io.kvorum.raft.internal.group.turns.PendingRequest.NOT_COMMITTED;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.PendingRequest.Kind;
import io.kvorum.raft.internal.group.turns.PendingRequest.RequestName;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The tail is a list. A view of it is a copy of some references, and a lookup
 * passes most requests by their Bloom filters. With hundreds of requests under way, even that is too
 * slow for each prediction, so only a request that shares a key is compared with the others.
 *
 *   committed             open
 *   [ the last commits ]  [ appended by this follower | sent from here, or admitted by this leader ]
 */

/**
 * The writes of one group that a process knows to be on their way, in the probable order of the
 * log. It is kept only while that pays, see {@link Upkeep}. It only predicts; no result depends on
 * it. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) a view holds all writes of a request or none; (2) it holds no request that is
 * predicted to fail; (3) at a replica it is empty while a write that it lacks may matter to it; (4)
 * the tail is bounded in requests and bytes.
 */
public final class Tail {

  static final int MAX_REQUESTS = 1_024;
  static final int MAX_BYTES = 4 << 20;
  static final int MAX_REQUEST_BYTES = 256 << 10;

  /** A longer entry is one long request. */
  private static final int MAX_ENTRY_BYTES = 1 << 20;

  /** A follower that is further behind reads no entries ahead. */
  private static final int MAX_UNREAD = 64;

  /** A request overtakes no more, because each place costs a check. */
  private static final int MAX_PASSED = 32;

  private record Entry(long index, ByteString logData) {}

  private final ShortLock lock = new ShortLock();
  private final Scheduler scheduler;

  /* Appended entries are read at the next question, so an append never waits for the lock. */
  private final Queue<Entry> unread = new ConcurrentLinkedQueue<>();

  /* Changed under lock. */
  private final Map<RequestName, PendingRequest> byId = new ConcurrentHashMap<>();
  private volatile boolean isKept;

  private volatile boolean hasReplica;
  private volatile long missedIndex; // of the last appended entry that was not read
  private volatile long carriedIndex;
  private volatile long missedTs; // of the last commit that is not in the tail

  // guarded by lock
  private final Deque<PendingRequest> committed = new ArrayDeque<>(); // the newest first
  private final List<PendingRequest> open = new ArrayList<>();
  private List<PendingRequest> finished = new ArrayList<>(); // their waiters are not told yet
  private KeyCounts keys = new KeyCounts();
  private long bytes;
  private Upkeep upkeep = Upkeep.NONE;
  private int added; // since the last review
  private int uses; // conflicts, and requests with assumed writes
  private long evictedTs;
  private boolean isReordered; // the predictions are out of date

  public Tail(Scheduler scheduler) {
    this.scheduler = scheduler;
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
    try (var _ = lock.hold()) {
      uses++;
      upkeep = upkeep.afterConflict(isNeeded);
      if (!isKept && upkeep.keeps()) {
        isKept = true;
        scheduler.later(Upkeep.PERIOD_NANOS, this::review);
      }
    }
  }

  private void review() {
    try (var _ = lock.hold()) {
      upkeep = upkeep.afterPeriod(added, uses);
      added = 0;
      uses = 0;
      isKept = upkeep.keeps();
      if (isKept) {
        scheduler.later(Upkeep.PERIOD_NANOS, this::review);
        return;
      }
    }
    clear();
  }

  boolean isKept() {
    return isKept;
  }

  /** Forgets all requests. A new leader may have truncated the log. */
  public void clear() {
    try (var _ = lock.hold()) {
      missedTs = Math.max(missedTs, committed.isEmpty() ? 0 : committed.getFirst().commitTs);
      missedIndex = Math.max(missedIndex, open.stream().mapToLong(p -> p.index).max().orElse(0));
      unread.clear();
      finished.addAll(open);
      open.clear();
      committed.clear();
      byId.clear();
      keys = new KeyCounts();
      bytes = 0;
    }
    applied();
  }

  // ---- questions -----------------------------------------------------------------------------

  /** The writes that a run at this snapshot is to see. */
  public TailView viewAt(long readTs) {
    if (!isKept) {
      return TailView.EMPTY;
    }
    try (var _ = lock.hold()) {
      if ((hasReplica && !isWhole()) || readTs < Math.max(missedTs, evictedTs)) {
        return TailView.EMPTY;
      }
      List<PendingRequest> above = above(readTs, predicted().size());
      if (!hasReplica) { // only requests of one snapshot are known to fit together
        above.removeIf(request -> !request.isBlind() && request.startTs() != readTs);
      }
      return new TailView(above);
    }
  }

  /** Whether a view shows the writes of all processes, as far as they have come here. */
  public boolean isWhole() {
    if (!isKept || !hasReplica) {
      return false;
    }
    try (var _ = lock.hold()) {
      for (PendingRequest request : predicted()) {
        if (isLive(request) && request.startTs() < missedTs) {
          return false; // the missed write may have doomed it
        }
      }
      return carriedIndex >= missedIndex;
    }
  }

  /** The last request that is under way, and changes a key that passes the test. */
  @Nullable PendingRequest lastWriter(Predicate<byte[]> isWanted) {
    try (var _ = lock.hold()) {
      for (int i = predicted().size() - 1; i >= 0; i--) {
        if (isLive(open.get(i)) && open.get(i).changes.keySet().stream().anyMatch(isWanted)) {
          return open.get(i);
        }
      }
      return null;
    }
  }

  private static boolean isLive(PendingRequest request) {
    return !request.isDoomed
        && request.id.kind() != Kind.PREPARE
        && (!request.isConditional || request.commitTs != NOT_COMMITTED);
  }

  /* The writes above a snapshot, the newest first, without the open ones from an index on. */
  private List<PendingRequest> above(long ts, int end) {
    List<PendingRequest> above = new ArrayList<>(end);
    for (int i = end - 1; i >= 0; i--) {
      if (isLive(open.get(i)) && open.get(i).commitTs > ts) {
        above.add(open.get(i));
      }
    }
    for (PendingRequest request : committed) {
      if (request.commitTs <= ts) {
        break;
      } else if (isLive(request)) {
        above.add(request);
      }
    }
    return above;
  }

  private List<PendingRequest> predicted() {
    for (Entry entry = unread.poll(); entry != null; entry = unread.poll()) {
      read(entry.index(), decode(entry.logData()));
    }
    for (int i = 0; isReordered && i < open.size(); i++) {
      open.get(i).isDoomed = doomOf(open.get(i), i) != null;
    }
    isReordered = false;
    return open;
  }

  private @Nullable Refusal doomOf(PendingRequest request, int place) {
    if (request.isBlind() || request.commitTs != NOT_COMMITTED) {
      return null;
    }
    TailView before =
        keys.mayLose(request, holds(request))
            ? new TailView(above(request.startTs(), place))
            : TailView.EMPTY;
    Outcome.Conflict conflict =
        before.conflictOf(request.transaction, request.startTs() >= Math.max(missedTs, evictedTs));
    return conflict == null ? null : new Refusal(conflict, before.writerOf(conflict.key()));
  }

  private boolean holds(PendingRequest request) {
    return request.equals(byId.get(request.id));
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
      return isReplica ? CompletableFuture.anyOf(rival.proposed, rival.ended) : rival.ended();
    }
  }

  /** The requests of a command; none if the command is too long, or malformed. */
  static List<Request> decode(ByteString command) {
    try {
      return command.size() > MAX_ENTRY_BYTES ? List.of() : Commands.decode(command).requests();
    } catch (KvException | InvalidArgumentException e) {
      return List.of(); // the leader refuses it, or the apply stops
    }
  }

  /** Null if the tail cannot hold the request. */
  @Nullable PendingRequest parse(Request request) {
    RequestName id = idOf(request);
    TransactionRequest transaction = id == null ? null : transactionOf(id, inner(request));
    return id == null
            || transaction == null
            || !transaction.copies().isEmpty()
            || PendingRequest.bytesOf(transaction) > MAX_REQUEST_BYTES
        ? null
        : new PendingRequest(id, transaction);
  }

  static Request inner(Request request) {
    return request instanceof Request.Once once ? once.request() : request;
  }

  private static @Nullable RequestName idOf(Request request) {
    Request inner = inner(request);
    if (inner instanceof Request.Prepare prepare) {
      return idOf(prepare.decides() ? Kind.DECISION : Kind.PREPARE, prepare.id());
    } else if (inner instanceof Request.Commit commit) {
      return idOf(Kind.COMMIT, commit.id());
    } else if (inner instanceof Request.Decide decide) {
      return idOf(Kind.COMMIT, decide.id());
    }
    Kind kind = inner instanceof Request.OnePhase ? Kind.ONE_PHASE : Kind.WRITE;
    return request instanceof Request.Once once
        ? new RequestName(kind, once.session(), once.sequence())
        : null;
  }

  private static RequestName idOf(Kind kind, TransactionId id) {
    return new RequestName(kind, id.high(), id.low());
  }

  private @Nullable TransactionRequest transactionOf(RequestName id, Request request) {
    if (request instanceof Request.OnePhase one) {
      return one.transaction();
    } else if (request instanceof Request.Prepare prepare) {
      return prepare.transaction();
    } else if (request instanceof Request.Write write) {
      return new TransactionRequest(
          TransactionRequest.BLIND,
          write.mutations(),
          List.of(),
          List.of(),
          List.of(),
          write.updates());
    }
    PendingRequest prepare =
        id.kind() == Kind.COMMIT
            ? byId.get(new RequestName(Kind.PREPARE, id.high(), id.low()))
            : null;
    return prepare == null ? null : prepare.transaction.startingAt(TransactionRequest.BLIND);
  }

  /** Gives a request its place. Returns null, unless it is doomed and may be refused. */
  @Nullable Refusal enter(PendingRequest request, boolean mayRefuse) {
    try (var _ = lock.hold()) {
      if (byId.containsKey(request.id)) {
        return null;
      }
      Refusal doom = doomOf(request, predicted().size());
      if (doom != null && mayRefuse) {
        uses++;
        return overtakes(request, doom) ? null : doom;
      }
      request.isDoomed = doom != null;
      var _ = add(request, open.size());
      return null;
    }
  }

  /* Puts a request before the writers of keys that it has only read, if all of them then commit. */
  private boolean overtakes(PendingRequest request, Refusal atTheEnd) {
    int place = open.size();
    for (Refusal doom = atTheEnd; doom != null; doom = doomOf(request, place)) {
      place = open.indexOf(doom.rival());
      if (place < Math.max(0, open.size() - MAX_PASSED)
          || request.changes.containsKey(((Outcome.Conflict) doom.outcome()).key())) {
        return false;
      }
    }
    List<PendingRequest> passed = List.copyOf(open.subList(place, open.size()));
    if (!passed.stream().allMatch(PendingRequest::mayBeOvertaken)
        || defeatsOneFrom(place, request)
        || !add(request, place)) {
      return false;
    }
    passed.forEach(later -> later.overtaken++);
    request.passed = passed.get(0).id;
    return true;
  }

  private boolean add(PendingRequest request, int place) {
    while (!committed.isEmpty()
        && (committed.size() >= MAX_REQUESTS || bytes + request.bytes > MAX_BYTES)) {
      evictedTs = committed.getLast().commitTs;
      forget(committed.removeLast());
    }
    if (!isKept || open.size() >= MAX_REQUESTS || bytes + request.bytes > MAX_BYTES) {
      return false;
    }
    added++;
    uses += request.transaction.assumed().isEmpty() ? 0 : 1;
    open.add(place, request);
    byId.put(request.id, request);
    keys.add(request);
    bytes += request.bytes;
    return true;
  }

  private void forget(PendingRequest request) {
    byId.remove(request.id);
    keys.remove(request);
    bytes -= request.bytes;
  }

  /**
   * An attempt to submit the request has ended.
   *
   * @param outcome null if it is not known
   */
  void answered(PendingRequest request, @Nullable Outcome outcome) {
    long ts = timestampOf(outcome);
    PendingRequest known;
    try (var _ = lock.hold()) {
      known = byId.get(request.id);
      if (known == null || known.commitTs != NOT_COMMITTED) {
        return;
      } else if (hasReplica && ts != NOT_COMMITTED) { // the entries before it are still to come
        known.commitTs = ts;
        isReordered |= known.isDoomed;
      } else if (outcome != null || known.index == 0) {
        finish(known, ts);
      }
    }
    known.ended.complete(true);
  }

  private static long timestampOf(@Nullable Outcome outcome) {
    if (outcome instanceof Outcome.Committed done) {
      return done.commitTs();
    } else if (outcome instanceof Outcome.Updated done) {
      return done.commitTs();
    }
    return outcome instanceof Outcome.Prepared done ? done.preparedTs() : NOT_COMMITTED;
  }

  /* Takes an open request out, and keeps it if it has committed. */
  private void finish(PendingRequest request, long ts) {
    boolean commits = ts != NOT_COMMITTED;
    isReordered |= (request.isDoomed || request.isConditional) == commits;
    open.remove(request);
    if (commits) {
      request.commitTs = ts;
      request.isDoomed = false;
      committed.addFirst(request);
    } else {
      forget(request);
    }
  }

  // ---- the log of this replica ---------------------------------------------------------------

  /** A follower has appended an entry, or reads one from its log. */
  public void appended(long index, ByteString logData) {
    if (isKept && index - carriedIndex <= MAX_UNREAD) {
      unread.add(new Entry(index, logData));
    } else {
      missedIndex = index;
    }
  }

  private void read(long index, List<Request> requests) {
    if (requests.isEmpty()) {
      missedIndex = index;
    }
    for (Request request : requests) {
      RequestName id = idOf(request);
      PendingRequest known = id == null ? null : byId.get(id);
      PendingRequest pending = known == null ? parse(request) : known;
      if (pending != null) {
        place(pending, index);
      } else if (changesKeys(request)) {
        missedIndex = index;
      }
    }
  }

  /* Behind the appended requests, and before those that were only sent. */
  private void place(PendingRequest request, long index) {
    int place = 0;
    while (place < open.size() && open.get(place).index != 0) {
      place++;
    }
    if (!byId.containsKey(request.id)) {
      request.isDoomed = doomOf(request, place) != null;
      missedIndex = add(request, place) ? missedIndex : index;
      isReordered |= !request.isDoomed && defeatsOneFrom(place + 1, request);
    } else if (request.index == 0 && open.indexOf(request) > place) {
      open.remove(request);
      open.add(place, request);
      isReordered = true;
    }
    request.index = request.index == 0 ? index : request.index;
  }

  private boolean defeatsOneFrom(int place, PendingRequest request) {
    TailView writes = new TailView(List.of(request));
    return keys.mayDefeat(request, holds(request))
        && open.stream().skip(place).anyMatch(later -> writes.concerns(later.transaction));
  }

  /** The requests of an entry have their outcomes, which cannot be read yet. */
  public void carriedOut(long index, List<Request> requests, List<Outcome> outcomes) {
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i) instanceof Outcome.Conflict) {
        PendingRequest lost = parse(requests.get(i));
        keep(lost != null && lost.transaction.priority().reserves());
      }
    }
    if (isKept) {
      resolve(index, requests, outcomes);
    } else {
      for (int i = 0; i < outcomes.size(); i++) {
        miss(requests.get(i), outcomes.get(i));
      }
    }
    carriedIndex = index;
  }

  private void miss(Request request, Outcome outcome) {
    if (timestampOf(outcome) != NOT_COMMITTED && changesKeys(request)) {
      missedTs = timestampOf(outcome);
    }
  }

  private void resolve(long index, List<Request> requests, List<Outcome> outcomes) {
    try (var _ = lock.hold()) {
      unread.removeIf(entry -> entry.index() <= index);
      long lastTs = 0;
      for (int i = 0; i < outcomes.size(); i++) {
        long ts = timestampOf(outcomes.get(i));
        lastTs = ts == NOT_COMMITTED ? lastTs : ts;
        if (!resolve(requests.get(i), ts)) {
          miss(requests.get(i), outcomes.get(i));
        }
      }
      for (int i = open.size() - 1; i >= 0; i--) { // truncated, or applied with a checkpoint
        PendingRequest request = open.get(i);
        if (request.commitTs <= lastTs || (request.index != 0 && request.index <= index)) {
          finish(request, NOT_COMMITTED);
          finished.add(request);
        }
      }
    }
  }

  /* False if the tail lacks the request. */
  private boolean resolve(Request request, long ts) {
    RequestName id = idOf(request);
    PendingRequest known = id == null ? null : byId.get(id);
    if (known == null) {
      known = ts == NOT_COMMITTED ? null : parse(request);
      if (known == null || !add(known, 0)) {
        return false;
      }
      isReordered |= defeatsOneFrom(1, known);
    }
    if (open.contains(known)) { // else this is a repetition
      finish(known, ts);
      finished.add(known);
    }
    return true;
  }

  private static boolean changesKeys(Request request) {
    Request inner = inner(request);
    return inner instanceof Request.Write
        || inner instanceof Request.OnePhase
        || inner instanceof Request.Commit
        || inner instanceof Request.Decide
        || inner instanceof Request.DeletePrefix
        || inner instanceof Request.Staged
        || inner instanceof Request.FinishUpload
        || (inner instanceof Request.Prepare prepare && prepare.decides());
  }

  /** All that was carried out can be read now. */
  public void applied() {
    List<PendingRequest> ended;
    try (var _ = lock.hold()) {
      if (finished.isEmpty()) {
        return;
      }
      ended = finished;
      finished = new ArrayList<>();
    }
    ended.forEach(request -> request.ended.complete(true));
  }
}
