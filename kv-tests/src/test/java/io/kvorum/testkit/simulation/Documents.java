// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.testkit.history.Latin;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Transactions and conditional writes on a few numbers in several groups, compared with a model.
 * The last key holds the text of all others, so any read can tell whether it sees one whole state,
 * and whether each earlier write has done what its caller was told.
 */
final class Documents implements Workload {

  private static final String PREFIX = "doc/";
  private static final String SUMMARY = "~";
  private static final KeyRange RANGE = KeyRange.prefix(Latin.bytes(PREFIX));
  private static final List<String> NAMES = List.of("a", "b", "c", "d", "e", "f", "g", "h");

  private final Load load;

  /** The highest version that was acknowledged or read. The summary begins with the version. */
  private long version;

  private final Set<Long> committed = new HashSet<>();

  private record State(long version, NavigableMap<String, Long> numbers) {
    byte[] summary() {
      return Latin.bytes(version + " " + numbers);
    }
  }

  /** A run that is thrown away may see several moments, so its flaws count only at the end. */
  private record Run(long version, List<String> flaws) {}

  Documents(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of(PREFIX, PREFIX + "c", PREFIX + "f", PREFIX + SUMMARY, "doc0");
  }

  @Override
  public void act(Session session) {
    switch (load.random.nextInt(5)) {
      case 0, 1 -> transact(session);
      case 2 -> update(session);
      default -> read(session);
    }
  }

  @Override
  public void judge(Session session) {
    transact(session);
    read(session);
  }

  // Reads

  private State read(Session session) {
    long least = version;
    List<KeyValue> entries =
        switch (load.random.nextInt(6)) {
          case 0 -> session.call("stream", kv -> kv.entries(RANGE).stream().toList());
          case 1 -> session.call("pages", this::pages);
          case 2 ->
              session.call(
                  "getAll",
                  kv ->
                      kv.getAll(
                          Stream.concat(NAMES.stream(), Stream.of(SUMMARY))
                              .map(Documents::key)
                              .toList()));
          case 3 ->
              session.call(
                  "transact", kv -> kv.transact(tx -> kv.entries(RANGE).in(tx).stream().toList()));
          default -> new AnyCall(session, load.random).scan(RANGE);
        };
    List<String> flaws = new ArrayList<>();
    State state = stateOf(entries, least, flaws);
    load.check(flaws.isEmpty(), flaws::toString);
    version = Math.max(version, state.version);
    return state;
  }

  private List<KeyValue> pages(ReplicatedKv kv) {
    KvListing<KeyValue> listing =
        kv.entries(RANGE).with(ReadOptions.at(kv.readTimestamp(RANGE, ReadOptions.linearizable())));
    boolean reverse = load.random.nextBoolean();
    List<KeyValue> found =
        AnyCall.pagesOf(reverse ? listing.reverse() : listing, () -> load.oneOf(1, 3, 9));
    if (reverse) {
      Collections.reverse(found);
    }
    return found;
  }

  private static State stateOf(List<KeyValue> entries, long least, List<String> flaws) {
    boolean isEmpty = entries.isEmpty();
    KeyValue last = isEmpty ? null : entries.get(entries.size() - 1);
    boolean hasSummary = last != null && nameOf(last).equals(SUMMARY);
    String summary = last != null && hasSummary ? Latin.text(last.value()) : "0 {}";
    List<KeyValue> others = entries.subList(0, entries.size() - (hasSummary ? 1 : 0));
    State state =
        new State(Long.parseLong(summary.substring(0, summary.indexOf(' '))), new TreeMap<>());
    others.forEach(entry -> state.numbers.put(nameOf(entry), number(entry.value())));
    compare("a whole read", summary, Latin.text(state.summary()), flaws);
    compare("the order of a read", List.copyOf(state.numbers.entrySet()), decoded(others), flaws);
    if (state.version < least) {
      flaws.add("a read sees version " + state.version + " after " + least);
    }
    return state;
  }

  // Transactions

  private void transact(Session session) {
    long least = version;
    long script = load.random.nextLong();
    Function<Transaction, Run> body = tx -> run(tx, new Random(script), least);
    Run run =
        load.random.nextBoolean()
            ? session.call("transact", kv -> kv.transact(body))
            : session.await("transactAsync", kv -> kv.transactAsync(body));
    load.check(run.flaws.isEmpty(), run.flaws::toString);
    acknowledge(run.version);
  }

  private void acknowledge(long written) {
    load.check(committed.add(written), () -> "two writes have made version " + written);
    version = Math.max(version, written);
  }

  private static Run run(Transaction tx, Random random, long least) {
    List<String> flaws = new ArrayList<>();
    State before = stateOf(tx.scan(RANGE, 100), least, flaws);
    State after = new State(before.version + 1, before.numbers);
    for (int i = random.nextInt(1, 8); i > 0; i--) {
      if (random.nextBoolean()) {
        change(tx, random, after.numbers, flaws);
      } else {
        look(tx, random, after.numbers, flaws);
      }
    }
    tx.put(key(SUMMARY), after.summary());
    return new Run(after.version, flaws);
  }

  private static void change(
      Transaction tx, Random random, Map<String, Long> model, List<String> flaws) {
    String name = anyName(random);
    switch (random.nextInt(6)) {
      case 0 -> {
        long number = random.nextInt(5);
        tx.put(key(name), bytes(number));
        model.put(name, number);
      }
      case 1 -> {
        tx.delete(key(name));
        model.remove(name);
      }
      case 2 -> {
        String to = anyName(random);
        Long number = model.get(name);
        compare("a copy", number != null, tx.copy(key(name), key(to)), flaws);
        if (number != null) {
          model.put(to, number);
        }
      }
      default -> {
        Planned planned = plan(random, name, model);
        compare(planned.update.toString(), planned.holds, tx.update(planned.update), flaws);
      }
    }
  }

  private static void look(
      Transaction tx, Random random, NavigableMap<String, Long> model, List<String> flaws) {
    int first = random.nextInt(NAMES.size() - 1);
    String from = NAMES.get(first);
    String to = NAMES.get(random.nextInt(first + 1, NAMES.size()));
    KeyRange range = KeyRange.of(key(from), key(to));
    NavigableMap<String, Long> part = model.subMap(from, true, to, false);
    int limit = random.nextInt(1, 5);
    switch (random.nextInt(5)) {
      case 0 -> {
        byte[] value = tx.get(key(from));
        compare("a get", model.get(from), value == null ? null : number(value), flaws);
      }
      case 1 -> compare("exists", model.containsKey(to), tx.exists(key(to)), flaws);
      case 2 ->
          compare(
              "a scan",
              part.entrySet().stream().limit(limit).toList(),
              decoded(tx.scan(range, limit)),
              flaws);
      case 3 ->
          compare(
              "a reverse scan",
              part.descendingMap().entrySet().stream().limit(limit).toList(),
              decoded(tx.reverseScan(range, limit)),
              flaws);
      default ->
          compare(
              "getAll",
              Stream.of(to, from)
                  .filter(model::containsKey)
                  .map(name -> Map.entry(name, model.get(name)))
                  .toList(),
              decoded(tx.getAll(List.of(key(to), key(from)))),
              flaws);
    }
  }

  // Updates

  private record Planned(Update update, boolean holds) {}

  /** Draws an update, and applies it to the model. */
  private static Planned plan(Random random, String name, Map<String, Long> model) {
    byte[] key = key(name);
    long number = random.nextInt(-2, 5);
    Long present = model.get(name);
    long expected = present != null && random.nextInt(4) > 0 ? present : number;
    boolean isExpected = present != null && present == expected;
    return switch (random.nextInt(7)) {
      case 0, 1 -> {
        model.merge(name, number, Long::sum);
        yield new Planned(Update.add(key, number), true);
      }
      case 2 -> {
        model.merge(name, number, Math::min);
        yield new Planned(Update.min(key, number), true);
      }
      case 3 -> {
        model.merge(name, number, Math::max);
        yield new Planned(Update.max(key, number), true);
      }
      case 4 -> {
        model.putIfAbsent(name, number);
        yield new Planned(Update.putIfAbsent(key, bytes(number)), present == null);
      }
      case 5 -> {
        model.replace(name, expected, number);
        yield new Planned(Update.compareAndSet(key, bytes(expected), bytes(number)), isExpected);
      }
      default -> {
        model.remove(name, expected);
        yield new Planned(Update.compareAndDelete(key, bytes(expected)), isExpected);
      }
    };
  }

  /* The first update is the condition that nothing has changed since the read. */
  private void update(Session session) {
    State before = read(session);
    State after = new State(before.version + 1, new TreeMap<>(before.numbers));
    List<Update> updates = new ArrayList<>();
    List<Long> numbers = new ArrayList<>();
    String deleted = anyName(load.random);
    after.numbers.remove(deleted);
    int unmet = -1;
    for (int i = load.random.nextInt(1, 4); i > 0 && unmet < 0; i--) {
      String name = anyName(load.random);
      if (!name.equals(deleted)) {
        Planned planned = plan(load.random, name, after.numbers);
        updates.add(planned.update);
        unmet = planned.holds ? -1 : updates.size();
        if (planned.update.kind().isNumeric()) {
          numbers.add(after.numbers.get(name));
        }
      }
    }
    updates.add(
        0,
        before.version == 0
            ? Update.putIfAbsent(key(SUMMARY), after.summary())
            : Update.compareAndSet(key(SUMMARY), before.summary(), after.summary()));
    List<Mutation> mutations = List.of(Mutation.delete(key(deleted)));
    UpdateResult result =
        load.random.nextBoolean()
            ? session.call("write of updates", kv -> kv.write(mutations, updates))
            : session.await("writeAsync of updates", kv -> kv.writeAsync(mutations, updates));
    List<String> flaws = new ArrayList<>();
    if (result.unmetIndex() != 0) {
      compare("the unmet update of " + updates, unmet, result.unmetIndex(), flaws);
    } else if (Arrays.equals(result.found(), before.summary())) {
      flaws.add("a condition has failed on the expected value");
    }
    if (result.isApplied()) {
      compare("the numbers of " + updates, numbers, result.numbers(), flaws);
      acknowledge(after.version);
    }
    load.check(flaws.isEmpty(), flaws::toString);
  }

  private static void compare(
      String what, @Nullable Object expected, @Nullable Object found, List<String> flaws) {
    if (!Objects.equals(expected, found)) {
      flaws.add(what + " gives " + found + ", and not " + expected);
    }
  }

  private static List<Map.Entry<String, Long>> decoded(List<KeyValue> entries) {
    return entries.stream().map(entry -> Map.entry(nameOf(entry), number(entry.value()))).toList();
  }

  private static String anyName(Random random) {
    return NAMES.get(random.nextInt(NAMES.size()));
  }

  private static String nameOf(KeyValue entry) {
    return Latin.text(entry.key()).substring(PREFIX.length());
  }

  private static byte[] key(String name) {
    return Latin.bytes(PREFIX + name);
  }

  private static byte[] bytes(long number) {
    return Codec.int64().encode(number);
  }

  private static long number(byte[] value) {
    return Codec.int64().decode(value);
  }
}
