// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;

import io.kvorum.api.Change;
import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.ConflictException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Contended numbers that callers raise by one, through updates and transactions. Each result is
 * unique, above all earlier results, and no higher than the number of attempts that were not
 * refused. Watches must show each number rise by one, at the timestamp that its writer was told.
 */
final class Tallies implements Workload {

  static final List<String> NAMES = List.of("0", "1");
  private static final long SLOW_NANOS = 300 * MILLI;
  private static final String PREFIX = "tally/";
  private static final KeyRange RANGE = KeyRange.prefix(Latin.bytes(PREFIX));

  /** The record of one number. */
  private static final class Tally {
    final Set<Long> results = new HashSet<>();

    /** The highest result so far, by the time at which it was known. */
    final NavigableMap<Long, Long> highest = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));

    /** The timestamp of each number, as far as a writer or a watch has told it. */
    final Map<Long, Long> timestamps = new HashMap<>();

    long attempts;
  }

  private final Load load;
  private final Map<String, Tally> tallies = Map.of("0", new Tally(), "1", new Tally());
  private final Set<Long> drawn = new HashSet<>();
  private final List<Watcher> watchers;

  Tallies(Load load) {
    this.load = load;
    this.watchers =
        List.of(new Watcher(RANGE), new Watcher(RANGE), new Watcher(KeyRange.only(key("0"))));
  }

  static KvMap<String, Long> map(ReplicatedKv kv) {
    return kv.map(PREFIX, Codec.utf8(), Codec.int64());
  }

  @Override
  public List<String> borders() {
    return List.of(PREFIX, PREFIX + "1", "tally0");
  }

  @Override
  public void act(Session session) {
    String name = anyName();
    watchers.get(load.random.nextInt(watchers.size())).watch.tend(session);
    byte[] key = key(name);
    switch (load.random.nextInt(15)) {
      case 0, 8, 9 -> read(session, name);
      case 1 ->
          raise(name, () -> session.call("counter", kv -> kv.counter(PREFIX + name).increment()));
      case 2 ->
          raise(
              name,
              () -> number(session.await("updateAsync", kv -> kv.updateAsync(Update.add(key, 1)))));
      case 3 -> raiseBoth(session);
      case 4 -> compareAndSet(session, name);
      case 5, 10 -> draw(session);
      case 12 -> readStale(session, name);
      case 11 -> add(session, name);
      case 6, 7 ->
          raise(
              name,
              () -> session.await("transactAsync", kv -> map(kv).mergeAsync(name, 1L, Long::sum)));
      default ->
          raise(name, () -> session.call("transact", kv -> map(kv).merge(name, 1L, Long::sum)));
    }
  }

  @Override
  public void rush(Session session) {
    watchers.get(load.random.nextInt(watchers.size())).watch.tend(session);
    switch (load.random.nextInt(5)) {
      case 0 -> read(session, anyName());
      case 1, 2 -> raiseBoth(session);
      default -> add(session, anyName());
    }
  }

  private String anyName() {
    return NAMES.get(load.random.nextInt(3) == 0 ? 1 : 0);
  }

  private void draw(Session session) {
    Sequence sequence = session.kept("sequence", () -> session.kv().sequence("tally~sequence", 3));
    for (int i = load.oneOf(1, 4); i > 0; i--) {
      long number = session.guarded("sequence", sequence::next);
      load.check(drawn.add(number), () -> "a sequence gives " + number + " twice");
    }
  }

  /** Raises a number by an update. */
  UpdateResult add(Session session, String name) {
    Update update = Update.add(key(name), 1);
    UpdateResult result =
        raise(
            List.of(name),
            () -> session.call("update", kv -> kv.update(update)),
            UpdateResult::numbers);
    stamp(name, number(result), result.commit().orElseThrow().timestamp());
    return result;
  }

  private void stamp(String name, long number, long ts) {
    Long other = tally(name).timestamps.put(number, ts);
    load.check(
        other == null || other == ts,
        () -> PREFIX + name + " became " + number + " at " + other + " and at " + ts);
  }

  private void raiseBoth(Session session) {
    List<Update> both = NAMES.stream().map(name -> Update.add(key(name), 1)).toList();
    UpdateResult _ =
        raise(
            NAMES,
            () ->
                load.random.nextBoolean()
                    ? session.call("write of updates", kv -> kv.write(List.of(), both))
                    : session.await("writeAsync of updates", kv -> kv.writeAsync(List.of(), both)),
            UpdateResult::numbers);
  }

  private void compareAndSet(Session session, String name) {
    long old = read(session, name);
    byte[] value = Codec.int64().encode(old + 1);
    Update update =
        old == 0
            ? Update.putIfAbsent(key(name), value)
            : Update.compareAndSet(key(name), Codec.int64().encode(old), value);
    raise(
        name,
        () -> {
          if (!session.call("update", kv -> kv.update(update)).isApplied()) {
            throw new UnavailableException("the number has changed", null);
          }
          return old + 1;
        });
  }

  private void raise(String name, Supplier<@Nullable Long> call) {
    long _ = raise(List.of(name), () -> Objects.requireNonNull(call.get()), List::of);
  }

  private <T> T raise(List<String> names, Supplier<T> call, Function<T, List<Long>> numbers) {
    long began = load.kernel.nanos();
    names.forEach(name -> tally(name).attempts++);
    T answer;
    try {
      answer = call.get();
    } catch (TryLaterException | ConflictException e) {
      names.forEach(name -> tally(name).attempts--);
      throw e;
    }
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      long result = numbers.apply(answer).get(i);
      load.check(
          tally(name).results.add(result), () -> PREFIX + name + " was " + result + " twice");
      checkSeen("an increment", name, result - 1, began);
      confirm(name, result);
      // A slow write has probably met a new leader. Every caller must see it at once.
      if (load.random.nextInt(load.kernel.nanos() - began > SLOW_NANOS ? 2 : 30) == 0) {
        load.everywhere(session -> read(session, name));
      }
    }
    return answer;
  }

  private long read(Session session, String name) {
    long began = load.kernel.nanos();
    ReadOptions options =
        load.random.nextInt(4) == 0 ? ReadOptions.lease() : ReadOptions.linearizable();
    byte[] value = new AnyCall(session, load.random).get(key(name), options);
    long number = value == null ? 0 : Codec.int64().decode(value);
    checkSeen("a read", name, number, began);
    confirm(name, number);
    return number;
  }

  /* The clock of a machine runs up to one percent slow. */
  private void readStale(Session session, String name) {
    Duration age = Duration.ofMillis(load.oneOf(0, 50, 1_000));
    long newAsOf = load.kernel.nanos() - age.toNanos() * 102 / 100;
    Long number = session.call("stale get", kv -> map(kv).get(name, ReadOptions.stale(age)));
    checkSeen("a stale read", name, Objects.requireNonNullElse(number, 0L), newAsOf);
  }

  /** Checks a number that must be at least as new as the given moment. */
  void checkSeen(String reader, String name, long number, long newAsOf) {
    Tally tally = tally(name);
    long least = tally.highest.lowerEntry(newAsOf).getValue();
    long most = tally.attempts;
    load.check(
        least <= number && number <= most,
        () ->
            reader
                + " sees "
                + PREFIX
                + name
                + " at "
                + number
                + ", outside "
                + least
                + " to "
                + most);
  }

  private void confirm(String name, long number) {
    NavigableMap<Long, Long> highest = tally(name).highest;
    if (number > highest.lastEntry().getValue()) {
      highest.put(load.kernel.nanos(), number);
    }
  }

  @Override
  public void judge(Session session) {
    for (Watcher watcher : watchers) {
      long[] last = {0};
      watcher.watch.finish(
          session,
          () -> last[0] = number(add(session, "0")),
          () -> watcher.shown.getOrDefault("0", 0L) >= last[0]);
    }
    raiseBoth(session);
  }

  private final class Watcher implements Watch.Events {
    final Watch watch;
    final KeyRange range;
    final Map<String, Long> shown = new HashMap<>();

    Watcher(KeyRange range) {
      this.range = range;
      this.watch = new Watch(load, range, this);
    }

    @Override
    public void begin(Session session, long afterTs) {
      session
          .call("scan", kv -> kv.scan(range, 10, ReadOptions.at(afterTs)))
          .forEach(entry -> shown.put(nameOf(entry.key()), Codec.int64().decode(entry.value())));
    }

    @Override
    public void next(CommitEvent event) {
      for (Change change : event.changes()) {
        load.check(
            change instanceof Change.Put put && range.contains(put.key()),
            () -> "a watch of " + range + " delivers " + change);
        if (change instanceof Change.Put put) {
          String name = nameOf(put.key());
          long now = Codec.int64().decode(put.value());
          long before = Objects.requireNonNullElse(shown.put(name, now), 0L);
          load.check(
              now == before + 1,
              () -> "a watch shows " + PREFIX + name + " go from " + before + " to " + now);
          stamp(name, now, event.commitTs());
        }
      }
    }
  }

  private static String nameOf(byte[] key) {
    return Latin.text(key).substring(PREFIX.length());
  }

  private Tally tally(String name) {
    return Objects.requireNonNull(tallies.get(name));
  }

  private static byte[] key(String name) {
    return Latin.bytes(PREFIX + name);
  }

  private static long number(UpdateResult result) {
    return result.numbers().get(0);
  }
}
