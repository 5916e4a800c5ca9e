// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.history.AppendHistory;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.history.ListClient;
import io.kvorum.testkit.history.Outcome;
import io.kvorum.testkit.history.StoredLists;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Transactions that append to lists in several groups, judged by {@link AppendHistory}. A watch
 * over all lists must show each list grow by one element at a time.
 */
final class Lists implements Workload, Watch.Events {

  private static final List<String> NAMES =
      IntStream.range(0, 6).mapToObj(i -> "list/" + i).toList();
  private static final KeyRange RANGE = KeyRange.prefix(Latin.bytes("list/"));

  private final Load load;
  private final Watch watch;
  private final AppendHistory history = new AppendHistory();
  private final AtomicInteger elements = new AtomicInteger();
  private Map<String, List<String>> watched = new TreeMap<>();
  private Map<String, List<String>> last = Map.of();

  Lists(Load load) {
    this.load = load;
    watch = new Watch(load, RANGE, this);
  }

  @Override
  public List<String> borders() {
    return List.of("list/", "list/2", "list/4", "list0");
  }

  @Override
  public void act(Session session) {
    watch.tend(session);
    var _ = client(session).call(new Calls(session));
  }

  private ListClient client(Session session) {
    return new ListClient(history, session.name(), NAMES, elements, load.random);
  }

  @Override
  public void begin(Session session, long afterTs) {
    watched =
        StoredLists.lists(session.call("scan", kv -> kv.scan(RANGE, 100, ReadOptions.at(afterTs))));
  }

  @Override
  public void next(CommitEvent event) {
    for (Change change : event.changes()) {
      load.check(change instanceof Change.Put, () -> "a watch of the lists delivers " + change);
      if (change instanceof Change.Put put) {
        String name = Latin.text(put.key());
        List<String> now = StoredLists.elements(put.value());
        List<String> before = Objects.requireNonNullElse(watched.put(name, now), List.of());
        load.check(
            now.subList(0, now.size() - 1).equals(before),
            () -> "a watch shows " + name + " change from " + before + " to " + now);
      }
    }
  }

  @Override
  public void judge(Session session) {
    Calls calls = new Calls(session);
    Runnable lastWrite =
        () -> {
          require(session, client(session).append(calls, new TreeSet<>(NAMES)));
          last = calls.all();
        };
    watch.finish(session, lastWrite, () -> NAMES.stream().allMatch(this::hasWatchedLast));
    require(session, client(session).readAll(calls));
    Optional<String> flaw = history.flaw();
    load.check(flaw.isEmpty(), flaw::get);
  }

  private boolean hasWatchedLast(String name) {
    return watched.getOrDefault(name, List.of()).size()
        >= last.getOrDefault(name, List.of()).size();
  }

  private static void require(Session session, Outcome outcome) {
    if (outcome != Outcome.OK) {
      throw new UnavailableException("a call on the lists was " + outcome, session.lastFailure());
    }
  }

  /** Reads some lists, and then does as {@link StoredLists#body} with others. */
  static Function<Transaction, Map<String, List<String>>> body(
      Set<String> onlyRead, Set<String> names, @Nullable String element) {
    return tx -> {
      Map<String, List<String>> reads = new TreeMap<>(StoredLists.body(onlyRead, null).apply(tx));
      reads.putAll(StoredLists.body(names, element).apply(tx));
      return reads;
    };
  }

  private final class Calls implements ListClient.Lists {
    private final Session session;
    private final AnyCall any;

    Calls(Session session) {
      this.session = session;
      any = new AnyCall(session, load.random);
    }

    @Override
    public Map<String, List<String>> transact(Set<String> names, @Nullable String element) {
      Set<String> onlyRead = new TreeSet<>(); // without such keys there could be no write skew
      for (int i = load.random.nextInt(4); i > 0; i--) {
        onlyRead.add(NAMES.get(load.random.nextInt(NAMES.size())));
      }
      var body = body(onlyRead, names, element);
      return load.random.nextBoolean()
          ? session.call("transact", kv -> kv.transact(body))
          : session.await("transactAsync", kv -> kv.transactAsync(body));
    }

    @Override
    public List<String> get(String name) {
      return StoredLists.elements(any.get(Latin.bytes(name), ReadOptions.linearizable()));
    }

    @Override
    public Map<String, List<String>> all() {
      List<byte[]> keys = NAMES.stream().map(Latin::bytes).toList();
      return StoredLists.lists(
          switch (load.random.nextInt(5)) {
            case 0 -> any.getAll(keys, ReadOptions.linearizable());
            case 1 -> session.call("transact", kv -> kv.transact(tx -> tx.scan(RANGE, 100)));
            default -> any.scan(RANGE);
          });
    }
  }
}
