// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.Routes;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.PlantedCommands;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.history.AppendHistory;
import io.kvorum.testkit.history.ListClient;
import io.kvorum.testkit.history.Outcome;
import io.kvorum.testkit.history.StoredLists;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transactions and reads over several groups, judged as those of one store. */
@Timeout(600)
@Simulated
@Tag("slow")
class ShardedHistoryTest {

  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> LISTS = List.of("a1", "a2", "m1", "m2", "t1", "t2");
  private static final KeyRange ALL = KeyRange.all();
  private static final long ROUND_MILLIS = 2_000;
  private static final int MAX_ROUNDS = 40;
  private static final AtomicInteger SCANS = new AtomicInteger();

  @TempDir Path dir;

  private final AppendHistory history = new AppendHistory();
  private final AtomicInteger elements = new AtomicInteger();
  private final AtomicInteger moves = new AtomicInteger();

  /** What the leaders of the groups do wrong. */
  private Supplier<UnaryOperator<Request>> planted = UnaryOperator::identity;

  /** Completes when a leader may propose a request. */
  private Function<Request, CompletableFuture<?>> delay =
      request -> CompletableFuture.completedFuture(true);

  private int randomClients = 6;

  /** How much later it is on each node than on the next one. */
  private long clocksApart;

  /** The only node of a group; of the others each node has a replica. */
  private Map<String, Integer> homes = Map.of();

  private Function<KvNode, List<KeyValue>> reader = ShardedHistoryTest::scan;

  @Test
  @Tag("long")
  void callsOverAllGroupsAreThoseOfOneStore() throws Exception {
    judge(cluster -> Thread.sleep(6_000L * EFFORT));
  }

  /** A replica that closes leaves transactions behind, in groups that it has led. */
  @Test
  @Tag("long")
  void alsoWhileReplicasGoAndComeBack() throws Exception {
    judge(cluster -> {
      for (int i = 0; i < 3 * EFFORT; i++) {
        String id = "n" + (1 + i % 3);
        Thread.sleep(1_000);
        cluster.stop(id);
        Thread.sleep(1_000);
        var _ = cluster.start(id);
        Thread.sleep(1_500);
      }
    });
  }

  /** Each list goes from group to group, and a transaction may meet it anywhere on the way. */
  @Test
  @Tag("long")
  void alsoWhileKeysMove() throws Exception {
    judge(cluster -> moveFor(cluster, 8_000L * EFFORT), 4);
  }

  /** Who moves keys leads the first group; the next leader goes on with it. */
  @Test
  void alsoWhileKeysMoveAndReplicasGo() throws Exception {
    judge(cluster -> {
      Thread mover = new Thread(() -> moveFor(cluster, 12_000L * EFFORT));
      mover.start();
      for (int i = 0; i < 3 * EFFORT; i++) {
        Thread.sleep(1_000);
        String id = cluster.awaitLeader().id();
        cluster.stop(id);
        Thread.sleep(1_000);
        var _ = cluster.start(id);
        Thread.sleep(1_500);
      }
      mover.join();
    });
  }

  /** Two of the groups live on one node each, and the others read and write them there. */
  @Test
  @Tag("long")
  void alsoWhereGroupsLiveOnOtherNodes() throws Exception {
    homes = Map.of("m", 1, "t", 2);
    clocksApart = 400;
    judge(cluster -> moveFor(cluster, 8_000L * EFFORT), 4);
  }

  private void moveFor(LocalCluster cluster, long millis) {
    Random random = new Random(1);
    long end = System.nanoTime() + millis * 1_000_000;
    while (System.nanoTime() - end < 0) {
      String group = List.of("a", "m", "t").get(random.nextInt(3));
      byte[] from = bytes(LISTS.get(random.nextInt(LISTS.size())));
      KeyRange keys =
          random.nextBoolean() ? KeyRange.from(from) : KeyRange.of(from, Arrays.copyOf(from, 3));
      try {
        List<KvNode> running = cluster.running();
        KvNode node = running.get(random.nextInt(running.size()));
        node.groups().move(keys, group, Duration.ofSeconds(3));
        moves.incrementAndGet();
        node.groups().split(from);
      } catch (KvException | IllegalStateException e) {
        // The node closes, or the move takes longer; then the next one replaces it.
      }
    }
  }

  /** The control: a read that asks one group after the other is found out. */
  @Test
  void aReadWithoutACommonMomentIsFound() throws Exception {
    reader =
        node -> {
          List<KeyValue> found = new ArrayList<>();
          for (KvGroup group : node.groups().all().values()) {
            found.addAll(group.kv().scan(ALL, 100));
            // The fault shows only when a commit over several groups falls between two scans.
            var _ =
                client("between", new Random(0)).append(lists(node, reader), Set.of("a1", "t1"));
          }
          return found;
        };
    assertFlawed(cluster -> Thread.sleep(ROUND_MILLIS));
    assertThat(history.flaw()).get().asString().contains("no order");
  }

  /** A group that forgets its part of a decided transaction. */
  @Test
  void aLostPartIsFound() throws Exception {
    planted =
        () -> {
          Set<TransactionId> participants = ConcurrentHashMap.newKeySet();
          return request -> {
            if (request instanceof Request.Prepare prepare && prepare.lockMillis() == 0) {
              participants.add(prepare.id());
            }
            return request instanceof Request.Commit commit && participants.contains(commit.id())
                ? new Request.Abort(commit.id())
                : request;
          };
        };
    assertFlawed(cluster -> Thread.sleep(ROUND_MILLIS));
  }

  /** A coordinator that decides without a prepare, and without a look at what was read. */
  @Test
  void aDecisionWithoutACheckIsFound() throws Exception {
    planted = () -> ShardedHistoryTest::unchecked;
    assertFlawed(cluster -> Thread.sleep(ROUND_MILLIS));
  }

  private static Request unchecked(Request request) {
    if (!(request instanceof Request.Prepare prepare) || !prepare.decides()) {
      return request;
    }
    TransactionRequest blind =
        new TransactionRequest(
            TransactionRequest.BLIND, prepare.transaction().mutations(), List.of(), List.of());
    return new Request.Prepare(
        prepare.id(), blind, prepare.lockMillis(), prepare.participants(), prepare.decideBefore());
  }

  /** Logs that are not brought to the timestamp of a read over all groups. */
  @Test
  void aCommitBelowACommonMomentIsFound() throws Exception {
    homes = Map.of("m", 1, "t", 2);
    clocksApart = 400;
    reader = ShardedHistoryTest::streamed;
    planted = () -> request -> request instanceof Request.Clock ? new Request.Clock(0) : request;
    assertFlawed(cluster -> Thread.sleep(ROUND_MILLIS));
  }

  /** The keys can never move back, so there is one chance: the move waits for such a write. */
  @Test
  void aWriteThatIsRoutedByAnOldCatalogIsFound() throws Exception {
    planted = () -> PlantedCommands::keepMovedKeys;
    randomClients = 0; // one that is held up with the move could keep the key locked
    CompletableFuture<Boolean> copied = new CompletableFuture<>();
    CompletableFuture<Boolean> written = new CompletableFuture<>();
    delay =
        request -> {
          if (PlantedCommands.takesKeys(request)) {
            copied.complete(true);
            return written;
          }
          return CompletableFuture.completedFuture(true);
        };
    assertFlawed(cluster -> {
      KvNode node = cluster.awaitLeader();
      CompletableFuture<Void> moved =
          CompletableFuture.runAsync(
              () -> node.groups().move(KeyRange.only(bytes("a1")), "m", PATIENCE),
              work -> new Thread(work).start());
      await().atMost(PATIENCE).until(copied::isDone);
      ListClient late = client("late", new Random(0));
      await()
          .atMost(PATIENCE)
          .until(() -> late.append(lists(node, reader), Set.of("a1")) == Outcome.OK);
      written.complete(true);
      moved.join();
    });
  }

  private void assertFlawed(Meanwhile meanwhile) throws Exception {
    run(meanwhile, () -> history.flaw().isPresent());

    assertThat(history.flaw()).isPresent();
  }

  private interface Meanwhile {
    void happens(LocalCluster cluster) throws Exception;
  }

  private void judge(Meanwhile meanwhile) throws Exception {
    judge(meanwhile, 0);
  }

  private void judge(Meanwhile meanwhile, int leastMoves) throws Exception {
    run(meanwhile, () -> history.size() > 50 && moves.get() >= leastMoves);

    assertThat(history.size()).isGreaterThan(50);
    assertThat(moves.get()).isGreaterThanOrEqualTo(leastMoves);
    assertThat(history.flaw()).isEmpty();
  }

  /** Adds rounds to one history until it is enough: a slow machine needs more of them. */
  private void run(Meanwhile meanwhile, BooleanSupplier enough) throws Exception {
    Random seeds = new Random(Seeds.of(ShardedHistoryTest.class));
    AtomicInteger starts = new AtomicInteger();
    try (LocalCluster cluster =
        LocalCluster.start(
            dir,
            3,
            node -> {
              StableLeader.manyGroups(node);
              PlantedCommands.into(node, planted, delay);
              PlantedCommands.clockBehind(node, starts.getAndIncrement() % 3 * clocksApart);
            })) {
      for (String group : List.of("a", "m", "t")) {
        Integer home = homes.get(group);
        if (home != null) {
          String member = List.of(cluster.group().split(",", -1)).get(home);
          var _ = cluster.running().get(home).groups().add(group, member);
        } else {
          for (KvNode node : cluster.running()) {
            var _ = node.groups().add(group, cluster.group());
          }
        }
      }
      for (KvNode node : cluster.running()) {
        node.groups().all().values().forEach(group -> group.awaitLeader(PATIENCE));
      }
      KvNode first = cluster.awaitLeader();
      first.groups().route(Routes.all("a").from(bytes("m"), "m").from(bytes("t"), "t"));
      for (int i = 0; i < MAX_ROUNDS && !enough.getAsBoolean(); i++) {
        round(cluster, meanwhile, seeds.nextLong());
      }
    }
    System.out.println(history.size() + " calls, " + moves + " moves");
  }

  private void round(LocalCluster cluster, Meanwhile meanwhile, long seed) throws Exception {
    AtomicBoolean ended = new AtomicBoolean();
    List<Thread> clients = new ArrayList<>();
    List<Throwable> broken = new ArrayList<>();
    for (int i = 0; i < randomClients; i++) {
      String name = "n" + (1 + i % 3);
      ListClient calls = client(name, new Random(seed + i));
      Thread client =
          new Thread(() -> {
            try {
              while (!ended.get()) {
                call(cluster, name, calls);
              }
            } catch (Throwable e) {
              synchronized (broken) {
                broken.add(e);
              }
            }
          });
      client.start();
      clients.add(client);
    }
    try {
      meanwhile.happens(cluster);
    } finally {
      ended.set(true);
    }
    for (Thread client : clients) {
      client.join();
    }
    assertThat(broken).isEmpty();
    for (KvNode node : cluster.running()) {
      // Without an answer here, the judge takes the last appends for lost.
      ListClient last = client("at the end " + node.id(), new Random(seed));
      await()
          .atMost(PATIENCE)
          .until(() -> last.readAll(lists(node, ShardedHistoryTest::scan)) == Outcome.OK);
    }
  }

  private void call(LocalCluster cluster, String name, ListClient client)
      throws InterruptedException {
    ListClient.Lists lists;
    try {
      lists = lists(cluster.node(name), reader);
    } catch (RuntimeException e) { // it is away
      Thread.sleep(20);
      return;
    }
    var _ = client.call(lists);
  }

  /* A scan has a timestamp for each group, and a stream one for all. */
  private static List<KeyValue> scan(KvNode node) {
    return SCANS.incrementAndGet() % 2 == 0
        ? streamed(node)
        : node.groups().sharded().scan(ALL, 100);
  }

  private static List<KeyValue> streamed(KvNode node) {
    return node.groups().sharded().entries(ALL).stream().toList();
  }

  private static ListClient.Lists lists(KvNode node, Function<KvNode, List<KeyValue>> reader) {
    return new StoredLists(node.groups().sharded(), () -> reader.apply(node));
  }

  private ListClient client(String name, Random random) {
    return new ListClient(history, name, LISTS, elements, random);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
