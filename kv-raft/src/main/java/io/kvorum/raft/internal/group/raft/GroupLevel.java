// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The {@link FeatureLevel} of the group: has the log raise the level as far as all members allow,
 * and reports the members that hold it back. Any thread; blocks only where it says so.
 *
 * <p>Invariants: (1) a group rises by itself only to a level that each member {@link #allowed
 * allows}. Leaders of 0.2 and 0.3 obey that too: they take the answer for the member's release. (2)
 * A replica of an additional group allows the level that its node's first group has reached, so no
 * group rises above the first.
 */
public final class GroupLevel {

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(20); // only a leader lacks
  private static final long FOLLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50); // sends no request
  private static final long ANSWER_MILLIS = 1_000;
  private static final long RELEASE_MILLIS = 3_000; // asked only once, perhaps on a new connection
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** How long after its first election a group may take to rise: several rounds, and the raise. */
  static final Duration RISE = Duration.ofSeconds(2);

  /** The level that the log has set. */
  public interface Stored {

    /** The level as far as this node knows; does not wait. */
    int known();

    /**
     * Like {@link #known}, but a node without a replica of the group asks a member, and waits for
     * the answer.
     */
    default int asked(Deadline deadline) {
      return known();
    }

    /** Whether a node without a replica has yet to see the end of its first question. */
    default boolean isPending() {
      return false;
    }
  }

  /** The bound that a node sets to the level of one of its groups. */
  public sealed interface Limit {

    /** The limit of a node that holds no level. */
    Limit NONE = new Hold(FeatureLevel.NEWEST);

    /** The highest level to which the group may rise by itself now. */
    int level();

    /** The limit of the first group: the operator's setting. */
    record Hold(int level) implements Limit {}

    /** The limit of an additional group: the level of the first group. */
    record Follow(GroupLevel first) implements Limit {
      @Override
      public int level() {
        return first.stored.known();
      }
    }
  }

  /* The level that a member allows, and the level that its release knows; both are 0 if the member
   * does not answer. */
  private record Offer(int allowed, int known) {

    static final Offer SILENT = new Offer(0, 0);

    String reason() {
      if (known == 0) {
        return "does not answer";
      } else if (allowed < known) {
        return "holds level " + allowed;
      }
      return known == FeatureLevel.FIRST ? "runs version 0.1" : "runs an older version";
    }
  }

  private final String self;
  private final Stored stored;
  private final Limit limit;
  private final Supplier<Set<String>> others;
  private final Peers peers;
  private final BooleanSupplier leads;
  private final IntFunction<CompletableFuture<?>> raise;
  private final Scheduler scheduler;

  private volatile int reached = FeatureLevel.FIRST;
  private volatile @Nullable Deadline rise; // set when a caller has first seen a leader
  private volatile SortedMap<String, Offer> offers = new TreeMap<>(); // of the last round

  /**
   * @param self the name of this replica
   * @param others the members without this replica, by name, learners included
   * @param peers asks one of these members
   * @param leads whether this replica is the leader
   * @param raise has the log raise the level; ends when that is done or has failed
   */
  public GroupLevel(
      String self,
      Stored stored,
      Limit limit,
      Supplier<Set<String>> others,
      Peers peers,
      BooleanSupplier leads,
      IntFunction<CompletableFuture<?>> raise,
      Scheduler scheduler) {
    this.self = self;
    this.stored = stored;
    this.limit = limit;
    this.others = others;
    this.peers = peers;
    this.leads = leads;
    this.raise = raise;
    this.scheduler = scheduler;
  }

  /** The level of a group on other nodes; these nodes raise the level. */
  public static GroupLevel remote(
      Stored stored, Supplier<Set<String>> nodes, Peers peers, Scheduler scheduler) {
    return new GroupLevel(
        "",
        stored,
        Limit.NONE,
        nodes,
        peers,
        () -> false,
        to -> CompletableFuture.completedFuture(null),
        scheduler);
  }

  /** The level to which this replica lets its group rise, as it tells the other members. */
  public int allowed() {
    return has(FeatureLevel.NEWEST) ? FeatureLevel.NEWEST : Math.max(reached, limit.level());
  }

  /** The members that keep the group below the newest level, each with its reason; may be empty. */
  public String obstacles() {
    return has(FeatureLevel.NEWEST) ? "" : describe(below(FeatureLevel.NEWEST));
  }

  /**
   * The nodes that answer with a release that lacks this format of tables; blocks. The format is no
   * feature level, because a table can leave it again.
   */
  public List<String> nodesWithoutTableFormat(int format, Deadline deadline) {
    if (limit instanceof Limit.Follow follow) {
      return follow.first().nodesWithoutTableFormat(format, deadline);
    }
    long millis = Math.min(RELEASE_MILLIS, deadline.remainingMillis() / 2);
    MemberLookup lookup = new MemberLookup(peers, scheduler, Math.max(1, millis));
    var asked = others.get().stream().map(lookup::ask).toList();
    return asked.stream()
        .flatMap(each -> Waiting.until(deadline, each, UnavailableException::new).answer().stream())
        .filter(answer -> answer.tableFormat() < format)
        .map(PeerAnswer.Members::self)
        .distinct()
        .sorted()
        .toList();
  }

  /** Starts the polling; call once. Polling ends with the timer. */
  public void start() {
    scheduler.later(0, this::poll);
  }

  /** Whether the group's log may hold the commands of this level. */
  public boolean has(int level) {
    if (reached < level) {
      reached = stored.known();
    }
    return reached >= level;
  }

  /** Whether {@link #has(int)} may deny a level only because nobody has answered yet. */
  public boolean isPending() {
    return stored.isPending();
  }

  /** Like {@link #has(int)}, for a thread that may wait, see {@link Stored#asked}. */
  public boolean has(int level, Deadline deadline) {
    return has(level) || stored.asked(deadline) >= level;
  }

  /**
   * Like {@link #has(int, Deadline)}, but gives a new group the moment after its first election in
   * which its level rises. Calls after that moment do not wait.
   *
   * @param awaitLeader returns when the group has a leader, or throws
   */
  public boolean hasOrGets(int level, Deadline deadline, Runnable awaitLeader) {
    boolean isHeldHere = limit instanceof Limit.Hold && limit.level() < level;
    if (!has(level, deadline) && !isHeldHere) {
      if (rise == null) {
        awaitLeader.run();
        rise = scheduler.deadline(RISE);
      }
      Deadline end = deadline.anew().atMost(rise.remainingMillis());
      while (!has(level) && !end.hasPassed()) {
        scheduler.pause(POLL_NANOS, "while raising the feature level");
      }
    }
    return has(level);
  }

  /**
   * Completes when the group has the level. Fails at the deadline, with UpgradeIncompleteException
   * if members are too old for it, or hold a lower level.
   */
  public CompletableFuture<Void> reach(int level, Deadline deadline) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    await(level, deadline, end);
    return end;
  }

  private void await(int level, Deadline deadline, CompletableFuture<Void> end) {
    try {
      if (has(level)) {
        end.complete(null);
      } else if (deadline.hasPassed()
          || scheduler.after(POLL_NANOS, () -> await(level, deadline, end)) == null) {
        end.completeExceptionally(refusal(below(level)));
      }
    } catch (RuntimeException e) { // the store is closed, or has failed
      end.completeExceptionally(e);
    }
  }

  /**
   * Raises the level regardless of the members' holds, and waits until this replica has it.
   *
   * @throws UpgradeIncompleteException if a member is too old for it, or is silent until the
   *     deadline; nothing was changed
   * @throws UnavailableException if the group does not confirm it in time; it may still rise
   */
  public void raise(int level, Deadline deadline) {
    while (!has(level)) {
      SortedMap<String, Offer> old = Blocking.join(askAll()); // bounded, and never fails
      old.values().removeIf(offer -> offer.known() >= level);
      if (old.isEmpty()) {
        CompletableFuture<?> sent = raise.apply(level).handle((reply, error) -> level);
        Object unused = Waiting.until(deadline, sent, (why, cause) -> unconfirmed(level));
      } else if (deadline.hasPassed() || old.values().stream().anyMatch(each -> each.known() > 0)) {
        throw refusal(old);
      }
      if (!has(level)) {
        if (old.isEmpty() && deadline.hasPassed()) {
          throw unconfirmed(level);
        }
        scheduler.pause(POLL_NANOS, "while raising the feature level");
      }
    }
  }

  private static KvException unconfirmed(int level) {
    return new UnavailableException(
        "timed out waiting for the first group to confirm feature level "
            + level
            + "; the change may still take effect, and it is safe to repeat the call",
        null);
  }

  /* An additional group waits for the first group before it waits for its own members. */
  private SortedMap<String, Offer> below(int level) {
    if (limit instanceof Limit.Follow follow && !follow.first().has(level)) {
      return follow.first().below(level);
    }
    SortedMap<String, Offer> found = new TreeMap<>(offers);
    found.put(self, new Offer(allowed(), FeatureLevel.NEWEST));
    found.values().removeIf(offer -> offer.allowed() >= level);
    return found;
  }

  private static String describe(SortedMap<String, Offer> members) {
    return members.entrySet().stream()
        .map(member -> member.getKey() + " " + member.getValue().reason())
        .collect(Collectors.joining(", "));
  }

  private static KvException refusal(SortedMap<String, Offer> members) {
    if (members.isEmpty()) {
      return new UnavailableException(
          "cannot run this operation yet: the group has not agreed on a feature level. Try again"
              + " when the group has a stable leader; nothing was written",
          null);
    }
    boolean isHeld = members.values().stream().allMatch(offer -> offer.allowed() < offer.known());
    return new UpgradeIncompleteException(
        isHeld
            ? "this operation needs a higher feature level: "
                + describe(members)
                + "; raise the level. Nothing was written"
            : "not all replicas of the group support this feature: "
                + describe(members)
                + "; upgrade or remove them. Nothing was written",
        List.copyOf(members.keySet()));
  }

  /* One round of questions; the next begins when it has ended. */
  private void poll() {
    if (has(FeatureLevel.NEWEST)) {
      return;
    } else if (limit instanceof Limit.Follow && has(limit.level())) {
      scheduler.atNextTick(FOLLOW_NANOS, this::poll);
      return;
    }
    CompletableFuture<Void> unused =
        askAll()
            .thenCompose(this::raiseAsAllowed)
            .handle(
                (nothing, e) -> { // any failure is retried
                  scheduler.later(isAllowedByAll() ? SOON_NANOS : PERIOD_NANOS, this::poll);
                  return null;
                });
  }

  private boolean isAllowedByAll() {
    return offers.values().stream().allMatch(offer -> offer.allowed() > reached)
        && (limit instanceof Limit.Follow || limit.level() > reached);
  }

  private CompletableFuture<?> raiseAsAllowed(SortedMap<String, Offer> reported) {
    offers = reported;
    int level = reported.values().stream().map(Offer::allowed).reduce(allowed(), Math::min);
    return has(level) || !leads.getAsBoolean()
        ? CompletableFuture.completedFuture(null)
        : raise.apply(level);
  }

  private CompletableFuture<SortedMap<String, Offer>> askAll() {
    Map<String, CompletableFuture<Offer>> asked = new TreeMap<>();
    others.get().forEach(peer -> asked.put(peer, offerOf(peer)));
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(
            nothing -> {
              SortedMap<String, Offer> reported = new TreeMap<>();
              asked.forEach((peer, offer) -> reported.put(peer, Blocking.join(offer)));
              return reported;
            });
  }

  private CompletableFuture<Offer> offerOf(String peer) {
    return peers
        .call(peer, new PeerRequest.Clock(), scheduler, ANSWER_MILLIS)
        .thenCompose(
            response -> {
              PeerAnswer.Clock reported = response.answer().orElse(null);
              if (reported == null) {
                return CompletableFuture.completedFuture(
                    response.isInvalid()
                        ? new Offer(FeatureLevel.FIRST, FeatureLevel.FIRST)
                        : Offer.SILENT);
              }
              return reported.level() >= FeatureLevel.NEWEST
                  ? CompletableFuture.completedFuture(new Offer(reported.level(), reported.level()))
                  : withRelease(peer, reported.level());
            })
        .exceptionally(e -> Offer.SILENT);
  }

  /* A hold and an older release give the same first answer. */
  private CompletableFuture<Offer> withRelease(String peer, int allowed) {
    return new MemberLookup(peers, scheduler, ANSWER_MILLIS)
        .ask(peer)
        .thenApply(
            response ->
                response
                    .answer()
                    .map(reported -> new Offer(allowed, reported.level()))
                    .orElse(Offer.SILENT));
  }

  /** Refuses a level that this release does not know. */
  public static void checkKnown(int level) {
    if (level < FeatureLevel.FIRST || level > FeatureLevel.NEWEST) {
      throw new InvalidArgumentException(
          "the feature level is "
              + level
              + ", this release knows "
              + FeatureLevel.FIRST
              + " to "
              + FeatureLevel.NEWEST);
    }
  }
}
