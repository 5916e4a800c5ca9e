// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static io.kvorum.testkit.adversary.Cluster.TIMEOUT_MILLIS;

import io.kvorum.testkit.adversary.Holds.Event;
import io.kvorum.testkit.adversary.Holds.Verb;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The adversary's plan for a few election timeouts: which links stall, how messages are delayed and
 * lost, and where threads pause. A seed fixes the plan, but not the threads that meet it.
 * Thread-safe.
 */
final class Episode {

  /**
   * How long a message or a thread waits.
   *
   * @param end the event at its node that ends the wait earlier
   */
  record Delay(long millis, @Nullable Event end) {}

  /** The longest wait. It outlasts the episode, and several elections. */
  private static final int LONGEST_MILLIS = 12 * TIMEOUT_MILLIS;

  /* A site is rare if threads pass it less often than this in each episode, on average. */
  private static final int RARE_PASSES = 30;
  private static final int PAUSES_AT_A_SITE = 2;

  /* A message waits to meet another step of its receiver. Any step may race with a vote. */
  private static final List<Event> MEETINGS =
      List.of(
          new Event(Verb.IS_ASKED, Kind.VOTE),
          new Event(Verb.IS_ASKED, Kind.VOTE),
          new Event(Verb.GETS, Kind.VOTE),
          new Event(Verb.GETS, Kind.VOTE),
          new Event(Verb.GETS, Kind.APPEND),
          new Event(Verb.GETS, Kind.ORDER),
          new Event(Verb.GETS, Kind.PART),
          new Event(Verb.ASKS, Kind.PRE_VOTE),
          new Event(Verb.ASKS, Kind.VOTE),
          new Event(Verb.ASKS, Kind.APPEND),
          new Event(Verb.PAUSES, Kind.APPEND));

  /* A thread waits until its node has moved on without it. */
  private static final List<Event> CHANGES =
      List.of(
          new Event(Verb.ASKS, Kind.PRE_VOTE),
          new Event(Verb.ASKS, Kind.VOTE),
          new Event(Verb.ASKS, Kind.APPEND),
          new Event(Verb.ANSWERS, Kind.VOTE),
          new Event(Verb.ANSWERS, Kind.APPEND),
          new Event(Verb.PAUSES, Kind.VOTE),
          new Event(Verb.PAUSES, Kind.VOTE));

  private final long number;
  private final long salt;
  private final Random random;
  private final long endNanos;
  private final Set<String> stalled = new TreeSet<>();
  private final double slowVotes;
  private final double slowAppends;
  private final double losses;
  private final double sites;
  private final boolean isFocused;
  private final Map<Site, Integer> pauses = new ConcurrentHashMap<>();

  /**
   * @param number of this episode in its JVM, from 1 on
   */
  Episode(long number, long seed, List<String> nodes, List<String> leaders) {
    this.number = number;
    this.salt = seed;
    this.random = new Random(seed);
    this.endNanos =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(random.nextLong(3, 7) * TIMEOUT_MILLIS);
    String victim = oneOf(leaders.isEmpty() || random.nextInt(5) == 0 ? nodes : leaders);
    double ofVictim = oneOf(List.of(0.0, 0.5, 1.0, 1.0, 1.0, 1.0));
    double ofOthers = oneOf(List.of(0.0, 0.0, 0.0, 0.25));
    for (String from : nodes) {
      for (String to : nodes) {
        if (!from.equals(to)
            && chance(from.equals(victim) || to.equals(victim) ? ofVictim : ofOthers)) {
          stalled.add(from + ">" + to);
        }
      }
    }
    this.slowVotes = oneOf(List.of(0.0, 0.2, 0.4, 0.6));
    this.slowAppends = oneOf(List.of(0.0, 0.0, 0.1, 0.5));
    this.losses = oneOf(List.of(0.0, 0.0, 0.0, 0.05));
    this.isFocused = chance(0.6);
    this.sites = oneOf(isFocused ? List.of(0.15, 0.3) : List.of(0.0, 0.02, 0.04, 0.06));
  }

  long remainingMillis() {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime()));
  }

  boolean stalls(String from, String to) {
    return stalled.contains(from + ">" + to);
  }

  /** Whether a request is lost, with its stream. */
  boolean loses(Kind kind) {
    return kind != Kind.CALL && chance(losses);
  }

  /** Null if the message goes on at once. */
  @Nullable Delay ofMessage(String from, String to, Kind kind) {
    if (stalls(from, to)) {
      return kind == Kind.CALL || kind == Kind.HEARTBEAT || chance(0.2)
          ? new Delay(remainingMillis(), null)
          : new Delay(chance(0.2) ? LONGEST_MILLIS : remainingMillis(), oneOf(MEETINGS));
    }
    boolean isSlow = kind != Kind.CALL && chance(kind.isRare() ? slowVotes : slowAppends);
    return isSlow ? aDelay(MEETINGS) : null;
  }

  /**
   * Whether threads may pause at a site. Most sites lie on the path of each write, so the rare ones
   * are chosen more often. A race needs pauses at two sites and few between them, so a focused
   * episode chooses many sites, and only in Raft's own code.
   */
  boolean hasChosen(Site site) {
    boolean isRare = site.passes() < RARE_PASSES * number;
    double share = isFocused ? (site.isInRaft() ? sites : 0) : (isRare ? 4 * sites : sites);
    return share > 0 && new SplittableRandom(salt + site.name().hashCode()).nextDouble() < share;
  }

  /**
   * Null if a thread at a chosen site goes on at once.
   *
   * @param node null for a thread that all nodes share
   * @param isRestless whether the node has just had a part in an election or a copy, or a late
   *     message
   */
  @Nullable Delay ofThread(Site site, @Nullable String node, boolean isRestless) {
    if (!chance(isRestless ? 0.6 : 0.02)
        || pauses.merge(site, 1, Integer::sum) > PAUSES_AT_A_SITE) {
      return null;
    }
    if (node == null) {
      return new Delay(random.nextInt(1, 20), null);
    }
    // Under a monitor, a long pause would mostly freeze the node.
    return holdsMonitor() && chance(0.9)
        ? new Delay(random.nextInt(TIMEOUT_MILLIS), oneOf(CHANGES))
        : aDelay(CHANGES);
  }

  private static boolean holdsMonitor() {
    long[] own = {Thread.currentThread().threadId()};
    ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(own, true, false)[0];
    return info != null && info.getLockedMonitors().length > 0;
  }

  private Delay aDelay(List<Event> ends) {
    return switch (random.nextInt(5)) {
      case 0 -> new Delay(random.nextInt(1, TIMEOUT_MILLIS / 8), null);
      case 1 -> new Delay(random.nextInt(2 * TIMEOUT_MILLIS), null);
      case 2 -> new Delay(random.nextInt(2 * TIMEOUT_MILLIS), oneOf(ends));
      default -> new Delay(random.nextInt(LONGEST_MILLIS), oneOf(ends));
    };
  }

  /** How long an event's own message waits for those that it has released. */
  long headStartMillis() {
    return random.nextInt(6);
  }

  private boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%d ms: stalled %s, slow votes %.1f, slow appends %.1f, losses %.2f, sites %.2f%s",
        remainingMillis(),
        stalled,
        slowVotes,
        slowAppends,
        losses,
        sites,
        isFocused ? " in Raft" : "");
  }
}
