// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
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
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds members to the group and removes them, one at a time. Whichever replica is asked, the leader
 * does it; a repeated request takes effect once.
 */
public final class Membership {

  private static final Duration HAND_OVER = Duration.ofSeconds(2);
  private static final long SILENT_NEWCOMER_MILLIS = 10_000;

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
    if (!server.isReadyLeader()) {
      return refused("this replica is not the leader");
    }
    if (request instanceof PeerRequest.AddMember add) {
      return addHere(
          add,
          AuditEvent.of("add-member", new Origin(add.caller(), sender))
              .with("member", add.id())
              .with("address", add.address()));
    }
    PeerRequest.RemoveMember remove = (PeerRequest.RemoveMember) request;
    return removeHere(
        remove,
        beforeRemoval,
        AuditEvent.of("remove-member", new Origin(remove.caller(), sender))
            .with("member", remove.id()));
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

  /** As the leader, takes the vote from a member. Its node keeps its additional groups. */
  public CompletableFuture<Void> demote(String id, Duration timeout) {
    return server.isReadyLeader()
        ? removeHere(
            new PeerRequest.RemoveMember(id, timeout.toMillis()),
            remove -> CompletableFuture.completedFuture(null),
            AuditEvent.of("remove-member", new Origin(Origin.PLACEMENT, null)).with("member", id))
        : refused("this replica is not the leader");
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
          silent
              .check(
                  links,
                  members.group(),
                  level.getAsInt(),
                  members.all(),
                  hasGreeted,
                  false,
                  scheduler)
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

  private CompletableFuture<Void> addHere(PeerRequest.AddMember add, AuditEvent event) {
    SortedMap<String, String> from = members.addresses();
    boolean asLearner = add.asLearner() && keepsLearners;
    SortedMap<String, String> others = members.all();
    boolean isMember = others.remove(add.id()) != null;
    if (from.containsKey(add.id()) || (isMember && add.asLearner())) {
      return CompletableFuture.completedFuture(null);
    } else if (others.containsValue(add.address())) {
      String why = "address " + add.address() + " is that of another member of " + others;
      // Placement removes a silent member whose address a new node has taken.
      return asLearner
          ? refused(why)
          : CompletableFuture.failedFuture(new InvalidArgumentException(why));
    }
    Newcomer learner = new Newcomer(add.id(), add.address());
    boolean willGreet = Set.of(Origin.NEWCOMER, Origin.PLACEMENT).contains(add.caller());
    return scheduler
        .orTimeout(
            learner
                .check(
                    links,
                    members.group(),
                    level.getAsInt(),
                    others,
                    hasGreeted,
                    willGreet,
                    scheduler)
                .thenCompose(nothing -> takeIn(learner, from, asLearner, event)),
            add.timeoutMillis(),
            TimeUnit.MILLISECONDS)
        .exceptionally(error -> late(add.id(), error));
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
        return refused(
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
      addition =
          new Addition(learner, audited(end, event.with("role", asLearner ? "learner" : "voter")));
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

  private CompletableFuture<Void> removeHere(
      PeerRequest.RemoveMember remove,
      Function<PeerRequest.RemoveMember, CompletableFuture<Void>> before,
      AuditEvent event) {
    abandonDeadNewcomer();
    if (members.learners().containsKey(remove.id())) {
      return before.apply(remove).thenCompose(nothing -> audited(dropLearner(remove.id()), event));
    }
    SortedMap<String, String> from = members.addresses();
    SortedMap<String, String> to = new TreeMap<>(from);
    if (to.remove(remove.id()) == null) {
      return memberView.seen().containsKey(remove.id())
          ? refused(
              remove.id() + " is just being taken in as a new member; try again when it has joined")
          : CompletableFuture.completedFuture(null);
    } else if (to.isEmpty()) {
      return CompletableFuture.failedFuture(
          new InvalidArgumentException(
              "replica "
                  + remove.id()
                  + " is the last member of its group and cannot be removed; close it instead"));
    }
    Set<String> left = new TreeSet<>(to.keySet());
    left.removeAll(links.unreachable().keySet());
    left.removeAll(server.silentSince(2L * server.electionMaxMillis()));
    if (left.size() <= to.size() / 2) {
      return refused(
          "removing "
              + remove.id()
              + " would leave no majority: of "
              + to.keySet()
              + ", only "
              + left
              + " can be reached");
    }
    // The time bounds the checks themselves: a removal must not begin long after its refusal.
    return scheduler
        .orTimeout(
            scheduler
                .orTimeout(
                    holdBlobs(to.keySet()).thenCompose(nothing -> haveCaughtUp(left, to.keySet())),
                    remove.timeoutMillis(),
                    TimeUnit.MILLISECONDS)
                .thenCompose(nothing -> before.apply(remove))
                .thenCompose(nothing ->
                    remove.id().equals(server.self())
                        ? handOver()
                        : audited(
                            leases
                                .withoutLeases(() -> members.change(from, to))
                                .handle(this::settled),
                            event)),
            remove.timeoutMillis(),
            TimeUnit.MILLISECONDS)
        .exceptionallyCompose(error ->
            CompletionCause.of(error) instanceof TimeoutException
                ? refused("the remaining members have not caught up, or are unreachable")
                : CompletableFuture.failedFuture(error));
  }

  /* A leader that removes itself would leave the group without a leader for a while. */
  private CompletableFuture<Void> handOver() {
    return leadership
        .handOver(scheduler.deadline(HAND_OVER))
        .thenCompose(
            moved -> refused("the leader being removed has transferred its leadership; try again"));
  }

  /* Up to the newest commit, without the grace of a replica that keeps up. */
  private CompletableFuture<Void> holdBlobs(Set<String> staying) {
    return new BlobHolders(peers).check(new Voters(staying, Set.of()), server.commitIndex(), 0);
  }

  private CompletableFuture<Void> haveCaughtUp(Set<String> reached, Set<String> staying) {
    Map<String, String> behind = new ConcurrentSkipListMap<>();
    return CompletableFuture.allOf(
            reached.stream()
                .map(member ->
                    NodeStatuses.problem(
                            scheduler, askStatus(member), status -> Stream.of(status.behind()))
                        .thenAccept(problem -> problem.ifPresent(why -> behind.put(member, why))))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(nothing ->
            reached.size() - behind.size() > staying.size() / 2
                ? CompletableFuture.completedFuture(null)
                : refused("no majority of " + staying + " has caught up: " + behind));
  }

  /* A change goes on when its caller has no time left. */
  private @Nullable Void late(String id, Throwable error) {
    Throwable cause = CompletionCause.of(error);
    if (!(cause instanceof TimeoutException)) {
      throw new CompletionException(cause);
    }
    GroupMember learner = memberView.seen().get(id);
    throw new UnavailableException(
        learner == null
            ? "timed out adding " + id + " to the group"
            : id
                + " is still receiving the data"
                + (learner.entriesBehind().isPresent()
                    ? ", and is " + learner.entriesBehind().getAsLong() + " log entries behind"
                    : "")
                + learner.trouble().map(why -> " (" + why + ")").orElse("")
                + "; it will vote as soon as it has caught up",
        cause);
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

  private static CompletableFuture<Void> refused(String why) {
    return CompletableFuture.failedFuture(new UnavailableException(why, null));
  }
}
