// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.group.health.TransactionObserver;
import io.kvorum.raft.observe.Call;
import io.kvorum.raft.observe.CallOutcome;
import io.kvorum.raft.observe.EntryTimes;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicLong;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a running replica tells of itself. */
@Timeout(60)
class ObservedNodeTest {

  private static final byte[] KEY = "key".getBytes(UTF_8);
  private static final byte[] VALUE = new byte[100];

  @TempDir Path dir;
  private KvNode node;

  @BeforeEach
  void open() {
    node = KvNode.open(dir.resolve("n1"));
    node.awaitLeader(Duration.ofSeconds(30));
  }

  @AfterEach
  void close() {
    node.close();
  }

  private static final class Times implements TimeObserver {
    final List<String> calls = new CopyOnWriteArrayList<>();
    final List<EntryTimes> entries = new CopyOnWriteArrayList<>();
    final List<Long> fsyncs = new CopyOnWriteArrayList<>();

    @Override
    public void called(Call call, CallOutcome outcome, long nanos) {
      calls.add(call + " " + outcome + (nanos > 0 ? "" : " in no time"));
    }

    @Override
    public void applied(EntryTimes entry) {
      entries.add(entry);
    }

    @Override
    public void logFsynced(long nanos) {
      fsyncs.add(nanos);
    }
  }

  @Test
  void aTracerMayWaitForTheStoreAtTheEndOfAnAsynchronousTransaction() {
    CompletableFuture<Boolean> returned = new CompletableFuture<>();
    CompletableFuture<String> endedOn = new CompletableFuture<>();
    TransactionObserver tracer =
        isBlocking ->
            error -> {
              node.kv().delete(KEY);
              endedOn.complete(Thread.currentThread().getName());
            };
    node.addTimeObserver(tracer);
    CompletableFuture<Boolean> call =
        node.kv()
            .transactAsync(tx -> {
              tx.put(KEY, VALUE);
              return returned.join();
            });
    returned.complete(true);

    assertThat(call).succeedsWithin(Duration.ofSeconds(20));
    assertThat(endedOn.getNow("not ended")).contains("callback");
  }

  @Test
  void cancellingATracedTransactionEndsItsSpan() {
    CompletableFuture<Boolean> returned = new CompletableFuture<>();
    CompletableFuture<Throwable> endedWith = new CompletableFuture<>();
    TransactionObserver tracer = isBlocking -> endedWith::complete;
    node.addTimeObserver(tracer);
    try {
      node.kv().transactAsync(tx -> returned.join()).cancel(false);

      assertThat(endedWith)
          .succeedsWithin(Duration.ofSeconds(20))
          .isInstanceOf(CancellationException.class);
    } finally {
      returned.complete(true);
    }
  }

  @Test
  void anObserverIsToldEachKindOfCallAndItsOutcome() {
    Times times = new Times();
    node.addTimeObserver(times);
    node.kv().put(KEY, VALUE);
    node.kv().putAsync(KEY, VALUE).join();
    node.kv().write(List.of(Mutation.put(KEY, VALUE)));
    node.kv().putStream(KEY, new ByteArrayInputStream(VALUE), 0);
    Object none = node.kv().transact(transaction -> null);
    assertThat(none).isNull();
    assertThatThrownBy(() -> node.kv().put(new byte[0], VALUE))
        .isInstanceOf(InvalidArgumentException.class);
    node.kv().delete(KEY);
    node.kv().deletePrefix(KEY);
    byte[] gone = node.kv().get(KEY);
    assertThat(gone).isNull();
    assertThat(node.kv().getAsync(KEY).join()).isNull();
    assertThat(node.kv().scan(KeyRange.all(), 10)).isEmpty();
    await().until(() -> times.calls.size() == 11);
    assertThat(times.calls)
        .containsExactlyInAnyOrder(
            "PUT SUCCESS",
            "PUT SUCCESS",
            "WRITE SUCCESS",
            "STREAM SUCCESS",
            "TRANSACTION SUCCESS",
            "PUT REFUSED",
            "DELETE SUCCESS",
            "DELETE_PREFIX SUCCESS",
            "GET SUCCESS",
            "GET SUCCESS",
            "SCAN SUCCESS");
    node.removeTimeObserver(times);
    node.kv().put(KEY, VALUE);
    assertThat(times.calls).hasSize(11);
  }

  /* Also that Ratis still asks for our answer after its fsync: see LogFsyncs. */
  @Test
  void anEntryPassesAllStages() {
    Times times = new Times();
    node.addTimeObserver(times);
    node.kv().put(KEY, VALUE);
    await().until(() -> !times.entries.isEmpty() && !times.fsyncs.isEmpty());
    EntryTimes entry = times.entries.get(times.entries.size() - 1);
    assertThat(entry.waiting()).isPositive();
    assertThat(entry.log()).isPositive();
    assertThat(entry.majority()).isNotNegative();
    assertThat(entry.apply()).isPositive();
    assertThat(times.fsyncs).allMatch(nanos -> nanos > 0);
  }

  @Test
  void anObserverThatThrowsHarmsNoWrite() {
    node.addTimeObserver(
        new TimeObserver() {
          @Override
          public void called(Call call, CallOutcome outcome, long nanos) {
            throw new AssertionError("of the observer");
          }
        });
    node.kv().put(KEY, VALUE);
    assertThat(node.kv().get(KEY)).isEqualTo(VALUE);
  }

  @Test
  void aSlowWriteIsAnEventWithItsStages() throws Exception {
    try (Recording recording = new Recording()) {
      recording.enable("io.kvorum.Write").withThreshold(Duration.ZERO);
      recording.start();
      long begin = System.nanoTime();
      node.kv().put(KEY, VALUE);
      Duration call = Duration.ofNanos(System.nanoTime() - begin);
      recording.stop();
      Path file = dir.resolve("events.jfr");
      recording.dump(file);
      RecordedEvent event =
          RecordingFile.readAllEvents(file).stream()
              .filter(e -> e.getLong("size") > VALUE.length)
              .findFirst()
              .orElseThrow();
      assertThat(event.getString("outcome")).isEqualTo("applied");
      assertThat(event.getBoolean("ledHere")).isTrue();
      assertThat(event.getString("replica")).isEqualTo("n1");
      Duration stages =
          event
              .getDuration("waiting")
              .plus(event.getDuration("log"))
              .plus(event.getDuration("majority"))
              .plus(event.getDuration("apply"));
      assertThat(event.getDuration("log")).isPositive();
      // Not the event's duration: JFR may count processor ticks, at an estimated rate.
      assertThat(stages).isLessThanOrEqualTo(call);
    }
  }

  @Test
  void statisticsTellWhatIsThere() {
    // A new node raises its feature level, and that counts as a write in flight.
    await().until(() -> node.featureLevel() == FeatureLevel.NEWEST);
    node.kv().put(KEY, VALUE);
    node.checkpoint(Duration.ofSeconds(30)).index();
    NodeStatistics now = node.statistics();
    assertThat(now.replica()).isEqualTo("n1");
    assertThat(now.cluster()).isEqualTo("kvorum");
    assertThat(now.raft().leader()).contains("n1");
    assertThat(now.raft().isLeader()).isTrue();
    assertThat(now.raft().elections()).isPositive();
    assertThat(now.raft().leaderChanges()).isEqualTo(1);
    assertThat(now.raft().behind()).containsOnlyKeys("n1");
    assertThat(now.inFlight().writes()).isZero();
    assertThat(now.inFlight().maxWrites()).isEqualTo(4096);
    assertThat(now.memory().store()).isPositive().isLessThan(now.memory().budget());
    assertThat(now.disk().log()).isPositive();
    assertThat(now.disk().checkpoints()).isPositive();
    assertThat(now.disk().free()).isGreaterThan(now.disk().reserve());
    assertThat(now.watches()).isEqualTo(new NodeStatistics.Watches(0, Duration.ZERO));
    assertThat(now.certificateEnd()).isEmpty();
    node.close();
    assertThatThrownBy(node::statistics).isInstanceOf(UnavailableException.class);
  }

  @Test
  void aReplicaIsReadyAndLiveUntilItIsClosed() {
    await().until(() -> node.ready().isYes());
    assertThat(node.ready().reason()).isEqualTo("the replica leads");
    assertThat(node.live().isYes()).isTrue();
    node.close();
    assertThat(node.ready().isYes()).isFalse();
    assertThat(node.ready().reason()).isEqualTo("the replica is closed");
    assertThat(node.live().isYes()).isFalse();
    assertThat(node.live().reason()).isEqualTo("the replica is closed");
  }

  @Test
  void aListenerIsToldWhoLeadsAndMayCloseTheReplica() {
    List<String> told = new CopyOnWriteArrayList<>();
    CompletableFuture<KvNode> started = new CompletableFuture<>();
    NodeListener listener =
        new NodeListener() {
          @Override
          public void leaderChanged(Optional<String> leader) {
            told.add(leader.orElse("none"));
            started.join().close();
          }
        };
    KvNode listened = KvNode.builder().dataDir(dir.resolve("n2")).listener(listener).start();
    started.complete(listened);
    await().until(() -> listened.ready().reason().equals("the replica is closed"));
    listened.close(); // waits for it
    assertThat(told).containsExactly("n1");
  }

  @Test
  void aLoneReplicaWithoutRoomForWritesStaysReadyAndSaysSo() {
    AtomicLong free = new AtomicLong(10_000);
    NodeBuilder builder = (NodeBuilder) KvNode.builder().dataDir(dir.resolve("n2"));
    try (KvNode full = builder.freeBytes(free::get).diskReserve(5_000).start()) {
      await().until(() -> full.ready().isYes());
      free.set(4_999);
      await().until(() -> full.ready().reason().contains("refused")); // no write has looked
      assertThat(full.ready().reason())
          .isEqualTo(
              "the replica leads; writes are refused: 4999 bytes are left on the disk, 5000 are"
                  + " kept in reserve");
      assertThat(full.ready().isYes()).isTrue();
      assertThat(full.live().isYes()).isTrue();
      free.set(5_000);
      await().until(() -> full.ready().reason().equals("the replica leads"));
    }
  }

  @Test
  void aSubscriberThatAsksForNothingIsBehind() {
    node.kv().watch(KeyRange.all(), 0).subscribe(new Idle());
    node.kv().put(KEY, VALUE);
    await().until(() -> !node.statistics().watches().slowest().isZero());
    assertThat(node.statistics().watches().open()).isEqualTo(1);
  }

  private static final class Idle implements Flow.Subscriber<CommitEvent> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {}

    @Override
    public void onNext(CommitEvent event) {}

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onComplete() {}
  }
}
