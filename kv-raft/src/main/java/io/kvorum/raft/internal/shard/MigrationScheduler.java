// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.HandOver.Step;
import io.kvorum.raft.internal.client.WriteResults;
import io.kvorum.raft.internal.runtime.Backoff;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Threads;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.shard.RouteTable.Piece;
import io.kvorum.raft.internal.shard.RouteTable.Wanted;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves ranges from group to group, as the catalog wants it. The node that leads the group of the
 * catalog does so, piece by piece: a piece is small, so that its last step is short, and an attempt
 * that is broken off costs little. The next one begins with finding out how it has ended. What
 * can't be moved for now is tried again after all else.
 */
final class MigrationScheduler {

  private static final Logger LOG = LoggerFactory.getLogger(MigrationScheduler.class);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final long PIECE_BYTES = 16 << 20;
  private static final int PIECE_KEYS = 50_000;
  private static final Backoff BACKOFF = Backoff.ofMillis(50, 5000);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * So long a group is left alone after it could not be looked after, and so is an attempt that was
   * broken off while other keys move. Its own keys may be closed to writes.
   */
  private static final Duration REST = Duration.ofSeconds(10);

  /**
   * What the catalog keeps free of its {@link InterpreterLimits#ROUTES_BYTES} for other changes.
   */
  private static final int ROOM_BYTES = 64 << 10;

  /** Of that room, so that splits never leave a move without a place to note its end. */
  private static final int SPLITS_BYTES = ROOM_BYTES / 2;

  private final String node;
  private final Shards shards;
  private final Catalog catalog;
  private final AtomicBoolean running = new AtomicBoolean();
  private final Map<String, Deadline> resting = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** Before the next attempt, if one fails; only for the thread that moves. */
  private int retries;

  /** From which timestamp on each group can be read, or earlier; for the same thread. */
  private final Map<Integer, Long> oldest = new HashMap<>();

  /** When an attempt that was broken off has its turn before others; for the same thread. */
  private Deadline recall = Deadline.after(REST);

  MigrationScheduler(String node, Shards shards) {
    this.node = node;
    this.shards = shards;
    this.catalog = shards.catalog();
  }

  void close() {
    closed = true;
  }

  // ---- asking for it -------------------------------------------------------------------------

  /** Says what each group holds at first, if nobody has done so. */
  void holdFirst(RouteTable table, Deadline deadline) {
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
    Object unused =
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
  void move(KeyRange keys, String group, Deadline deadline) {
    if (keys.isEmpty()) {
      throw new InvalidArgumentException("there are no keys in " + keys);
    }
    long number = want(keys, group, deadline);
    while (true) {
      RouteTable table = newest(deadline);
      if (isThere(table, keys, group)) {
        return;
      }
      if (table.wanted().stream().noneMatch(one -> one.number() == number)) {
        throw new KvException("a later move wants some of these keys in another group");
      }
      if (deadline.remainingNanos() <= 2 * POLL_NANOS) { // a pause, and time to look once more
        throw new UnavailableException(
            "not all keys have come to group "
                + group
                + " so far; the move goes on"
                + (table.problem().isEmpty()
                    ? ""
                    : ", its last attempt failed: " + table.problem()),
            null);
      }
      Waiting.pause(POLL_NANOS, "while keys were moved");
    }
  }

  /** Lets a range begin at a key, in the group that holds it. */
  void split(byte[] key, Deadline deadline) {
    change(
        now -> {
          RouteTable next = now.splitAt(key);
          if (next.splits().stream().mapToInt(split -> Integer.BYTES + split.length).sum()
              > SPLITS_BYTES) {
            throw new InvalidArgumentException(
                "the keys of all splits may take "
                    + SPLITS_BYTES
                    + " bytes; split at a shorter key, or merge other ranges");
          }
          return next;
        },
        () -> deadline);
  }

  private RouteTable newest(Deadline deadline) {
    return catalog
        .awaitNewest(deadline)
        .orElseThrow(() -> new UnavailableException("no routes are defined", null));
  }

  /** Whether a group holds all of these keys, and none are on the way to another one. */
  static boolean isThere(RouteTable table, KeyRange keys, String group) {
    return table.parts(keys).stream().allMatch(part -> part.group().equals(group))
        && !table.isOnTheWay(keys);
  }

  /* The number of the wish. */
  private long want(KeyRange keys, String group, Deadline deadline) {
    while (true) {
      RouteTable table = newest(deadline);
      try {
        if (!table.groups().contains(group)) {
          join(group, deadline);
          table = catalog.replace(table.withGroup(group), deadline);
        }
        Object unused =
            catalog.replace(table.wanting(keys, table.groups().indexOf(group)), deadline);
        return table.version() + 1;
      } catch (WriteConflictException e) {
        Waiting.pause(POLL_NANOS, "while others changed the routes");
      }
    }
  }

  /* From now on nothing can be written there but through the store of all groups. */
  private void join(String group, Deadline deadline) {
    try {
      hold(shards.get(group), List.of(), deadline);
    } catch (WriteConflictException e) {
      throw new InvalidArgumentException(
          "group "
              + group
              + " holds data of its own, or did until lately; move the keys to a new group");
    }
  }

  // ---- doing it ------------------------------------------------------------------------------

  /** Goes to work if there is something to do, and this node is the one to do it. */
  void look() {
    if (!closed && catalog.isLedHere() && isWanted() && running.compareAndSet(false, true)) {
      Threads.start("kvorum-" + node + "-mover", this::work);
    }
  }

  private boolean isWanted() {
    RouteTable table = shards.table();
    return table.piece() != null
        || !table.wanted().isEmpty()
        || table.groups().stream().anyMatch(group -> hasLeftovers(table, group));
  }

  private void work() {
    retries = 0;
    String problem = "";
    try {
      while (!closed && catalog.isLedHere()) {
        try {
          if (!problem.isEmpty()) {
            String why = problem;
            change(now -> now.postponing(why));
            problem = "";
          }
          if (!step(catalog.awaitNewest(Deadline.after(TIMEOUT)).orElseThrow())) {
            return;
          }
        } catch (KvException | InvalidArgumentException e) {
          problem = String.valueOf(e.getMessage());
          LOG.info("{}: a range is not moved yet: {}", node, problem);
          Waiting.pause(BACKOFF.nanos(retries++), "while a range was moved");
        }
      }
    } catch (IllegalStateException e) {
      if (!closed) { // else a store was closed under it, and the next leader goes on
        throw e;
      }
    } finally {
      running.set(false);
    }
  }

  /* False if nothing is left to do. */
  private boolean step(RouteTable table) {
    Piece brokenOff = table.brokenOff(recall.hasPassed());
    if (brokenOff != null) {
      recall = Deadline.after(REST);
      recall(table, brokenOff);
      return true;
    }
    table.groups().forEach(group -> lookAfter(table, group));
    if (table.wanted().isEmpty()) {
      return false;
    }
    Wanted wanted = table.wanted().get(0);
    String to = table.groups().get(wanted.to());
    for (RouteTable.Part part : table.parts(wanted.keys())) {
      if (!part.group().equals(to)) {
        Shard from = led(part.group());
        KeyRange keys = pieceOf(from, part.keys());
        StrayKeys.checkMove(led(to), keys, Deadline.after(TIMEOUT));
        carryOver(table.moving(keys, from.ordinal(), led(to).ordinal(), table.problem()));
        return true;
      }
    }
    change(now -> now.without(wanted));
    return true;
  }

  /* So that no attempt begins that must fail. */
  private Shard led(String group) {
    Shard shard = shards.get(group);
    if (shard.leader().isEmpty()) {
      throw new UnavailableException("group " + group + " has no leader", null);
    }
    return shard;
  }

  private void carryOver(RouteTable next) {
    learnOldest(next);
    checkRoom(next);
    Piece piece = begun(next);
    if (piece != null) {
      long since = transfer(piece).run(next.since(piece.keys()));
      end(piece, now -> now.moved(piece, since, this::oldest));
      retries = 0;
    }
  }

  /* Nobody has the keys between the moment in which they are taken and the one in which it is noted. */
  private void checkRoom(RouteTable next) {
    Piece piece = Objects.requireNonNull(next.piece());
    int bytes = RouteFormat.encode(next.moved(piece, Long.MAX_VALUE, this::oldest)).length;
    if (bytes > InterpreterLimits.ROUTES_BYTES - ROOM_BYTES) {
      throw new UnavailableException(
          "the catalog of routes is full until fewer old timestamps can be read", null);
    }
  }

  /* It may have been taken. If not, the group that held it holds it for good, and all is open. */
  private void recall(RouteTable table, Piece brokenOff) {
    List<String> groups = table.groups();
    if (shards.get(groups.get(brokenOff.from())).leader().isEmpty()) {
      Object unused = led(groups.get(brokenOff.to())); // it may have taken the keys
    }
    learnOldest(table);
    Piece piece =
        begun(table.moving(brokenOff.keys(), brokenOff.from(), brokenOff.to(), table.problem()));
    if (piece != null) {
      OptionalLong taken = transfer(piece).recall(table.since(piece.keys()));
      end(
          piece,
          now ->
              taken.isEmpty() ? now.resting() : now.moved(piece, taken.getAsLong(), this::oldest));
    }
  }

  /*
   * Null if another node has begun an attempt by now. Its number is its own: two that go by one number
   * could both bring the range to its end.
   */
  private @Nullable Piece begun(RouteTable next) {
    try {
      Piece piece = next.piece();
      RouteTable now = catalog.replace(next, Deadline.after(TIMEOUT));
      return piece != null && piece.equals(now.piece()) ? piece : null;
    } catch (WriteConflictException e) {
      return null; // others have changed the routes
    }
  }

  private RangeMigration transfer(Piece piece) {
    List<String> groups = shards.table().groups();
    return new RangeMigration(
        shards.get(groups.get(piece.from())), shards.get(groups.get(piece.to())), piece);
  }

  private void end(Piece piece, UnaryOperator<RouteTable> end) {
    change(now -> piece.equals(now.piece()) ? end.apply(now) : now);
  }

  /* Whatever others change meanwhile. */
  private void change(UnaryOperator<RouteTable> change) {
    change(change, () -> Deadline.after(TIMEOUT));
  }

  private void change(UnaryOperator<RouteTable> change, Supplier<Deadline> ofAttempt) {
    while (true) {
      Deadline deadline = ofAttempt.get();
      RouteTable now = newest(deadline);
      RouteTable next = change.apply(now);
      try {
        if (next != now) {
          Object unused = catalog.replace(next, deadline);
        }
        return;
      } catch (WriteConflictException e) {
        Waiting.pause(POLL_NANOS, "while others changed the routes");
      }
    }
  }

  private long oldest(int group) {
    return oldest.getOrDefault(group, 0L);
  }

  /* Before any keys are closed: it may take a while if a group is lost. */
  private void learnOldest(RouteTable table) {
    for (int group = 0; group < table.groups().size(); group++) {
      String name = table.groups().get(group);
      if (!isResting(name)) {
        try {
          oldest.put(group, shards.get(name).store().minRetainedTs());
        } catch (UnavailableException e) {
          rest(name); // what it had can still be read once it is back
        }
      }
    }
  }

  /* As many keys from the start of the range as one attempt should move. */
  private static KeyRange pieceOf(Shard from, KeyRange range) {
    Deadline deadline = Deadline.after(TIMEOUT);
    long ts =
        Waiting.until(
            deadline,
            from.access().timestamps().find(ReadOptions.linearizable(), deadline),
            UnavailableException::new);
    try (MvccCursor cursor = from.store().openCursor(range, ts, false)) {
      long bytes = 0;
      for (int keys = 0; cursor.next(); keys++) {
        if (keys > 0 && (keys == PIECE_KEYS || bytes >= PIECE_BYTES)) {
          return KeyRange.of(range.start(), cursor.key());
        }
        bytes += cursor.key().length + cursor.valueLength();
      }
    }
    return range;
  }

  // ---- afterwards ----------------------------------------------------------------------------

  private boolean hasLeftovers(RouteTable table, String group) {
    try {
      return !isResting(group) && !leftovers(table, shards.get(group)).isEmpty();
    } catch (UnavailableException e) {
      rest(group);
      return false;
    }
  }

  private void rest(String group) {
    resting.put(group, Deadline.after(REST));
  }

  private boolean isResting(String group) {
    Deadline end = resting.get(group);
    return end != null && !end.hasPassed();
  }

  /* What a group has of ranges that it does not hold, and will not hold again unless they come back. */
  private static List<KeyRange> leftovers(RouteTable table, Shard shard) {
    return shard.held().now().stream()
        .flatMap(held -> held.parts().stream())
        .filter(MigrationScheduler::isLeftover)
        .flatMap(left -> table.parts(left.range()).stream())
        .filter(part -> !part.group().equals(shard.name()) && !table.isOnTheWay(part.keys()))
        .map(RouteTable.Part::keys)
        .toList();
  }

  private static boolean isLeftover(Holdings.Part part) {
    return part.state() == Holdings.State.GIVEN || part.state() == Holdings.State.RECEIVING;
  }

  /* A group that refuses it holds up no move of other groups. */
  private void lookAfter(RouteTable table, String group) {
    if (isResting(group)) {
      return;
    }
    try {
      lookAfter(table, shards.get(group));
    } catch (KvException | InvalidArgumentException e) {
      LOG.info("{}: group {} keeps moved keys for now: {}", node, group, e.getMessage());
      rest(group);
    }
  }

  /*
   * Deletes what a group has left of ranges that it has handed over. Older reads still find it, so the
   * deletes come after the moment in which the next group took it. Another attempt that has begun in
   * the meantime has a higher number than this version of the catalog, and then nothing is deleted.
   */
  private static void lookAfter(RouteTable table, Shard shard) {
    if (shard.leader().isEmpty()) {
      return;
    }
    if (shard.held().stamp() == 0) { // who has defined the routes was lost before
      holdFirst(table, shard, Deadline.after(TIMEOUT));
    }
    for (KeyRange range : leftovers(table, shard)) {
      RangeMigration.tidy(shard, range, table.version(), table.since(range));
    }
  }
}
