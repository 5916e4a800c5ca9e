// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.ConflictException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.testkit.history.Latin;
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
 * refused.
 */
final class Tallies implements Workload {

  static final List<String> NAMES = List.of("0", "1");
  private static final String PREFIX = "tally/";

  /** The record of one number. */
  private static final class Tally {
    final Set<Long> results = new HashSet<>();

    /** The highest result so far, by the time at which it was known. */
    final NavigableMap<Long, Long> highest = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));

    long attempts;
  }

  private final Load load;
  private final Map<String, Tally> tallies = Map.of("0", new Tally(), "1", new Tally());
  private final Set<Long> drawn = new HashSet<>();

  Tallies(Load load) {
    this.load = load;
  }

  static KvMap<String, Long> map(ReplicatedKv kv) {
    return kv.map(PREFIX, Codec.utf8(), Codec.int64());
  }

  @Override
  public void act(Session session) {
    String name = NAMES.get(load.random.nextInt(4) == 0 ? 1 : 0);
    byte[] key = key(name);
    switch (load.random.nextInt(12)) {
      case 0 -> read(session, name);
      case 1 ->
          raise(name, () -> session.call("counter", kv -> kv.counter(PREFIX + name).increment()));
      case 2 ->
          raise(
              name,
              () -> number(session.await("updateAsync", kv -> kv.updateAsync(Update.add(key, 1)))));
      case 3 -> raiseBoth(session);
      case 4 -> compareAndSet(session, name);
      case 5 -> {
        long number = session.call("sequence", kv -> kv.sequence("tally~sequence", 3).next());
        load.check(drawn.add(number), () -> "a sequence gives " + number + " twice");
      }
      case 6, 7 ->
          raise(
              name,
              () -> session.await("transactAsync", kv -> map(kv).mergeAsync(name, 1L, Long::sum)));
      default ->
          raise(name, () -> session.call("transact", kv -> map(kv).merge(name, 1L, Long::sum)));
    }
  }

  /** Raises a number by an update. */
  UpdateResult add(Session session, String name) {
    Update update = Update.add(key(name), 1);
    return raise(
        List.of(name),
        () -> session.call("update", kv -> kv.update(update)),
        UpdateResult::numbers);
  }

  private void raiseBoth(Session session) {
    List<Update> both = NAMES.stream().map(name -> Update.add(key(name), 1)).toList();
    UpdateResult unused =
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
    long unused = raise(List.of(name), () -> Objects.requireNonNull(call.get()), List::of);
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
    }
    return answer;
  }

  private long read(Session session, String name) {
    long began = load.kernel.nanos();
    long number = session.call("get", kv -> map(kv).getOrDefault(name, 0L));
    checkSeen("a read", name, number, began);
    confirm(name, number);
    return number;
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
    for (String name : NAMES) {
      raise(name, () -> session.call("transact", kv -> map(kv).merge(name, 1L, Long::sum)));
    }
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
