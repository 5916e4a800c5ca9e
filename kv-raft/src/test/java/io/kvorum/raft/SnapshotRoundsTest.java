// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.BOUND;
import static io.kvorum.raft.ThreeGroups.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.rocks.RocksMvccStore;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A read of two groups asks them one after the other, and the test acts between its questions. */
@Timeout(240)
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class SnapshotRoundsTest {

  private static final long HOUR_MILLIS = 3_600_000;
  private static final int QUESTIONS = 6; // of one attempt
  private static final byte[] A = bytes("a1");
  private static final byte[] B = bytes("b1");
  private static final byte[] OLD = bytes("old");
  private static final byte[] NEW = bytes("new");
  private static final KeyRange A_TO_B = KeyRange.of(A, bytes("b2"));

  private final Scheduler scheduler = Scheduler.SYSTEM.open("reader");
  private final ExecutorService line = Executors.newSingleThreadExecutor();
  private final Map<String, GroupClient> asked = new ConcurrentHashMap<>();
  private final AtomicInteger questions = new AtomicInteger();
  private volatile IntConsumer beforeQuestion = number -> {};
  private volatile Predicate<ReadOptions> isCompacted = options -> false;
  private ThreeGroups groups;
  private Sharding sharding;
  private ReplicatedKv reader;

  @BeforeAll
  void start(@TempDir Path dir) {
    groups = new ThreeGroups(dir.resolve("node"));
    sharding =
        new Sharding(
            groups.node.groups().first(),
            dir,
            folder -> RocksMvccStore.open(folder, StoreOptions.defaults()),
            name -> Optional.of(asked.computeIfAbsent(name, this::overTheLine)),
            name -> {
              throw new AssertionError("each group is here");
            },
            name -> groups.replica(name).router().group().number(),
            scheduler,
            new CallThreads("reader", scheduler),
            BOUND);
    reader = sharding.kv();
  }

  @AfterAll
  void stop() {
    sharding.close();
    scheduler.close();
    line.shutdownNow();
    groups.close();
  }

  @Test
  void anExpiryAndAWriteAreShownInTheirOrder() {
    List<Supplier<List<KeyValue>>> reads =
        List.of(
            () -> reader.getAll(List.of(A, B)),
            () ->
                reader.scan(
                    A_TO_B,
                    9,
                    ReadOptions.at(reader.readTimestamp(A_TO_B, ReadOptions.linearizable()))));
    for (Supplier<List<KeyValue>> read : reads) {
      for (int question = 0; question < QUESTIONS; question++) {
        for (boolean expiresFirst : List.of(true, false)) {
          check(read, question, expiresFirst, "a", "b");
          check(read, question, expiresFirst, "b", "a");
        }
      }
    }
  }

  private void check(
      Supplier<List<KeyValue>> read,
      int at,
      boolean expiresFirst,
      String expiring,
      String written) {
    long end = LogTime.after(Math.max(groups.timeOf("a"), groups.timeOf("b")), HOUR_MILLIS);
    write(expiring, Mutation.put(bytes(expiring + 1), OLD, end));
    write(written, Mutation.put(bytes(written + 1), OLD));
    Runnable expiry = () -> groups.leap(expiring, end);
    Runnable write = () -> write(written, Mutation.put(bytes(written + 1), NEW));
    questions.set(0);
    beforeQuestion =
        number -> {
          if (number == 2) { // time passes, so that the read asks three times
            write("a", Mutation.put(bytes("a0"), NEW));
          }
          if (number == at) {
            (expiresFirst ? expiry : write).run();
            (expiresFirst ? write : expiry).run();
          }
        };

    List<KeyValue> shown = read.get();

    boolean hasExpired = shown.size() == 1;
    boolean isWritten = shown.stream().anyMatch(entry -> Arrays.equals(entry.value(), NEW));
    assertThat(questions).hasValueGreaterThan(at);
    assertThat(expiresFirst ? isWritten && !hasExpired : hasExpired && !isWritten)
        .as("only the later one is shown: question %s, in %s, first %s", at, expiring, expiresFirst)
        .isFalse();
  }

  /** Each round takes longer than a leader waits for an owner that has not asked for more. */
  @Test
  void theLastResortWorksOverALongLine() {
    write("b", Mutation.put(B, NEW));
    write("a", Mutation.put(A, OLD));
    beforeQuestion =
        number -> {
          var _ = groups.kv.putAsync(A, NEW);
          Scheduler.SYSTEM.pause(Duration.ofMillis(150).toNanos(), "on the line");
        };

    assertThat(reader.getAll(List.of(A, B))).hasSize(2);

    var _ = groups.kv.put(A, NEW); // behind those that were held up
  }

  @Test
  void onlyACallerWhoNamesATimestampHearsThatItIsCompacted() {
    beforeQuestion = number -> {};
    long written = reader.put(A, NEW).timestamp();
    KeyRange range = KeyRange.only(A);
    try {
      isCompacted = ReadOptions.atLeast(0)::equals;
      assertThat(StoreInternals.of(reader).listingReads().getAllWithTarget(List.of(A), A))
          .as("a failed guess is no guess")
          .containsExactly(new KeyValue(A, NEW));

      isCompacted = options -> true;
      for (Runnable read :
          List.<Runnable>of(
              () -> reader.get(A),
              () -> reader.getAll(List.of(A)),
              () -> reader.openStream(A),
              () -> reader.scan(range, 1),
              () -> reader.openCursor(range),
              () -> reader.entries(range).count())) {
        assertThatThrownBy(read::run).isInstanceOf(UnavailableException.class);
      }
      assertThatThrownBy(reader.getAsync(A)::join).hasCauseInstanceOf(UnavailableException.class);
      assertThatThrownBy(() -> reader.get(A, ReadOptions.at(written)))
          .isInstanceOf(ReadTimestampCompactedException.class);
    } finally {
      isCompacted = options -> false;
    }
  }

  private void write(String group, Mutation mutation) {
    groups.carryOut(group, new Request.Write(List.of(mutation)));
  }

  @SuppressWarnings("ReferenceEquality")
  private GroupClient overTheLine(String name) {
    GroupClient real = groups.replica(name).router().group();
    TimestampSource timestamps =
        (keys, options, deadline) ->
            isCompacted.test(options)
                ? CompletableFuture.failedFuture(new ReadTimestampCompactedException(1, 2))
                : !options.equals(ReadOptions.linearizable())
                    ? real.timestamps().find(ReadKeys.all(), options, deadline)
                    : CompletableFuture.supplyAsync(
                        () -> {
                          beforeQuestion.accept(questions.getAndIncrement());
                          return real.timestamps().find(ReadKeys.all(), options, deadline).join();
                        },
                        line);
    return (GroupClient)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {GroupClient.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "timestamps" -> timestamps;
                  case "equals" -> proxy == arguments[0];
                  default -> method.invoke(real, arguments);
                });
  }
}
