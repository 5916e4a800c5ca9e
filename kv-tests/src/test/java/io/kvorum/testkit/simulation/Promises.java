// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.contract.KvPromise;
import io.kvorum.testkit.contract.Refusals;
import io.kvorum.testkit.contract.ReplicatedKvContract;
import io.kvorum.testkit.contract.ShardedKvContractTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Checks each promise of {@link ReplicatedKvContract}, by the contract's own code, through a caller
 * and a client beside it. Their calls have long timeouts, so the product must hide the faults. A
 * new promise needs no entry here.
 */
final class Promises implements Workload {

  /**
   * The checks of these promises assume that little time passes, or that a lease is renewed. They
   * count without faults. Under faults, another workload judges the promise.
   */
  static final Map<String, Class<? extends Workload>> TIMED =
      Map.ofEntries(
          Map.entry("a time to live begins with the commit", Expiries.class),
          Map.entry("a map takes a time to live", Expiries.class),
          Map.entry("a value expires when a commit reaches its time", Expiries.class),
          Map.entry("an expiry can be read, kept and extended", Expiries.class),
          Map.entry("a large value expires as others do", Expiries.class),
          Map.entry("a mirror lets values expire", Expiries.class),
          Map.entry("a mirror tells every change once", Mirrors.class),
          Map.entry("a lock has one holder, and tokens rise", Locks.class),
          Map.entry("a lock goes to who has waited longest", Locks.class),
          Map.entry("a write under a lost lock is refused", Locks.class),
          Map.entry("who gives up leaves nothing behind", Locks.class),
          Map.entry("a semaphore has as many holders as permits", Locks.class),
          Map.entry("an election has a leader that all know", Locks.class),
          Map.entry("what is announced is there while its lease is", Announcements.class),
          Map.entry("a lock that is not renewed is told as lost, then free", Locks.class),
          Map.entry("a lock is told as lost when its lease is closed", Locks.class),
          Map.entry("a closed lease ends the calls that wait", Locks.class),
          Map.entry("a closed lease ends the calls that begin", Locks.class),
          Map.entry("a guard holds for updates", Locks.class));

  /**
   * The checks of these promises write megabytes, so they come after the faults, when few
   * checkpoints follow. Under faults, {@link LargeValues} judges the promise.
   */
  private static final Pattern LARGE =
      Pattern.compile(
          "large value|megabytes|^streams|a stream |open value|live begins|cannot show");

  /** Every seed checks this many promises without faults, the next seed the next ones. */
  private static final int IN_TURN = 7;

  private static final List<KvPromise> ALL = ReplicatedKvContract.promises();

  /** Where the keys of the first checks are split. */
  private static final List<String> BORDERS = List.of("p/0/k", "p/1/c", "p/2/k2", "p/3/n");

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** The waits of the contract end after 30 s or more. */
  private static final long PATIENCE_NANOS = 30 * SECOND;

  /** The contract reports some exceptions only in its messages. */
  private static final Pattern OF_A_FAULT =
      Pattern.compile("(Unavailable|DiskFull|OutcomeUnknown|KeyLocked|StoreFailed)Exception");

  private final Load load;
  private int checks;
  private int open;

  Promises(Load load) {
    this.load = load;
    ALL.forEach(promise -> load.kernel.expect(nameOf(promise)));
  }

  private static String nameOf(KvPromise promise) {
    return "promise: " + promise.words();
  }

  @Override
  public List<String> borders() {
    return BORDERS;
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  /** The checks whose turn it is in this seed: those of large values, or the others. */
  List<Consumer<Session>> inTurn(boolean large) {
    return IntStream.range(0, IN_TURN)
        .mapToObj(i -> ALL.get(Math.floorMod(load.kernel.seed() * IN_TURN + i, ALL.size())))
        .filter(promise -> isLarge(promise) == large)
        .<Consumer<Session>>map(promise -> session -> check(session, promise))
        .toList();
  }

  /** Half of the {@link Refusals}, which make few commits. */
  List<Consumer<Session>> refusals() {
    return Refusals.promises().stream()
        .filter(promise -> load.random.nextBoolean())
        .<Consumer<Session>>map(promise -> session -> check(session, promise))
        .toList();
  }

  private static boolean isLarge(KvPromise promise) {
    return LARGE.matcher(promise.words()).find();
  }

  @Override
  public void act(Session session) {
    KvPromise promise = ALL.get(load.random.nextInt(ALL.size()));
    if (open == 0 && !TIMED.containsKey(promise.words()) && !isLarge(promise)) {
      check(session, promise);
    }
  }

  @Override
  public void judge(Session session) {}

  private void check(Session session, KvPromise promise) {
    boolean needsOneGroup = ShardedKvContractTest.OF_ONE_GROUP.contains(promise.words());
    if ((needsOneGroup && load.maySplitAnywhere) || !load.isDataKept()) {
      return;
    }
    String prefix = (needsOneGroup ? "q/" : "p/") + checks++ + "/";
    long began = load.kernel.nanos();
    load.kernel.note("checks under " + prefix + " that " + promise.words());
    open++;
    Callers.Client client = load.openClient();
    try {
      List<ReplicatedKv> replicas =
          new ArrayList<>(
              List.of(session.kv().withTimeout(TIMEOUT), client.kv().withTimeout(TIMEOUT)));
      Collections.shuffle(replicas, load.random);
      promise.check(replicas, prefix);
      load.kernel.count(nameOf(promise));
    } catch (RuntimeException | AssertionError e) {
      if (!isExcused(session, promise, began, e)) {
        throw new AssertionError("it does not hold that " + promise.words(), e);
      }
      load.kernel.count("load: promises without a verdict");
      load.kernel.remark("no verdict on " + prefix + ": " + e);
    } finally {
      open--;
      client.close().run();
    }
  }

  private boolean isExcused(Session session, KvPromise promise, long began, Throwable failure) {
    String text = "";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      text += cause;
    }
    long took = load.kernel.nanos() - began;
    if (session.isGone()
        || (load.limits.areTight() && text.contains("OverloadedException"))
        || (text.contains("ReadTimestampCompactedException") && load.forgets())
        || (text.contains("Forgotten") && took > load.limits.sessionLife().toNanos())) {
      return true;
    }
    return !session.isQuietSince(began)
        && (TIMED.containsKey(promise.words())
            || took > PATIENCE_NANOS
            || OF_A_FAULT.matcher(text).find());
  }
}
