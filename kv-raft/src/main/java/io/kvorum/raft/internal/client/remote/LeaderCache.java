// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.GroupMember;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows which nodes have a group, and which of them leads. Thread-safe; never blocks.
 *
 * <p>A leader that answers is asked alone: once a second while calls are made, else every five. A
 * leader that owes answers and stays silent is asked at once, and soon all other nodes are too, so
 * that its successor is known when the election ends. While a leader is in doubt, each other voter
 * also has a question that it answers as soon as it is elected.
 */
public final class LeaderCache {

  private static final long ANSWER_MILLIS = 2_000;
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long IN_USE_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long LEADERLESS_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long CHECK_MILLIS = 100;
  private static final long ELECTION_MILLIS = 2_000;

  /**
   * The last answers.
   *
   * @param members the address of each member, by name
   * @param voters as the leader has reported them
   */
  private record Known(
      SortedMap<String, String> members, Set<String> voters, @Nullable String leader) {}

  /**
   * The members as a node has reported them, and the name or address by which that node was asked.
   */
  public record MembersReply(String node, PeerAnswer.Members view) {

    /** Whether that node leads. */
    public boolean isOfLeader() {
      return view.isFromLeader();
    }
  }

  /** Why a node cannot be used, and the failure if it has not answered. */
  private record Problem(String why, @Nullable Throwable failure) {}

  private final ShortLock lock = new ShortLock();
  private final @Nullable UUID group;
  private final Peers peers;
  private final Supplier<Set<String>> nodes;
  private final @Nullable String contact;
  private final Ticker ticker;
  private final Map<String, CompletableFuture<Optional<MembersReply>>> unanswered =
      new ConcurrentHashMap<>();
  private final SortedMap<String, Problem> errors = new ConcurrentSkipListMap<>();
  private final AtomicLong polledNanos;
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicInteger owed = new AtomicInteger(); // answers of leaders
  private final AtomicBoolean checksSilence = new AtomicBoolean();
  private final Set<String> awaited = ConcurrentHashMap.newKeySet(); // to answer when elected
  private final List<Runnable> whenFound = new CopyOnWriteArrayList<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile long heardNanos; // of the leader's last answer, or when the first became due
  private volatile long usedNanos;
  private String lastLeader = ""; // guarded by lock
  private volatile boolean isContactDoubted;
  private volatile Known known = new Known(new TreeMap<>(), Set.of(), null); // written under lock

  /**
   * Knows nothing yet.
   *
   * @param group the id of the Raft group; answers for another group do not count. Null: any
   * @param peers reaches the nodes that are asked for the members of the group
   * @param nodes all nodes that may have a replica
   * @param contact stands in for the leader, unless it has failed later than the leader; may be
   *     null
   */
  public LeaderCache(
      @Nullable UUID group,
      Peers peers,
      Supplier<Set<String>> nodes,
      @Nullable String contact,
      Ticker ticker) {
    this.group = group;
    this.peers = peers;
    this.nodes = nodes;
    this.contact = contact;
    this.ticker = ticker;
    this.polledNanos = new AtomicLong(ticker.nanos() - IDLE_NANOS);
    this.usedNanos = ticker.nanos() - IN_USE_NANOS;
  }

  /** Adds a listener for the news that another member leads. It must not block. */
  void onNewLeader(Runnable listener) {
    listeners.add(listener);
  }

  /** The same, also for a leader that is confirmed after a doubt. */
  void onLeaderFound(Runnable listener) {
    whenFound.add(listener);
  }

  /** Whether calls go to another member by now; sends no request. */
  boolean isSuperseded(String member) {
    String leader = known.leader();
    return leader != null && !leader.equals(member) && !isContact(member);
  }

  /** Whether a call has asked for the leader lately. */
  boolean isInUse() {
    return ticker.nanos() - usedNanos < IN_USE_NANOS;
  }

  /** Notes an answer that a member owes, and should give soon. Returns the same future. */
  CompletableFuture<PeerAnswer> expect(String member, CompletableFuture<PeerAnswer> answer) {
    if (member.equals(known.leader())) {
      if (owed.getAndIncrement() == 0) {
        heardNanos = ticker.nanos();
      }
      CompletableFuture<PeerAnswer> _ =
          answer.whenComplete((given, error) -> {
            if (error == null && member.equals(known.leader())) {
              heardNanos = ticker.nanos();
            }
            owed.decrementAndGet();
          });
      checkSilenceLater();
    }
    return answer;
  }

  private void checkSilenceLater() {
    if (owed.get() > 0 && !checksSilence.get() && !checksSilence.getAndSet(true)) {
      CompletableFuture<Void> _ =
          ticker
              .completeOnTimeout(
                  new CompletableFuture<Boolean>(), true, CHECK_MILLIS, TimeUnit.MILLISECONDS)
              .thenRun(this::checkSilence);
    }
  }

  private void checkSilence() {
    checksSilence.set(false);
    checkSilenceLater();
    long silence = owed.get() == 0 ? 0 : ticker.nanos() - heardNanos;
    if (silence >= LATE_NANOS) {
      poll(silence >= 2 * LATE_NANOS);
    }
  }

  /** The contact or the leader, if one is known. */
  Optional<String> leader() {
    usedNanos = ticker.nanos();
    String leader = contact == null || isContactDoubted ? fresh().leader() : null;
    return Optional.ofNullable(leader == null ? contact : leader);
  }

  /** The leader, if it has answered the last question for the members; sends no request. */
  Optional<String> answeringLeader() {
    return Optional.ofNullable(known.leader()).filter(leader -> !errors.containsKey(leader));
  }

  /** The nodes whose last answer was missing or of no use, each with the reason. */
  public SortedMap<String, String> errors() {
    SortedMap<String, String> reasons = new TreeMap<>();
    errors.forEach((node, problem) -> reasons.put(node, problem.why()));
    return reasons;
  }

  /** Whether the last question to some node has timed out. */
  public boolean hasTimeout() {
    return errors.values().stream()
        .anyMatch(problem -> problem.failure() != null && PeerLinks.isSilence(problem.failure()));
  }

  /**
   * Why no call can succeed, if one node has refused this process's certificate or history, and no
   * node can be used.
   */
  Optional<KvException> denial() {
    if (errors.isEmpty()) {
      return Optional.empty();
    }
    return deniedBy(NeverSentException.AccessDenied.class)
        .<KvException>map(why -> new UnavailableException(why, null))
        .or(() ->
            deniedBy(NeverSentException.OtherHistory.class)
                .map(why ->
                    new StoreFailedException(
                        "this client cannot use the cluster any more; start a new client. " + why,
                        null)));
  }

  private Optional<String> deniedBy(Class<? extends NeverSentException> kind) {
    return errors.entrySet().stream()
        .filter(problem -> kind.isInstance(problem.getValue().failure()))
        .map(problem -> problem.getKey() + ": " + problem.getValue().why())
        .findFirst()
        .filter(why -> errors.keySet().containsAll(nodes.get()));
  }

  boolean isContact(String member) {
    return member.equals(contact);
  }

  /** The voters; empty as long as the leader has not reported them. */
  Set<String> voters() {
    return fresh().voters();
  }

  /** The address of each member, by name; sends no request. */
  public Map<String, String> addresses() {
    return known.members();
  }

  /** Has the nodes asked again, unless that was done a moment ago. */
  void refresh() {
    refresh(FRESH_NANOS);
  }

  /** As {@link #refresh}, for a process that makes no calls. */
  void refreshIdle() {
    refresh(IDLE_NANOS);
  }

  private void refresh(long ageNanos) {
    long now = ticker.nanos();
    long last = polledNanos.get();
    if (now - last >= LEADERLESS_NANOS
        && (now - last >= ageNanos || answeringLeader().isEmpty())
        && polledNanos.compareAndSet(last, now)) {
      poll(false);
    }
  }

  /**
   * Asks all nodes now. Completes with the first node, in their order, that reports the members.
   */
  public CompletableFuture<Optional<MembersReply>> askFirst() {
    Set<String> all = nodes.get();
    errors.keySet().retainAll(all);
    CompletableFuture<Optional<MembersReply>> first =
        CompletableFuture.completedFuture(Optional.empty());
    for (String node : all) {
      CompletableFuture<Optional<MembersReply>> answer = ask(node);
      first =
          first.thenCompose(
              reply -> reply.isPresent() ? CompletableFuture.completedFuture(reply) : answer);
    }
    return first;
  }

  /** Asks the members that a node has named. Completes with the leader; empty if none leads. */
  public CompletableFuture<Optional<MembersReply>> askLeader(PeerAnswer.Members named) {
    CompletableFuture<Optional<MembersReply>> leader = new CompletableFuture<>();
    List<CompletableFuture<Boolean>> answers = new ArrayList<>();
    for (GroupMember member : named.members().values()) {
      answers.add(
          ask(member.address())
              .thenApply(reply -> reply.filter(one -> one.view().group().equals(named.group())))
              .thenApply(reply ->
                  reply.filter(MembersReply::isOfLeader).isPresent() && leader.complete(reply)));
    }
    CompletableFuture<Boolean> _ =
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
            .thenApply(all -> leader.complete(Optional.empty()));
    return leader;
  }

  private Known fresh() {
    refresh();
    return known;
  }

  /**
   * The leader if it is known, else one member after the other; empty if none is known.
   *
   * @param besides the members that were asked already
   */
  Optional<String> member(Set<String> besides) {
    Optional<String> leader = leader().filter(name -> !besides.contains(name));
    if (leader.isPresent()) {
      return leader;
    }
    List<String> members =
        known.members().keySet().stream().filter(name -> !besides.contains(name)).toList();
    return members.isEmpty()
        ? Optional.empty()
        : Optional.of(members.get(Math.floorMod(next.getAndIncrement(), members.size())));
  }

  /** This member has not answered as it should. */
  void doubt(String member) {
    depose(member);
    refusedBy(member);
  }

  /** This member has refused a call, and may lead all the same: as while it closes. */
  void refusedBy(String member) {
    isContactDoubted = isContact(member);
    String leader = known.leader();
    if (leader == null || leader.equals(member)) {
      awaitElection(member);
    }
    refresh();
  }

  private void awaitElection(@Nullable String besides) {
    for (String voter : new TreeSet<>(known.voters())) {
      if (!voter.equals(besides) && awaited.add(voter)) {
        // A node that is away does not wait.
        CompletableFuture<Boolean> pause =
            ticker.completeOnTimeout(
                new CompletableFuture<>(), true, LEADERLESS_NANOS, TimeUnit.NANOSECONDS);
        Peers asking =
            (node, request) ->
                CompletableFuture.completedFuture(node)
                    .thenCompose(peer -> peers.ask(peer, request));
        CompletableFuture<?> _ =
            asking
                .call(
                    voter,
                    new PeerRequest.AskMembers(ELECTION_MILLIS),
                    ticker,
                    ELECTION_MILLIS + ANSWER_MILLIS)
                .thenAccept(response -> {
                  if (response.answer().filter(PeerAnswer.Members::isFromLeader).isPresent()) {
                    Optional<MembersReply> _ = answered(voter, response);
                  }
                })
                .thenCompose(ended -> pause)
                .whenComplete((paused, error) -> awaited.remove(voter));
      }
    }
  }

  private void depose(String member) {
    try (var _ = lock.hold()) {
      if (member.equals(known.leader())) {
        known = new Known(known.members(), known.voters(), null);
      }
    }
  }

  /*
   * A leader that answers is asked alone: it knows the members, and says so when it leads no more.
   * A node has one question at a time, so a silent node holds up no other.
   */
  private void poll(boolean isLeaderLate) {
    Set<String> all = nodes.get();
    errors.keySet().retainAll(all);
    for (String node :
        answeringLeader()
            .filter(leader -> !isLeaderLate && all.contains(leader))
            .map(Set::of)
            .orElse(all)) {
      var _ = ask(node);
    }
    if (isLeaderLate || answeringLeader().isEmpty()) {
      awaitElection(known.leader());
    }
  }

  /* The open question, or a new one. Bounded; never fails. */
  private CompletableFuture<Optional<MembersReply>> ask(String node) {
    CompletableFuture<Optional<MembersReply>> end = new CompletableFuture<>();
    CompletableFuture<Optional<MembersReply>> earlier = unanswered.putIfAbsent(node, end);
    if (earlier != null) {
      return earlier;
    }
    CompletableFuture<Boolean> _ =
        new MemberLookup(this::send, ticker, ANSWER_MILLIS)
            .ask(node)
            .thenApply(response -> {
              Optional<MembersReply> reply = answered(node, response);
              unanswered.remove(node);
              return end.complete(reply);
            });
    return end;
  }

  private CompletableFuture<PeerAnswer> send(String node, PeerRequest request) {
    return expect(
        node,
        CompletableFuture.completedFuture(node).thenCompose(peer -> peers.ask(peer, request)));
  }

  private Optional<MembersReply> answered(String node, Response<PeerAnswer.Members> response) {
    PeerAnswer.Members view = response.answer().orElse(null);
    if (view != null && (group == null || view.group().equals(group))) {
      MembersReply reply = new MembersReply(node, view);
      errors.remove(node);
      boolean isFound = reply.isOfLeader() && !view.self().equals(known.leader());
      if (learn(view, reply.isOfLeader())) {
        listeners.forEach(Runnable::run);
      }
      if (isFound) {
        whenFound.forEach(Runnable::run);
      }
      return Optional.of(reply);
    } else if (response.failure().orElse(null) instanceof TimeoutException) {
      errors.put(node, new Problem(response.why(), response.cause())); // a leader may be that busy
    } else {
      String why =
          view != null
              ? "it belongs to another cluster"
              : response.refusal().isPresent()
                  ? response.why()
                  : response.why().replace(node + " could not be reached: ", "");
      errors.put(node, new Problem(why, response.failure().orElse(null)));
      depose(node);
    }
    return Optional.empty();
  }

  /* The leader's answer counts. Another member may be behind: its answer only shows where to look
   * for a leader. True if the leader is new. */
  private boolean learn(PeerAnswer.Members reply, boolean leads) {
    try (var _ = lock.hold()) {
      SortedMap<String, String> members = new TreeMap<>();
      reply.members().forEach((id, member) -> members.put(id, member.address()));
      if (leads) {
        known = new Known(members, Set.copyOf(reply.addresses().keySet()), reply.self());
      } else if (known.leader() == null || reply.self().equals(known.leader())) {
        SortedMap<String, String> all = new TreeMap<>(known.members());
        all.putAll(members);
        known = new Known(all, known.voters(), null);
      }
      boolean isNew = leads && !reply.self().equals(lastLeader);
      lastLeader = isNew ? reply.self() : lastLeader;
      return isNew;
    }
  }
}
