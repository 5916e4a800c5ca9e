// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.HandOver.Step;
import io.kvorum.raft.internal.client.OneRange;
import io.kvorum.raft.internal.client.group.WriteResults;
import io.kvorum.raft.internal.cluster.shard.routes.Catalog;
import io.kvorum.raft.internal.cluster.shard.routes.RouteFormat;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable.Piece;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable.Wanted;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves ranges from group to group, as the catalog demands. The node that leads the group of the
 * catalog notes each attempt there, and the leader of the source carries the attempt out. A piece
 * is small, so that its last step is short, and an attempt that is broken off costs little. The
 * next attempt first finds out how the previous attempt has ended.
 *
 * <p>A group takes part in one job at a time, because its log refuses the steps of an attempt once
 * it has seen a later attempt. Jobs of different groups run side by side. Safety rests on the
 * numbers of the attempts alone. Thread-safe.
 */
public final class MigrationScheduler {

  private static final Logger LOG = LoggerFactory.getLogger(MigrationScheduler.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Backoff BACKOFF = Backoff.ofMillis(50, 5000);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int MAX_JOBS = 8;

  /** For this time a group that has not answered is asked only by the moves of its own keys. */
  private static final Duration REST = Duration.ofSeconds(10);

  /**
   * The bytes that the catalog keeps free of its {@link InterpreterLimits#ROUTES_BYTES} for other
   * changes.
   */
  private static final int ROOM_BYTES = 64 << 10;

  /**
   * The part of that room for splits, so that splits never leave a move without a place to note its
   * end.
   */
  private static final int SPLITS_BYTES = ROOM_BYTES / 2;

  private final String node;
  private final ShardDirectory shards;
  private final Catalog catalog;
  private final RangeTasks tasks;
  private final Map<String, Deadline> resting = new ConcurrentHashMap<>();

  /** The groups that have leftovers, or were never told their ranges. */
  private final Set<String> untidy = ConcurrentHashMap.newKeySet();

  /** From which timestamp on each group can be read, or earlier. */
  private final Map<Integer, Long> oldest = new ConcurrentHashMap<>();

  private volatile boolean closed;
  private final Object mutex = new Object();

  // Guarded by mutex. A job is known by its subject: a wish, the keys of a piece, or a group.
  private final Map<Object, List<String>> running = new HashMap<>(); // with its groups
  private final Set<Object> backingOff = new HashSet<>();
  private final Map<Object, Integer> failures = new HashMap<>();

  public MigrationScheduler(String node, ShardDirectory shards, RangeTasks tasks) {
    this.node = node;
    this.shards = shards;
    this.catalog = shards.catalog();
    this.tasks = tasks;
  }

  public void close() {
    closed = true;
  }

  // ---- asking for it -------------------------------------------------------------------------

  /** Tells each group its initial ranges, unless that was done already. */
  public void holdFirst(RouteTable table, Deadline deadline) {
    table.groups().forEach(group -> holdFirst(table, shards.get(group), deadline));
  }

  private static void holdFirst(RouteTable table, Shard shard, Deadline deadline) {
    List<KeyRange> held =
        table.first().parts(KeyRange.all()).stream()
            .filter(part -> part.group().equals(shard.name()))
            .map(Routes.Part::range)
            .toList();
    if (!held.isEmpty()) {
      hold(shard, held, deadline);
    }
  }

  private static void hold(Shard shard, List<KeyRange> ranges, Deadline deadline) {
    Request request = new Request.HandOver(Step.HOLD, ranges, 0, 0);
    Object _ =
        Waiting.until(
            deadline,
            shard
                .writes()
                .carryOut(request, deadline)
                .reply()
                .thenApply(reply -> WriteResults.commit(reply.position(), reply.outcomes().get(0))),
            UnavailableException::new);
  }

  /** Has a group hold some keys, and waits until it does. */
  public void move(KeyRange keys, String group, Deadline deadline) {
    if (keys.isEmpty()) {
      throw new InvalidArgumentException("there are no keys in " + keys);
    }
    long number = want(keys, group, deadline);
    while (true) {
      RouteTable table = catalog.requireNewest(deadline);
      if (isThere(table, keys, group)) {
        return;
      }
      if (table.wanted().stream().noneMatch(one -> one.number() == number)) {
        throw new KvException(
            "the move of the key range did not finish, because a later request moves some"
                + " of the same keys to another group");
      }
      if (deadline.remainingNanos() <= 2 * POLL_NANOS) { // a pause, and time to poll once more
        throw new UnavailableException(
            "not all keys have reached group "
                + group
                + " yet; the move continues in the background"
                + (table.problem().isEmpty()
                    ? ""
                    : "; its last attempt failed: " + table.problem()),
            null);
      }
      shards.scheduler().pause(POLL_NANOS, "while moving keys");
    }
  }

  /** Lets a range begin at a key, in the group that holds it. */
  public void split(byte[] key, Deadline deadline) {
    RouteTable _ =
        catalog.change(
            now -> {
              RouteTable next = now.splitAt(key);
              if (next.splits().stream().mapToInt(split -> Integer.BYTES + split.length).sum()
                  > SPLITS_BYTES) {
                throw new InvalidArgumentException(
                    "cannot split the range: the total size of all split keys would exceed the"
                        + " limit of "
                        + SPLITS_BYTES
                        + " bytes; split at a shorter key, or merge other ranges");
              }
              return next;
            },
            deadline);
  }

  /** Whether a group holds all of these keys, and none are on the way to another group. */
  public static boolean isThere(RouteTable table, KeyRange keys, String group) {
    return table.parts(keys).stream().allMatch(part -> part.group().equals(group))
        && !table.isOnTheWay(keys);
  }

  /* The number of the wish. */
  private long want(KeyRange keys, String group, Deadline deadline) {
    if (catalog.requireNewest(deadline).ordinalOf(group) < 0) {
      join(group, deadline);
      RouteTable _ =
          catalog.change(now -> now.ordinalOf(group) < 0 ? now.withGroup(group) : now, deadline);
    }
    return catalog.change(now -> wanting(now, keys, group), deadline).version() + 1;
  }

  private static RouteTable wanting(RouteTable table, KeyRange keys, String group) {
    if (table.isRetired(group)) {
      throw Retirement.nameIsTaken(group);
    }
    return table.wanting(keys, table.ordinalOf(group));
  }

  /* From now on nothing can be written there but through the store of all groups. */
  private void join(String group, Deadline deadline) {
    if (group.equals(OneRange.FIRST)) {
      throw new InvalidArgumentException(
          "cannot move keys to the first group: the routes were created without that group, so it is a separate store; choose another group");
    }
    try {
      hold(shards.get(group), List.of(), deadline);
    } catch (WriteConflictException e) {
      throw new InvalidArgumentException(
          "cannot move keys to group "
              + group
              + ": the group has been used as a separate store and may still hold data of its own;"
              + " move the keys to a new group");
    }
  }

  // ---- doing it ------------------------------------------------------------------------------

  /**
   * Looks for groups that need tidying, and then as {@link #dispatch}. May wait for other nodes.
   */
  public void poll() {
    if (!closed && catalog.isLedHere()) {
      dispatch();
      RouteTable table = shards.table();
      table.groups().stream().filter(group -> isUntidy(table, group)).forEach(untidy::add);
      dispatch();
    }
  }

  /** Begins the jobs that can run now, if this node is responsible for them. Never blocks. */
  public void dispatch() {
    synchronized (mutex) {
      if (closed || !catalog.isLedHere()) {
        return;
      }
      RouteTable table = shards.table();
      untidy.retainAll(table.groups());
      if (table.wanted().isEmpty() && table.pieces().isEmpty()) {
        failures.clear();
      }
      for (Piece piece : table.pieces()) { // first: its keys may be closed to writes
        start(
            piece.keys(),
            List.of(table.nameOf(piece.from()), table.nameOf(piece.to())),
            () -> recall(piece));
      }
      untidy.forEach(group -> start(group, List.of(group), () -> tidy(group)));
      for (Wanted wish : table.wanted()) {
        if (!table.isOnTheWay(wish.keys())) {
          String to = table.nameOf(wish.to());
          table.parts(wish.keys()).stream()
              .filter(part -> !part.group().equals(to))
              .findFirst()
              .ifPresentOrElse(
                  part -> start(wish, List.of(part.group(), to), () -> carryOver(wish, part, to)),
                  () -> start(wish, List.of(), () -> fulfil(wish)));
        }
      }
    }
  }

  /* Guarded by mutex. */
  private void start(Object subject, List<String> groups, Runnable job) {
    if (running.size() < MAX_JOBS
        && !running.containsKey(subject)
        && !backingOff.contains(subject)
        && running.values().stream().allMatch(busy -> Collections.disjoint(busy, groups))) {
      running.put(subject, groups);
      shards.scheduler().start("kvorum-" + node + "-mover", () -> run(subject, job));
    }
  }

  private void run(Object subject, Runnable job) {
    boolean isDone = false;
    try {
      job.run();
      isDone = true;
    } catch (KvException | InvalidArgumentException e) {
      noteFailure(String.valueOf(e.getMessage()));
    } catch (IllegalStateException e) {
      if (!closed) { // else a store was closed under it, and the next leader goes on
        throw e;
      }
    } finally {
      ended(subject, isDone);
    }
  }

  private void noteFailure(String why) {
    if (closed) {
      return;
    }
    LOG.info("{}: could not move a key range; will retry: {}", node, why);
    try {
      change(now -> now.failing(why));
    } catch (KvException e) {
      LOG.debug(
          "{}: could not record the failed move in the catalog",
          node,
          e); // the next failure notes it
    }
  }

  private void ended(Object subject, boolean isDone) {
    synchronized (mutex) {
      running.remove(subject);
      if (isDone) {
        failures.remove(subject);
      } else {
        backingOff.add(subject);
        int retries = failures.merge(subject, 1, Integer::sum) - 1;
        shards
            .scheduler()
            .later(shards.scheduler().backoffNanos(BACKOFF, retries), () -> retry(subject));
      }
      dispatch();
    }
  }

  private void retry(Object subject) {
    synchronized (mutex) {
      backingOff.remove(subject);
      dispatch();
    }
  }

  private void fulfil(Wanted wish) {
    change(now ->
        now.wanted().contains(wish) && isThere(now, wish.keys(), now.nameOf(wish.to()))
            ? now.without(wish)
            : now);
  }

  private void carryOver(Wanted wish, RouteTable.Part part, String target) {
    Shard from = led(part.group());
    Shard to = led(target);
    KeyRange keys = tasks.firstPiece(from, part.keys());
    StrayKeys.checkMove(to, keys, shards.scheduler().deadline(TIMEOUT));
    learnOldest();
    Piece piece =
        begin(
            keys,
            from.ordinal(),
            to.ordinal(),
            now -> now.wanted().contains(wish) && isThere(now, keys, from.name()));
    if (piece != null) {
      long since = tasks.migrate(from, piece);
      end(piece, now -> now.moved(piece, since, this::oldest));
      untidy.add(from.name());
    }
  }

  /* So that no attempt begins that must fail. */
  private Shard led(String group) {
    Shard shard = shards.get(group);
    var _ = shard.requireLeader();
    if (shard.held().stamp() == 0) { // the node that has defined the routes was lost before
      holdFirst(shards.table(), shard, shards.scheduler().deadline(TIMEOUT));
    }
    return shard;
  }

  /* The piece may have been taken. If not, its former group holds it for good, and all its keys are
   * open. */
  private void recall(Piece brokenOff) {
    RouteTable table = catalog.requireNewest(shards.scheduler().deadline(TIMEOUT));
    if (shards.get(table.nameOf(brokenOff.from())).leader().isEmpty()) {
      var _ =
          shards.get(table.nameOf(brokenOff.to())).requireLeader(); // it may have taken the keys
    }
    learnOldest();
    Piece piece =
        begin(
            brokenOff.keys(),
            brokenOff.from(),
            brokenOff.to(),
            now -> now.pieces().contains(brokenOff));
    if (piece != null) {
      OptionalLong taken =
          new RangeMigration(shards, table, piece).recall(shards.table().since(piece.keys()));
      end(
          piece,
          now ->
              taken.isEmpty()
                  ? now.resting(piece)
                  : now.moved(piece, taken.getAsLong(), this::oldest));
    }
  }

  /*
   * Null if the catalog no longer asks for the move. Each attempt has its own number: two attempts
   * with one number could both bring the range to its end.
   */
  private @Nullable Piece begin(KeyRange keys, int from, int to, Predicate<RouteTable> isWanted) {
    RouteTable before =
        catalog.change(
            now -> {
              if (!isWanted.test(now)) {
                return now;
              }
              RouteTable next = now.moving(now.attempt(keys, from, to));
              if (next.pieces().size() > now.pieces().size()) {
                checkRoom(next);
              }
              return next;
            },
            shards.scheduler().deadline(TIMEOUT));
    return isWanted.test(before) ? before.attempt(keys, from, to) : null;
  }

  /* No group has the keys between the moment in which they are taken and the moment in which the
   * catalog notes that. */
  private void checkRoom(RouteTable next) {
    RouteTable afterwards = next;
    for (Piece piece : next.pieces()) {
      afterwards = afterwards.moved(piece, Long.MAX_VALUE, this::oldest);
    }
    if (RouteFormat.encode(afterwards).length > InterpreterLimits.ROUTES_BYTES - ROOM_BYTES) {
      throw new UnavailableException(
          "cannot move more keys: the catalog's list of recent moves is full; try again after the"
              + " retention period",
          null);
    }
  }

  private void end(Piece piece, UnaryOperator<RouteTable> end) {
    change(now -> now.pieces().contains(piece) ? end.apply(now) : now);
  }

  private void change(UnaryOperator<RouteTable> change) {
    var _ = catalog.change(change, shards.scheduler().deadline(TIMEOUT));
  }

  private long oldest(int group) {
    return oldest.getOrDefault(group, 0L);
  }

  /* Before any keys are closed: this step may take a while if a group is lost. */
  private void learnOldest() {
    RouteTable table = shards.table();
    for (String group : table.groups()) {
      if (!isResting(group)) {
        try {
          oldest.put(table.ordinalOf(group), shards.get(group).store().minRetainedTs());
        } catch (UnavailableException e) {
          rest(group); // its old keys can still be read once it is back
        }
      }
    }
  }

  // ---- afterwards ----------------------------------------------------------------------------

  private boolean isUntidy(RouteTable table, String group) {
    if (isResting(group)) {
      return false;
    }
    try {
      Shard shard = shards.get(group);
      return shard.held().stamp() == 0 || !RangeTasks.leftovers(table, shard).isEmpty();
    } catch (UnavailableException e) {
      rest(group);
      return false;
    }
  }

  private void rest(String group) {
    resting.put(group, shards.scheduler().deadline(REST));
  }

  private boolean isResting(String group) {
    Deadline end = resting.get(group);
    return end != null && !end.hasPassed();
  }

  /* A failure is no problem of a move, and the next poll finds the group again. */
  private void tidy(String group) {
    try {
      if (shards.get(group).leader().isPresent()) {
        tasks.tidy(led(group));
      }
    } catch (KvException | InvalidArgumentException e) {
      LOG.info(
          "{}: could not delete the old copies of moved keys from group {}; will retry: {}",
          node,
          group,
          e.getMessage());
      rest(group);
    } finally {
      untidy.remove(group);
    }
  }
}
