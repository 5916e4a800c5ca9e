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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link FeatureLevel} of the group: has the log raise the level as far as all members allow,
 * and reports the members that hold it back. Any thread; blocks only where it says so.
 *
 * <p>Invariants: (1) a group rises to the floor unless a running member does not know that level,
 * and would stop at it. (2) Above the floor it rises by itself only to a level that each member
 * {@link #allowed allows}. (3) There a replica of an additional group allows the level that its
 * node's first group has reached, so no group rises above the first.
 */
public final class GroupLevel implements KnownLevel {

  private static final Logger LOG = LoggerFactory.getLogger(GroupLevel.class);
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(20); // while a raise is due
  private static final long FOLLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50); // sends no request
  private static final long ANSWER_MILLIS = 1_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The bound that a node sets to the level of one of its groups. */
  public sealed interface Limit {

    /** The limit of a node that holds no level. */
    Limit NONE = new Hold(FeatureLevel.NEWEST);

    /** The highest level to which the group may rise by itself now. */
    int level();

    /** The limit of the first group: the operator's setting. */
    record Hold(int level) implements Limit {
      public Hold {
        if (level < FeatureLevel.FLOOR) {
          LOG.warn(
              "the hold of feature level {} counts as {}, the lowest level of this release",
              level,
              FeatureLevel.FLOOR);
        }
      }
    }

    /** The limit of an additional group: the level of the first group. */
    record Follow(GroupLevel first) implements Limit {
      @Override
      public int level() {
        return first.stored.getAsInt();
      }
    }
  }

  /* The level that a member allows, and the level that its release knows; both are 0 if the member
   * does not answer. */
  private record Offer(int allowed, int known) {

    static final Offer SILENT = new Offer(0, 0);

    boolean isOlderThan(int level) {
      return known > 0 && known < level;
    }

    String reason() {
      if (known == 0) {
        return "does not answer";
      } else if (allowed < known) {
        return "holds level " + allowed;
      }
      return "runs an older version";
    }
  }

  private final String self;
  private final int floor;
  private final IntSupplier stored;
  private final Limit limit;
  private final Supplier<Set<String>> others;
  private final Peers peers;
  private final Supplier<Optional<String>> leader;
  private final IntFunction<CompletableFuture<?>> raise;
  private final Scheduler scheduler;

  private volatile int reached = FeatureLevel.FIRST;
  private volatile SortedMap<String, Offer> offers = new TreeMap<>(); // of the last round

  /**
   * @param self the name of this replica
   * @param floor {@link FeatureLevel#FLOOR}
   * @param stored the level that the log has set; does not wait
   * @param others the members without this replica, by name, learners included
   * @param peers asks one of these members
   * @param leader the leader that this replica knows
   * @param raise has the log raise the level; ends when that is done or has failed
   */
  public GroupLevel(
      String self,
      int floor,
      IntSupplier stored,
      Limit limit,
      Supplier<Set<String>> others,
      Peers peers,
      Supplier<Optional<String>> leader,
      IntFunction<CompletableFuture<?>> raise,
      Scheduler scheduler) {
    this.self = self;
    this.floor = floor;
    this.stored = stored;
    this.limit = limit;
    this.others = others;
    this.peers = peers;
    this.leader = leader;
    this.raise = raise;
    this.scheduler = scheduler;
  }

  /** The level to which this replica lets its group rise, as it tells the other members. */
  public int allowed() {
    return has(FeatureLevel.NEWEST)
        ? FeatureLevel.NEWEST
        : Math.max(Math.max(floor, reached), limit.level());
  }

  /** The members that keep the group below the newest level, each with its reason; may be empty. */
  public String obstacles() {
    return has(FeatureLevel.NEWEST)
        ? ""
        : describe(below(has(floor) ? FeatureLevel.NEWEST : floor));
  }

  /** Starts the polling; call once. Polling ends with the timer. */
  public void start() {
    scheduler.later(0, this::poll);
  }

  /** Whether the group's log may hold the commands of this level. */
  public boolean has(int level) {
    if (reached < level) {
      int known = stored.getAsInt();
      if (known > reached) {
        reached = known;
        scheduler.leaderSignal().announce(); // to the writes that wait
      }
    }
    return reached >= level;
  }

  @Override
  public Optional<KvException> obstacleTo(int level) {
    int needed = Math.max(floor, level);
    return has(needed) ? Optional.empty() : Optional.of(refusal(below(needed)));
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
        Object _ = Waiting.until(deadline, sent, (why, cause) -> unconfirmed(level));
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
    SortedMap<String, Offer> found = new TreeMap<>(offers);
    if (level <= floor) {
      found.values().removeIf(offer -> !offer.isOlderThan(floor));
      return found;
    } else if (limit instanceof Limit.Follow follow && !follow.first().has(level)) {
      return follow.first().below(level);
    }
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
      return new UnavailableException("the group has not raised its feature level yet", null);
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
    } else if (limit instanceof Limit.Follow && has(allowed())) {
      scheduler.atNextTick(FOLLOW_NANOS, this::poll);
      return;
    }
    long news = scheduler.leaderSignal().count();
    CompletableFuture<Boolean> _ =
        askAll()
            .thenCompose(this::raiseAsAllowed)
            .handle((nothing, e) -> isDue()) // any failure is retried
            .thenApply(isDue ->
                scheduler
                    .leaderSignal()
                    .await(news, isDue ? SOON_NANOS : PERIOD_NANOS, this::poll));
  }

  /*
   * The level to which the answers of the last round let the group rise. A new group passes the
   * floor in one step if it can, so that its first write has all features.
   */
  private int target() {
    int ofAll = offers.values().stream().map(Offer::allowed).reduce(allowed(), Math::min);
    if (!has(floor)) {
      return below(floor).isEmpty() ? Math.max(floor, ofAll) : reached;
    }
    return ofAll;
  }

  private boolean isDue() {
    return !has(target()) && leader.get().isPresent();
  }

  private CompletableFuture<?> raiseAsAllowed(SortedMap<String, Offer> reported) {
    offers = reported;
    return isDue() && leader.get().equals(Optional.of(self))
        ? raise.apply(target())
        : CompletableFuture.completedFuture(null);
  }

  private CompletableFuture<SortedMap<String, Offer>> askAll() {
    Map<String, CompletableFuture<Offer>> asked = new TreeMap<>();
    others.get().forEach(peer -> asked.put(peer, offerOf(peer)));
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(nothing -> {
          SortedMap<String, Offer> reported = new TreeMap<>();
          asked.forEach((peer, offer) -> reported.put(peer, Blocking.join(offer)));
          return reported;
        });
  }

  private CompletableFuture<Offer> offerOf(String peer) {
    return peers
        .call(peer, new PeerRequest.Clock(), scheduler, ANSWER_MILLIS)
        .thenCompose(response -> {
          PeerAnswer.Clock reported = response.answer().orElse(null);
          if (reported == null) {
            return CompletableFuture.completedFuture(
                response.refusal().equals(Optional.of(PeerAnswer.Refused.OTHER_PROTOCOL))
                    ? new Offer(FeatureLevel.FIRST, FeatureLevel.FIRST)
                    : Offer.SILENT);
          }
          return reported.level() >= FeatureLevel.NEWEST
              ? CompletableFuture.completedFuture(new Offer(reported.level(), reported.level()))
              : withRelease(peer, reported.level());
        })
        .exceptionally(e -> Offer.SILENT);
  }

  /* A hold and an older release give the same first answer. Below the floor no hold counts. */
  private CompletableFuture<Offer> withRelease(String peer, int allowed) {
    return new MemberLookup(peers, scheduler, ANSWER_MILLIS)
        .ask(peer)
        .thenApply(response ->
            response
                .answer()
                .map(PeerAnswer.Members::level)
                .map(known -> new Offer(known < floor ? known : allowed, known))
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
