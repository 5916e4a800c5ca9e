// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.ReadAhead;
import io.kvorum.raft.internal.group.turns.Views;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Neither the cache of a run, nor its fetches ahead, nor a skipped rerun changes a result. */
final class RunShortcutsTest {

  private static final int KEYS = 40;
  private static final int COMMITS = 200;
  private static final int RUNS = 400 * Integer.getInteger("kvorum.effort", 1);

  private final InMemoryMvccStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  private int firstPages;

  @BeforeEach
  void write() {
    Random random = new Random(1);
    for (int ts = 1; ts <= COMMITS; ts++) {
      byte[] key = key(random);
      Request request =
          switch (random.nextInt(20)) {
            case 0 -> new Request.DeletePrefix(Arrays.copyOf(key, 1), null);
            case 1, 2 -> new Request.Write(List.of(Mutation.delete(key)));
            default -> {
              long expireAt = random.nextInt(3) == 0 ? ts + 1 + random.nextInt(10) : 0;
              yield new Request.Write(List.of(Mutation.put(key, value(random), expireAt)));
            }
          };
      try (RaftBatch batch = store.openRaftBatch()) {
        LogPosition position = new LogPosition(1, ts);
        new Interpreter(batch).interpret(position, new Command(0, List.of(request)));
        batch.commit(position);
      }
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void theSameCallsGiveTheSameAnswersAndRequestWithTheCacheOffTinyAndAsUsual() {
    for (int seed = 0; seed < RUNS; seed++) {
      long ts = 1L + seed % COMMITS;
      OpenTransaction plain = open(store, ts, 0);
      List<Object> expected = play(plain, seed, 20, true);
      for (long cacheBytes : new long[] {0, 1_000, SnapshotCache.MAX_BYTES}) {
        for (StoreReader reader : List.of(store, remote())) {
          OpenTransaction run = open(reader, ts, cacheBytes);
          assertThat(play(run, seed, 20, true)).as("seed %d", seed).isEqualTo(expected);
          assertThat(Commands.of(new Request.OnePhase(run.request())))
              .as("seed %d", seed)
              .isEqualTo(Commands.of(new Request.OnePhase(plain.request())));
        }
      }
    }
  }

  @Test
  void aRunThatIsNotRepeatedWouldHaveReadTheSame() {
    int skipped = 0;
    for (int seed = 0; seed < RUNS; seed++) {
      long from = 1L + seed % (COMMITS - 5);
      long to = from + 1 + seed % 4;
      for (long cacheBytes : new long[] {0, 1_000, SnapshotCache.MAX_BYTES}) {
        OpenTransaction run = open(store, from, cacheBytes);
        List<Object> answers = play(run, seed, 3, false);
        if (run.canAdvanceTo(to) && KeySet.of(run.readSet()).isUnwritten(store, from, to)) {
          assertThat(play(open(store, to, 0), seed, 3, false))
              .as("seed %d", seed)
              .isEqualTo(answers);
          skipped++;
        }
      }
    }
    assertThat(skipped).isGreaterThan(RUNS / 2);
  }

  @Test
  void aCountSeesAndDependsOnTheSameKeysAsAScan() {
    List<KeyRange> ranges = List.of(range(0, 2), range(3, 4), range(5, 8));
    for (int seed = 0; seed < RUNS; seed++) {
      long ts = 1L + seed % COMMITS;
      OpenTransaction scanning = open(store, ts, 0);
      OpenTransaction counting = open(seed % 3 == 0 ? remote() : store, ts, 0);
      assertThat(play(counting, seed, seed % 8, true))
          .isEqualTo(play(scanning, seed, seed % 8, true));

      if (seed % 5 == 0) { // left to the log, unless the run has touched the key
        Update add = Update.add(new byte[] {3, 9}, 1);
        assertThat(counting.update(add)).isEqualTo(scanning.update(add));
      }
      if (seed % 7 < 2) { // has expired at once
        counting.put(key(seed % KEYS), new byte[1], ts);
        scanning.put(key(seed % KEYS), new byte[1], ts);
      }
      boolean reverse = seed % 2 == 0;
      int limit = 1 + seed / 8 % (seed % 3 == 0 ? KEYS : 8);

      List<KeyValue> found = new ArrayList<>();
      for (int i = 0; i < ranges.size(); i++) {
        KeyRange range = ranges.get(reverse ? ranges.size() - 1 - i : i);
        found.addAll(scanning.scan(range, limit - found.size(), reverse));
      }
      long counted = 0;
      List<KeyRange> rest = ranges;
      while (!rest.isEmpty() && counted < limit) {
        KeyQuery.Answer step =
            Objects.requireNonNull(counting.count(new KeyCount(rest, reverse, limit - counted)));
        counted += step.total();
        rest = step.stop() == null ? List.of() : Ranges.beyond(rest, step.stop(), reverse);
      }

      assertThat(counted).as("seed %d", seed).isEqualTo(found.size());
      ReadKeys checked = new ReadKeys.Ranges(counting.readSet());
      ReadKeys left = new ReadKeys.Ranges(rest);
      for (int number = 0; number < KEYS; number++) {
        byte[] key = key(number);
        if (new ReadKeys.Ranges(scanning.readSet()).contain(key)) {
          assertThat(checked.contain(key)).as("seed %d, key %d", seed, number).isTrue();
        }
        if (new ReadKeys.Ranges(ranges).contain(key) && !counting.getAll(List.of(key)).isEmpty()) {
          assertThat(left.contain(key))
              .as("seed %d, key %d", seed, number)
              .isEqualTo(found.stream().noneMatch(entry -> Arrays.equals(entry.key(), key)));
        }
      }
    }
  }

  @Test
  void aCountThatIsNotRepeatedWouldHaveBeenTheSame() {
    int skipped = 0;
    for (int seed = 0; seed < RUNS; seed++) {
      long from = 1L + seed % (COMMITS - 5);
      long to = from + 1 + seed % 4;
      int first = seed % 6;
      Function<OpenTransaction, List<Long>> counts =
          run ->
              Stream.of(
                      List.of(range(first, first + 1), range(first + 1, first + 2)),
                      List.of(range(7, 8)))
                  .map(ranges -> run.count(new KeyCount(ranges, false, KEYS)))
                  .map(answer -> Objects.requireNonNull(answer).total())
                  .toList();
      OpenTransaction run = open(store, from, 0);
      List<Long> totals = counts.apply(run);
      if (run.canAdvanceTo(to) && KeySet.of(run.readSet()).isUnwritten(store, from, to)) {
        assertThat(counts.apply(open(store, to, 0))).as("seed %d", seed).isEqualTo(totals);
        skipped++;
      }
    }
    assertThat(skipped).isGreaterThan(RUNS / 10);
  }

  private static KeyRange range(int from, int to) {
    return KeyRange.of(new byte[] {(byte) from}, new byte[] {(byte) to});
  }

  private static OpenTransaction open(StoreReader reader, long ts, long cacheBytes) {
    OpenTransaction run =
        new OpenTransaction(reader, new ArgumentChecks(999), ts, new ManualClock());
    run.cache().limit(cacheBytes);
    return run;
  }

  private static List<Object> play(OpenTransaction run, long seed, int calls, boolean writes) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    List<Object> answers = new ArrayList<>();
    run.expect(keys(random));
    for (int call = 0; call < calls; call++) {
      byte[] key = key(random);
      List<byte[]> keys = keys(random);
      KeyRange range = KeyRange.of(key, key(random));
      int limit = 1 + random.nextInt(6);
      switch (random.nextInt(writes ? 11 : 8)) {
        case 0 -> answers.add(Arrays.toString(run.get(key)));
        case 1 -> answers.add(run.expireAt(key));
        case 2 -> answers.add(run.getAll(keys));
        case 3 -> answers.add(run.scan(range, limit));
        case 4 -> answers.add(run.reverseScan(range, limit));
        case 5 -> run.prefetch(() -> keys, List.of(key));
        case 6 -> run.prefetchWithTarget(key, Arrays.copyOf(key, 1), keys);
        case 7 -> answers.add(limit == 1 ? run.readTimestamp() : 0);
        case 8 -> run.put(key, value(random));
        case 9 -> keys.forEach(run::delete);
        default -> answers.add(run.update(Update.putIfAbsent(key, value(random))));
      }
    }
    return answers;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClientsScanFetchesTheValuesOfPendingUpdatesInPagesAndOnce(boolean reverse) {
    ArgumentChecks checks = new ArgumentChecks(1 << 20);
    OpenTransaction before = new OpenTransaction(store, checks, COMMITS, new ManualClock());
    for (byte i = 0; i < 9; i++) {
      before.update(Update.add(new byte[] {100, i}, 1));
    }
    OpenTransaction run = new OpenTransaction(remote(), checks, COMMITS, new ManualClock());
    run.runOn(Views.of(List.of(before.request())));

    for (int scan = 0; scan < 2; scan++) {
      assertThat(run.scan(KeyRange.prefix(new byte[] {100}), 100, reverse)).hasSize(9);
      assertThat(firstPages).isEqualTo(3);
    }
  }

  /* The store as a client sees it, whose first page has three keys, and a target if one is asked for. */
  private StoreReader remote() {
    Function<Object[], ReadAhead.Page> firstPage =
        arguments -> {
          firstPages++;
          List<byte[]> keys =
              Stream.concat(
                      ((List<?>) arguments[0]).stream().limit(3).map(byte[].class::cast),
                      Stream.ofNullable((byte[]) arguments[1])
                          .map(targetPrefix -> new byte[] {targetPrefix[0], 0}))
                  .toList();
          return new ReadAhead.Page(keys, store.entriesAt(keys, (long) arguments[2]));
        };
    return (StoreReader)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StoreReader.class, ReadAhead.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "isRemote" -> true;
                  case "firstPage" -> firstPage.apply(arguments);
                  default -> method.invoke(store, arguments);
                });
  }

  private static List<byte[]> keys(Random random) {
    return List.of(key(random), key(random), key(random), key(random));
  }

  private static byte[] key(Random random) {
    return key(random.nextInt(KEYS));
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) (number / 5), (byte) (number % 5)};
  }

  private static byte[] value(Random random) {
    byte[] value = new byte[1 + random.nextInt(300)];
    value[0] = (byte) random.nextInt();
    return value;
  }
}
