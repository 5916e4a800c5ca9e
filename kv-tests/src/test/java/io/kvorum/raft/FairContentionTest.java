// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KvMap;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.rules.ShortTimeout;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transactions over two groups on three nodes: who gets through, and with which requests. */
@Timeout(240)
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class FairContentionTest {

  private static final Duration BOUND = Duration.ofSeconds(60);
  private static final byte[] VALUE = {1};
  private static final CompletableFuture<Boolean> PROMPT = CompletableFuture.completedFuture(true);

  /** More runs than a call needs that reserves its keys: its ninth run asks for that. */
  private static final int MANY_RUNS = 12;

  private final Queue<Request> seen = new ConcurrentLinkedQueue<>();
  private volatile UnaryOperator<Request> planted = UnaryOperator.identity();
  private LocalCluster cluster;
  private volatile CompletableFuture<Boolean> commits = PROMPT; // of participants
  private int tests;
  private byte[] a = {};
  private byte[] z = {};

  @BeforeAll
  void start(@TempDir Path dir) {
    cluster =
        LocalCluster.start(
            dir,
            3,
            node -> {
              StableLeader.patient(node);
              PlantedCommands.into(
                  node,
                  () -> this::propose,
                  request -> request instanceof Request.Commit ? commits : PROMPT);
            });
    for (String group : List.of("a", "z")) {
      cluster.running().forEach(node -> node.groups().add(group, cluster.group()));
    }
    await()
        .atMost(BOUND)
        .until(() ->
            replicas("a", "z").allMatch(replica -> replica.level().has(Request.PRIORITY_LEVEL)));
    cluster.awaitLeader().groups().route(Routes.all("a").from(bytes("z"), "z"));
  }

  private Request propose(Request request) {
    seen.add(request);
    return planted.apply(request);
  }

  @BeforeEach
  void freshKeys() {
    planted = UnaryOperator.identity();
    a = bytes("a" + ++tests);
    z = bytes("z" + tests);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  // ---- the oldest wins -----------------------------------------------------------------------

  @Test
  void aTransactionThatLosesToYoungerOnesKeepsItsAgeAndWins() {
    List<Boolean> rivalsWon = new ArrayList<>();
    seen.clear();

    boolean _ =
        kv(1)
            .transact(tx -> {
              boolean areEqual = Arrays.equals(tx.get(a), tx.get(z));
              tx.put(a, VALUE);
              tx.put(z, VALUE);
              rivalsWon.add(rivalWrites(rivalsWon.size() % 2 == 0 ? "a" : "z"));
              return areEqual;
            });

    assertThat(rivalsWon).contains(true).endsWith(false);
    assertThat(prepares().map(prepare -> prepare.transaction().priority().since()).distinct())
        .hasSize(1);
  }

  /** The control. */
  @Test
  void withoutReservationsItLosesForEverAndGivesThemBackInTheEnd() {
    planted = FairContentionTest::withoutPriority;
    AtomicInteger runs = new AtomicInteger();
    seen.clear();

    assertThatThrownBy(() ->
            kv(1)
                .transact(tx -> {
                  tx.put(a, tx.get(z) == null ? VALUE : z);
                  if (runs.incrementAndGet() > MANY_RUNS) {
                    throw new IllegalStateException("starved");
                  }
                  return rivalWrites("z");
                }))
        .hasMessage("starved");

    long since = prepares().findFirst().orElseThrow().transaction().priority().since();
    Request end = new Request.Abort(Priority.reservationOf(since));
    await().atMost(BOUND).until(() -> seen.stream().filter(end::equals).count() >= 2);
  }

  private static Request withoutPriority(Request request) {
    return request instanceof Request.Prepare prepare
        ? new Request.Prepare(
            prepare.id(),
            prepare.transaction().with(Priority.NONE),
            prepare.lockMillis(),
            prepare.participants(),
            prepare.decideBefore())
        : request;
  }

  /* A transaction of another node that began just now. False if a reservation has refused it. */
  private boolean rivalWrites(String group) {
    while (true) {
      long now = newest(group);
      // A new value, because a run that has read a pending write compares by value.
      Mutation put = Mutation.put(group.equals("a") ? a : z, bytes(Long.toString(now)));
      TransactionRequest write = new TransactionRequest(now, List.of(put), List.of(), List.of());
      Outcome outcome = carryOut(group, new Request.OnePhase(write.with(younger())));
      if (outcome instanceof Outcome.Committed || isReserved(outcome)) {
        return outcome instanceof Outcome.Committed;
      }
    }
  }

  private static Priority younger() {
    return new Priority(LogTime.ofMillis(System.currentTimeMillis() + 1_000), false);
  }

  private static boolean isReserved(Outcome outcome) {
    return outcome instanceof Outcome.Locked locked && Priority.isReservation(locked.holder());
  }

  // ---- writers and readers -------------------------------------------------------------------

  @Test
  void aPutIsNotPassedByNewReaders() {
    besideReaders(kv -> kv.put(z, VALUE));
  }

  @Test
  void neitherIsATransactionInOneGroup() {
    besideReaders(kv ->
        kv.transact(tx -> {
          tx.put(z, VALUE);
          return true;
        }));
  }

  @Test
  void neitherIsAWriteOfTwoGroups() {
    besideReaders(kv -> kv.write(pair()));
  }

  /* Each reader keeps its lock until the next one has got its own, or is refused. */
  private void besideReaders(Consumer<ReplicatedKv> write) {
    TransactionId holder = readerId();
    assertThat(read(holder)).isInstanceOf(Outcome.Prepared.class);
    CompletableFuture<Void> writer = inThread(() -> write.accept(kv(1)));
    Outcome outcome;
    do {
      TransactionId next = readerId();
      outcome = read(next);
      var _ = carryOut("z", new Request.Abort(holder));
      holder = next;
    } while (outcome instanceof Outcome.Prepared && !writer.isDone());

    assertThat(isReserved(outcome)).as("%s", outcome).isTrue();
    writer.join();
    assertThat(kv(2).get(z)).isEqualTo(VALUE);
  }

  private TransactionId readerId() {
    return TransactionId.decidedBy(replica(0, "a").server().group().getMostSignificantBits());
  }

  private Outcome read(TransactionId id) {
    TransactionRequest part = new TransactionRequest(newest("z"), List.of(), List.of(z), List.of());
    return carryOut("z", new Request.Prepare(id, part.with(younger()), 0));
  }

  @Test
  void aPartThatReadsNothingHasNoConflict() {
    seen.clear();
    boolean _ =
        kv(1)
            .transact(tx -> {
              tx.put(a, tx.get(z) == null ? VALUE : z);
              return rivalWrites("a");
            });

    assertThat(prepares())
        .anyMatch(Request.Prepare::isBlind)
        .noneMatch(prepare -> prepare.transaction().priority().reserves());
  }

  // ---- a hot pair ----------------------------------------------------------------------------

  @Test
  void callersOfAllNodesCountOnOnePairAndRunOnTopOfEachOther() {
    AtomicInteger counted = new AtomicInteger();
    seen.clear();
    await()
        .atMost(BOUND)
        .pollDelay(Duration.ZERO)
        .until(() -> {
          IntStream.range(0, 12)
              .mapToObj(i -> inThread(() -> count(kv(i % 3), counted)))
              .toList()
              .forEach(CompletableFuture::join);
          return prepares().anyMatch(prepare -> !prepare.transaction().assumed().isEmpty());
        });

    assertThat(counter(kv(0), "a").get("n")).isEqualTo(counted.get());
    assertThat(counter(kv(0), "z").get("n")).isEqualTo(counted.get());
  }

  private static void count(ReplicatedKv kv, AtomicInteger counted) {
    for (int i = 0; i < 4; i++) {
      boolean wereEqual =
          kv.transact(tx ->
              Objects.equals(
                  counter(kv, "a").in(tx).merge("n", 1L, Long::sum),
                  counter(kv, "z").in(tx).merge("n", 1L, Long::sum)));
      assertThat(wereEqual).isTrue();
      counted.incrementAndGet();
    }
  }

  private static KvMap<String, Long> counter(ReplicatedKv kv, String group) {
    return kv.map(group + "/", Codec.utf8(), Codec.int64());
  }

  // ---- the requests of a commit --------------------------------------------------------------

  /* A coordinator that was idle prepares first, so the short way is searched for. */
  @Test
  void theCoordinatorDecidesWithItsOnlyRequestAndMayForgetLater() {
    await()
        .atMost(BOUND)
        .until(() -> {
          seen.clear();
          var _ = kv(0).write(pair());
          return prepares().count() == 2 && prepares().anyMatch(Request.Prepare::decides);
        });
    Request.Prepare decision = prepares().filter(Request.Prepare::decides).findAny().orElseThrow();

    assertThat(seen)
        .contains(new Request.Commit(decision.id()))
        .noneMatch(Request.Decide.class::isInstance);
    assertThat(decision.decideBefore())
        .as("before a participant can have forgotten its part")
        .isLessThan(LogTime.after(newest("a"), 10_000));
    await()
        .atMost(BOUND)
        .until(() ->
            seen.stream()
                .anyMatch(request ->
                    request instanceof Request.Settled settled
                        && settled.ids().contains(decision.id())));
  }

  @Test
  void theTimestampOfAWriteCoversASlowParticipant() {
    seen.clear();
    commits = new CompletableFuture<>();
    CompletableFuture<Commit> write = kv(0).writeAsync(pair());
    try {
      await().atMost(BOUND).until(() -> seen.stream().anyMatch(Request.Commit.class::isInstance));
      await().atMost(BOUND).during(Duration.ofMillis(800)).until(() -> !write.isDone());
    } finally {
      commits.complete(true);
    }

    assertThat(kv(0).get(z, ReadOptions.at(write.join().timestamp()))).isEqualTo(VALUE);
  }

  @Test
  void withoutThatTimestampTheCallerCanAskForTheOutcome() {
    Throwable end =
        ShortTimeout.failure(
            timeout -> {
              freshKeys();
              commits = new CompletableFuture<>();
              try {
                var _ = kv(0).withTimeout(timeout).write(pair());
              } finally {
                commits.complete(true);
              }
            },
            thrown -> String.valueOf(thrown.getCause()).contains("is decided"));
    var _ = kv(0).put(bytes("a/later"), VALUE); // acknowledges all that is not in doubt

    assertThat(kv(0).outcomeOf(((OutcomeUnknownException) end).requestId().orElseThrow()))
        .isInstanceOf(RequestOutcome.Committed.class);
    assertThat(kv(0).get(z)).isEqualTo(VALUE);
  }

  // ---- the cluster ---------------------------------------------------------------------------

  private List<Mutation> pair() {
    return List.of(Mutation.put(a, VALUE), Mutation.put(z, VALUE));
  }

  private Stream<Request.Prepare> prepares() {
    return seen.stream().filter(Request.Prepare.class::isInstance).map(Request.Prepare.class::cast);
  }

  private ReplicatedKv kv(int node) {
    return cluster.running().get(node).groups().sharded();
  }

  private Replica replica(int node, String group) {
    return cluster.running().get(node).groups().get(group).replica();
  }

  private Stream<Replica> replicas(String... groups) {
    return Stream.of(groups)
        .flatMap(group -> IntStream.range(0, 3).mapToObj(node -> replica(node, group)));
  }

  private long newest(String group) {
    return cluster.running().get(0).groups().get(group).kv().readTimestamp();
  }

  private Outcome carryOut(String group, Request request) {
    return replica(0, group)
        .writes()
        .carryOut(request, Scheduler.SYSTEM.deadline(BOUND))
        .reply()
        .join()
        .outcomes()
        .get(0);
  }

  private static CompletableFuture<Void> inThread(Runnable work) {
    return CompletableFuture.runAsync(work, task -> new Thread(task).start());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
