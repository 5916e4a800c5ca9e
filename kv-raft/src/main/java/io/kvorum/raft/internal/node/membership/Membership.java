// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.blob.BlobHolders;
import io.kvorum.raft.internal.group.raft.GroupMembers;
import io.kvorum.raft.internal.group.raft.MemberView;
import io.kvorum.raft.internal.group.raft.MembersChange;
import io.kvorum.raft.internal.group.raft.Newcomer;
import io.kvorum.raft.internal.group.raft.NodeStatuses;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.read.ReadLeaseGrants;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds members to the group and removes them, one at a time. Whichever replica is asked, the leader
 * does it, in a thread for each request; a repeated request takes effect once. A change that has
 * reached Raft goes on when its request has no time left.
 */
public final class Membership {

  private static final Duration HAND_OVER = Duration.ofSeconds(2);
  private static final long SILENT_NEWCOMER_MILLIS = 10_000;
  private static final String LATE_REMOVAL =
      "the remaining members have not caught up, or are unreachable";

  private final RaftGroup server;
  private final GroupMembers members;
  private final MemberView memberView;
  private final PeerLinks links;
  private final Leadership leadership;
  private final ReadLeaseGrants leases;
  private final IntSupplier level;
  private final Peers peers;
  private final Scheduler scheduler;
  private final Audit audit;
  private final MembersChange change;
  private final JoinRequest joinRequest;
  private final boolean keepsLearners;
  private final BiPredicate<String, String> hasGreeted;
  private final Function<PeerRequest.RemoveMember, CompletableFuture<Void>> beforeRemoval;
  private final Object mutex = new Object();
  private @Nullable Addition addition; // the newest; guarded by mutex

  private record Addition(Newcomer learner, CompletableFuture<Void> end) {}

  /**
   * @param level the feature level of the group
   * @param peers asks any member, this one included
   * @param hasGreeted see {@link Newcomer#check}
   * @param beforeRemoval each removal waits for this step, whose failure refuses it
   */
  public Membership(
      RaftGroup server,
      GroupMembers members,
      MemberView memberView,
      PeerLinks links,
      Leadership leadership,
      ReadLeaseGrants leases,
      IntSupplier level,
      Peers peers,
      Scheduler scheduler,
      Audit audit,
      boolean keepsLearners,
      BiPredicate<String, String> hasGreeted,
      Function<PeerRequest.RemoveMember, CompletableFuture<Void>> beforeRemoval) {
    this.beforeRemoval = beforeRemoval;
    this.keepsLearners = keepsLearners;
    this.hasGreeted = hasGreeted;
    this.server = server;
    this.members = members;
    this.memberView = memberView;
    this.links = links;
    this.leadership = leadership;
    this.leases = leases;
    this.level = level;
    this.peers = peers;
    this.scheduler = scheduler;
    this.audit = audit;
    this.change = new MembersChange(this::askLeader, this::askAt, scheduler);
    this.joinRequest = new JoinRequest(server, links, this::others, keepsLearners, scheduler);
  }

  /** The address of each member that votes, by name. */
  public SortedMap<String, String> addresses() {
    return members.addresses();
  }

  /** The address of each voter, and of each member that stays a learner, by name. */
  public SortedMap<String, String> all() {
    return members.all();
  }

  /** The members and their status, see {@link MemberView}. */
  public MemberView memberView() {
    return memberView;
  }

  /**
   * The members, with the status that each member reports. The future is bounded, and never fails.
   */
  public CompletableFuture<SortedMap<String, GroupMember>> members() {
    return memberView
        .find()
        .thenCompose(seen -> NodeStatuses.addTo(seen, member -> askStatus(member.id()), scheduler));
  }

  /* This replica's log may not name the new member yet. */
  private CompletableFuture<PeerAnswer> askAt(Newcomer member) {
    PeerLinks link = links.beyond(member.address());
    return link.ask(member.address(), new PeerRequest.AskNodeStatus())
        .whenComplete((answer, error) -> link.close());
  }

  private CompletableFuture<PeerAnswer> askStatus(String member) {
    return peers.ask(member, new PeerRequest.AskNodeStatus());
  }

  /** Whether this replica is a member by an entry at or before this index. */
  public boolean namesSelfSince(long index) {
    RaftGroup.Configuration now = server.configuration();
    return now.index() <= index
        && (now.voters().containsKey(server.self()) || now.learners().containsKey(server.self()));
  }

  /** The names of the members without this replica. */
  public Set<String> others() {
    Set<String> others = new TreeSet<>(addresses().keySet());
    others.remove(server.self());
    return others;
  }

  /** Sends changes to the current leader. */
  public MembersChange change() {
    return change;
  }

  /** Has this replica added to the group. */
  public JoinRequest joinRequest() {
    return joinRequest;
  }

  private CompletableFuture<PeerAnswer> askLeader(PeerRequest request) {
    String known = server.leader().orElse(null);
    if (known == null) {
      return CompletableFuture.failedFuture(new UnavailableException("no leader is known", null));
    }
    return known.equals(server.self())
        ? changeHere(request, null).thenApply(nothing -> new PeerAnswer.Done())
        : links.ask(known, request);
  }

  /**
   * Changes the members as the leader; the future fails saying why they are not changed.
   *
   * @param sender null if this process asks
   */
  public CompletableFuture<Void> changeHere(PeerRequest request, @Nullable PeerIdentity sender) {
    if (request instanceof PeerRequest.AddMember add) {
      return asLeader(() -> add(add, sender));
    }
    PeerRequest.RemoveMember remove = (PeerRequest.RemoveMember) request;
    return asLeader(() -> remove(remove, sender, beforeRemoval));
  }

  /** As the leader, takes the vote from a member. Its node keeps its additional groups. */
  public CompletableFuture<Void> demote(String id, Duration timeout) {
    var remove = new PeerRequest.RemoveMember(id, timeout.toMillis(), Origin.PLACEMENT);
    return asLeader(() -> remove(remove, null, _ -> CompletableFuture.completedFuture(null)));
  }

  private CompletableFuture<Void> asLeader(Runnable procedure) {
    return server.isReadyLeader()
        ? CompletableFuture.runAsync(
            procedure, task -> scheduler.start("kvorum-" + server.self() + "-members", task))
        : CompletableFuture.failedFuture(refusal("this replica is not the leader"));
  }

  private void add(PeerRequest.AddMember add, @Nullable PeerIdentity sender) {
    Deadline deadline = scheduler.deadline(Deadline.LONGEST).atMost(add.timeoutMillis());
    SortedMap<String, String> from = members.addresses();
    boolean asLearner = add.asLearner() && keepsLearners;
    SortedMap<String, String> others = members.all();
    boolean isMember = others.remove(add.id()) != null;
    if (from.containsKey(add.id()) || (isMember && add.asLearner())) {
      return;
    } else if (others.containsValue(add.address())) {
      String why = "address " + add.address() + " is that of another member of " + others;
      // Placement removes a silent member whose address a new node has taken.
      throw asLearner ? refusal(why) : new InvalidArgumentException(why);
    }
    Newcomer learner = new Newcomer(add.id(), add.address());
    boolean willGreet = Set.of(Origin.NEWCOMER, Origin.PLACEMENT).contains(add.caller());
    await(check(learner, others, willGreet), deadline, () -> whyLate(add.id()));
    AuditEvent event =
        AuditEvent.of("add-member", new Origin(add.caller(), sender))
            .with("member", add.id())
            .with("address", add.address())
            .with("role", asLearner ? "learner" : "voter");
    await(takeIn(learner, from, asLearner, event), deadline, () -> whyLate(add.id()));
  }

  private CompletableFuture<Void> check(
      Newcomer learner, SortedMap<String, String> others, boolean willGreet) {
    return learner.check(
        links, members.group(), level.getAsInt(), others, hasGreeted, willGreet, scheduler);
  }

  private String whyLate(String id) {
    GroupMember learner = memberView.seen().get(id);
    return learner == null
        ? "timed out adding " + id + " to the group"
        : id
            + " is still receiving the data"
            + (learner.entriesBehind().isPresent()
                ? ", and is " + learner.entriesBehind().getAsLong() + " log entries behind"
                : "")
            + learner.trouble().map(why -> " (" + why + ")").orElse("")
            + "; it will vote as soon as it has caught up";
  }

  /*
   * Raft takes one change at a time, and waits a minute for a silent new voter, which may fsync its
   * copy. One that answers no question either is gone, and gives way to the change that waits.
   */
  private void abandonDeadNewcomer() {
    Addition pending = newestAddition();
    if (pending == null || pending.end().isDone()) {
      return;
    }
    Newcomer silent = pending.learner();
    long limit = Math.max(SILENT_NEWCOMER_MILLIS, 2L * server.electionMaxMillis());
    if (server.progress(silent.id()).filter(seen -> seen.silentMillis() > limit).isPresent()) {
      CompletableFuture<Void> _ =
          check(silent, members.all(), false)
              .whenComplete((nothing, error) -> {
                if (error != null && !pending.end().isDone()) {
                  server.abandon(silent.id());
                }
              });
    }
  }

  private @Nullable Addition newestAddition() {
    synchronized (mutex) {
      return addition;
    }
  }

  /* A learner is added at once. A new voter may need hours, and asks again meanwhile. */
  private CompletableFuture<Void> takeIn(
      Newcomer learner, SortedMap<String, String> from, boolean asLearner, AuditEvent event) {
    synchronized (mutex) {
      if (addition != null && !addition.end().isDone()) {
        if (addition.learner().equals(learner)) {
          return addition.end();
        }
        scheduler.later(0, this::abandonDeadNewcomer);
        throw refusal(
            RaftGroup.CHANGE_UNDER_WAY
                + ": "
                + addition.learner().id()
                + " is being taken in as a new member");
      }
      CompletableFuture<Void> end;
      if (asLearner) {
        end =
            members
                .change(from, from, learners -> learners.put(learner.id(), learner.address()))
                .handle(this::settled);
      } else if (members.learners().containsKey(learner.id())) {
        end =
            dropLearner(learner.id())
                .thenComposeAsync(
                    nothing -> addVoter(learner, from), task -> scheduler.later(0, task));
      } else {
        end = addVoter(learner, from);
      }
      addition = new Addition(learner, audited(end, event));
      return addition.end();
    }
  }

  private CompletableFuture<Void> dropLearner(String id) {
    SortedMap<String, String> voters = members.addresses();
    return leases
        .withoutLeases(() -> members.change(voters, voters, learners -> learners.remove(id)))
        .handle(this::settled);
  }

  private CompletableFuture<Void> addVoter(Newcomer learner, SortedMap<String, String> from) {
    SortedMap<String, String> to = new TreeMap<>(from);
    to.put(learner.id(), learner.address());
    memberView.holdBack(learner.id());
    CompletableFuture<Void> end = members.change(from, to).handle(this::settled);

    PeerLinks link = links.beyond(learner.address());
    new Promotion(learner, link, server, memberView, scheduler, end).begin();
    return end.whenComplete((nothing, error) -> {
      memberView.release(learner.id());
      link.close();
    });
  }

  private void remove(
      PeerRequest.RemoveMember remove,
      @Nullable PeerIdentity sender,
      Function<PeerRequest.RemoveMember, CompletableFuture<Void>> before) {
    Deadline deadline = scheduler.deadline(Deadline.LONGEST).atMost(remove.timeoutMillis());
    String id = remove.id();
    AuditEvent event =
        AuditEvent.of("remove-member", new Origin(remove.caller(), sender)).with("member", id);
    abandonDeadNewcomer();
    if (members.learners().containsKey(id)) {
      // No check can go stale, so this goes on after the deadline. A silent node is slow to
      // release.
      await(
          before.apply(remove).thenCompose(_ -> audited(dropLearner(id), event)),
          deadline,
          () -> "the removal of " + id + " is still under way");
      return;
    }
    SortedMap<String, String> from = members.addresses();
    SortedMap<String, String> to = new TreeMap<>(from);
    if (to.remove(id) == null) {
      if (memberView.seen().containsKey(id)) {
        throw refusal(id + " is just being taken in as a new member; try again when it has joined");
      }
      return;
    }
    checkRemaining(id, to.keySet(), deadline);
    await(before.apply(remove), deadline, () -> LATE_REMOVAL);
    if (id.equals(server.self())) { // or the group would lack a leader for a while
      await(leadership.handOver(scheduler.deadline(HAND_OVER)), deadline, () -> LATE_REMOVAL);
      throw refusal("the leader being removed has transferred its leadership; try again");
    }
    CompletableFuture<Void> end = leases.withoutLeases(() -> members.change(from, to));
    await(audited(end.handle(this::settled), event), deadline, () -> LATE_REMOVAL);
  }

  private void checkRemaining(String removed, Set<String> staying, Deadline deadline) {
    if (staying.isEmpty()) {
      throw new InvalidArgumentException(
          "replica "
              + removed
              + " is the last member of its group and cannot be removed; close it instead");
    }
    Set<String> reached = new TreeSet<>(staying);
    reached.removeAll(links.unreachable().keySet());
    reached.removeAll(server.silentSince(2L * server.electionMaxMillis()));
    if (reached.size() <= staying.size() / 2) {
      throw refusal(
          "removing "
              + removed
              + " would leave no majority: of "
              + staying
              + ", only "
              + reached
              + " can be reached");
    }
    // Up to the newest commit, without the grace of a replica that keeps up.
    Voters voters = new Voters(staying, Set.of());
    await(
        new BlobHolders(peers).check(voters, server.commitIndex(), 0),
        deadline,
        () -> LATE_REMOVAL);

    Map<String, CompletableFuture<Optional<String>>> asked = new TreeMap<>();
    for (String member : reached) {
      asked.put(
          member,
          NodeStatuses.problem(scheduler, askStatus(member), status -> Stream.of(status.behind())));
    }
    Map<String, String> behind = new TreeMap<>();
    asked.forEach((member, problem) ->
        await(problem, deadline, () -> LATE_REMOVAL).ifPresent(why -> behind.put(member, why)));
    if (reached.size() - behind.size() <= staying.size() / 2) {
      throw refusal("no majority of " + staying + " has caught up: " + behind);
    }
  }

  /* The next leader may complete a change that this one has begun, and then finds nothing to log. */
  private CompletableFuture<Void> audited(CompletableFuture<Void> end, AuditEvent event) {
    return end.whenComplete((nothing, error) -> {
      if (error == null) {
        audit.log(event);
      } else if (!server.isReadyLeader()) {
        audit.log(event.with("outcome", "unknown"));
      }
    });
  }

  private <T extends @Nullable Object> T await(
      CompletableFuture<T> step, Deadline deadline, Supplier<String> whyLate) {
    Blocking.TimedWait end = nanos -> Blocking.isDoneWithin(step, nanos);
    if (!Blocking.despiteInterrupts(
        () -> Blocking.unlessClosed(server::hasStopped, deadline.remainingNanos(), end))) {
      throw refusal(server.hasStopped() ? "this replica has stopped" : whyLate.get());
    }
    return Blocking.join(step);
  }

  private @Nullable Void settled(@Nullable Void nothing, @Nullable Throwable error) {
    if (error == null) {
      return null;
    }
    Throwable cause = CompletionCause.of(error);
    if (cause instanceof InvalidArgumentException || cause instanceof KvException) {
      throw (RuntimeException) cause;
    } else if (cause instanceof RaftGroup.NeedsNewLeaderException) {
      CompletableFuture<Void> _ =
          leadership.handOver(scheduler.deadline(HAND_OVER)).exceptionally(e -> null);
    }
    throw new UnavailableException(String.valueOf(cause.getMessage()), cause);
  }

  private static UnavailableException refusal(String why) {
    return new UnavailableException(why, null);
  }
}
