// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaProgram;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A replica whose pool of threads reads and writes rows. Each row that it reads is verified. */
final class ResidentMemoryChild {
  static final long BUDGET = 120L << 20;
  static final int MEAN_ROW_BYTES = 4_500;
  static final int THREADS = 50;

  /** Of rounds. The first kind makes gets. */
  static final int KINDS = 5;

  /** The system property of the control. */
  static final String NO_TRIM = "control.noTrim";

  /** The system property for other {@link Limits}. */
  static final String LIMITS = "limits";

  enum Limits {
    SMALL(BUDGET, 1 << 16, 24L << 20),
    /** No setting at all. */
    NONE(StoreOptions.MEMORY_BUDGET_OF_MACHINE, StoreOptions.DEFAULT_MAX_VALUE_BYTES, 0),
    /** The defaults on a machine with 8 GiB or more. */
    DEFAULT(1L << 30, 16 << 20, 64L << 20);

    final long budget;
    final int maxValueBytes;
    final long inFlightBytes;

    Limits(long budget, int maxValueBytes, long inFlightBytes) {
      this.budget = budget;
      this.maxValueBytes = maxValueBytes;
      this.inFlightBytes = inFlightBytes;
    }

    KvNode.Builder set(KvNode.Builder builder) {
      StoreOptions options =
          StoreOptions.defaults().withMaxValueBytes(maxValueBytes).withMemoryBudget(budget);
      return this == NONE
          ? builder
          : builder.storeOptions(options).maxInFlight(1_024, inFlightBytes);
    }
  }

  private static final int ROWS_A_WRITE = 100;
  private static final int PAGE = 5;
  private static final KeyRange ROWS = KeyRange.prefix("row/".getBytes(UTF_8));

  /* One queue each, so that a test can say which thread gets a task. */
  private final List<ExecutorService> pool =
      Stream.generate(Executors::newSingleThreadExecutor).limit(THREADS).toList();

  private ResidentMemoryChild() {}

  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    if (Boolean.getBoolean(NO_TRIM)) {
      preventTrims();
    }
    Limits limits = Limits.valueOf(System.getProperty(LIMITS, Limits.SMALL.name()));
    ResidentMemoryChild child = new ResidentMemoryChild();
    System.exit(
        ReplicaProgram.run(
            arguments,
            builder -> limits.set(builder).requestTimeout(Duration.ofMinutes(2)),
            Map.of(
                "CACHE",
                (node, none) -> "" + node.statistics().memory().maxStore(),
                "FILL",
                (node, words) -> fill(node.kv(), number(words, 0), number(words, 1)),
                "ROUND",
                (node, words) ->
                    child.round(node.kv(), number(words, 0), number(words, 1), number(words, 2)),
                "LARGE",
                (node, words) -> large(node.kv(), number(words, 0), number(words, 1)),
                "VERIFY",
                (node, none) -> scan(node.kv(), 0, ROWS) + " " + notes(node.kv()))));
  }

  /* As if a trim never ended. */
  private static void preventTrims() throws ReflectiveOperationException {
    Class<?> heap = Class.forName("io.kvorum.store.rocks.db.NativeHeap");
    Field ofProcess = heap.getDeclaredField("OF_PROCESS");
    Field isBusy = heap.getDeclaredField("isBusy");
    ofProcess.setAccessible(true);
    isBusy.setAccessible(true);
    ((AtomicBoolean) isBusy.get(ofProcess.get(null))).set(true);
  }

  private static int number(String words, int place) {
    return Integer.parseInt(words.split(" ", -1)[place]);
  }

  private static String fill(ReplicatedKv kv, int from, int to) {
    for (int at = from; at < to; at += ROWS_A_WRITE) {
      kv.write(
          IntStream.range(at, Math.min(to, at + ROWS_A_WRITE))
              .<Mutation>mapToObj(i -> Mutation.put(key(i), row(i)))
              .toList());
    }
    return "" + to;
  }

  /** Writes 64 values, so many in each write. */
  private static String large(ReplicatedKv kv, int bytes, int together) {
    for (int first = 0; first < 64; first += together) {
      byte[] value = new byte[bytes];
      new Random(first).nextBytes(value);
      List<byte[]> keys =
          IntStream.range(first, first + together)
              .mapToObj(i -> ("large/" + i).getBytes(UTF_8))
              .toList();
      try {
        kv.write(keys.stream().<Mutation>map(key -> Mutation.put(key, value)).toList());
      } catch (InvalidArgumentException _) {
        return "refused";
      }
      if (!keys.stream().allMatch(key -> Arrays.equals(kv.get(key), value))) {
        throw new IllegalStateException("a value from " + first + " on is lost or wrong");
      }
    }
    return "written";
  }

  /** All threads make a few calls and leave a note each, beside one that reads many rows. */
  private String round(ReplicatedKv kv, int round, int rows, int many) {
    List<CompletableFuture<?>> tasks = new ArrayList<>();
    tasks.add(
        CompletableFuture.runAsync(
            () -> readMany(kv, round, rows, many), pool.get(round % THREADS)));
    for (int i = 0; i < THREADS; i++) {
      int note = round * THREADS + i;
      tasks.add(CompletableFuture.runAsync(() -> mixedCalls(kv, note, rows), pool.get(i)));
    }
    tasks.forEach(CompletableFuture::join);
    return "" + THREADS;
  }

  private static void readMany(ReplicatedKv kv, int round, int rows, int many) {
    Random random = new Random(round);
    switch (round % KINDS) {
      case 0, 3 -> random.ints(many, 0, rows).forEach(i -> get(kv, i));
      case 1, 4 -> random.ints(many / PAGE, 0, rows - PAGE).forEach(i -> page(kv, i));
      default -> {
        int first = random.nextInt(rows - many + 1);
        KeyRange range = KeyRange.of(key(first), key(first + many));
        if (scan(kv, first, range) != many || kv.entries(range).count() != many) {
          throw new IllegalStateException("rows are lost behind row " + first);
        }
      }
    }
  }

  private static void mixedCalls(ReplicatedKv kv, int note, int rows) {
    Random random = new Random(note);
    random.ints(10, 0, rows).forEach(i -> get(kv, i));
    page(kv, random.nextInt(rows - PAGE));
    int rewritten = random.nextInt(rows);
    kv.put(key(rewritten), row(rewritten));
    int read = random.nextInt(rows);
    kv.transact(tx -> {
      verify(read, tx.get(key(read)));
      tx.put(("note/" + note).getBytes(UTF_8), new byte[1]);
      return true;
    });
  }

  private static void get(ReplicatedKv kv, int i) {
    verify(i, kv.get(key(i)));
  }

  private static void page(ReplicatedKv kv, int first) {
    List<KeyValue> page = kv.scan(KeyRange.of(key(first), ROWS.end()), PAGE);
    IntStream.range(0, PAGE).forEach(i -> verify(first + i, page.get(i).value()));
  }

  private static int scan(ReplicatedKv kv, int first, KeyRange range) {
    int next = first;
    for (Iterator<KeyValue> all = kv.entries(range).stream().iterator(); all.hasNext(); ) {
      verify(next++, all.next().value());
    }
    return next - first;
  }

  private static long notes(ReplicatedKv kv) {
    return kv.entries(KeyRange.prefix("note/".getBytes(UTF_8))).count();
  }

  private static void verify(int i, byte @Nullable [] found) {
    if (!Arrays.equals(found, row(i))) {
      throw new IllegalStateException("row " + i + " is lost or wrong");
    }
  }

  private static byte[] key(int i) {
    return ("row/" + (10_000_000 + i)).getBytes(UTF_8);
  }

  /* Blocks of many sizes. The cache holds them uncompressed, so the files can stay small. */
  private static byte[] row(int i) {
    byte[] row = Arrays.copyOf(key(i), MEAN_ROW_BYTES - 2_000 + Math.floorMod(i * 7_919, 4_001));
    row[row.length - 1] = (byte) i;
    return row;
  }
}
