// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvException;
import io.kvorum.testkit.history.AppendHistory;
import io.kvorum.testkit.history.ListClient;
import io.kvorum.testkit.history.Outcome;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProcessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Clients that work for a while on several groups as on one store, while keys move from group to
 * group, and the judgement of what they saw.
 */
final class GroupsRound implements AutoCloseable {

  private static final int LIST_CLIENTS = 6;
  private static final int CALLS_PER_SECOND = 300;

  /** So many transactions over several groups are committed between two faults. */
  private static final int WORK = 10;

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration MOVE = Duration.ofSeconds(10);
  private static final Duration CALM = Duration.ofMinutes(2);

  /** So long the keys of a transaction are locked at most after its node is gone. */
  private static final Duration LOCKED = Duration.ofSeconds(15);

  private static final String PREFIX = "list/";
  private static final List<String> LISTS =
      IntStream.range(0, 6).mapToObj(i -> PREFIX + i).toList();

  private final ProcessCluster cluster;
  private final Random random;
  private final AppendHistory history = new AppendHistory();
  private final AtomicInteger elements = new AtomicInteger();
  private final Clients clients;
  private final Moves moves;

  GroupsRound(ProcessCluster cluster, long seed) {
    this.cluster = cluster;
    this.random = new Random(seed);
    this.clients = new Clients(LIST_CLIENTS + 2, CALLS_PER_SECOND, new Pauses());
    List<String> keys = new ArrayList<>(Transfers.accounts());
    keys.addAll(LISTS);
    this.moves = new Moves(new Replicas(cluster, random(), MOVE), keys, random());
  }

  /** Makes the groups, and lets the clients begin. */
  void begin() {
    cluster.awaitEveryLog();
    for (String id : cluster.ids()) {
      var _ = cluster.process(id).ask("HOST", CALM);
    }
    String borders = " " + Transfers.accounts().get(4) + " " + LISTS.get(2);
    moves.begin(
        cluster.process(cluster.awaitLeader()).ask("ROUTE " + CALM.toMillis() + borders, CALM));
    Transfers.open(cluster.kv(cluster.awaitLeader(), CALM));
    clients.begin(moves);
    for (int i = 0; i < LIST_CLIENTS; i++) {
      ListClient client = client("c" + i);
      String node = cluster.ids().get(i % cluster.ids().size());
      FarLists lists = lists(new Replicas(cluster, () -> node, TIMEOUT));
      clients.begin(() -> client.call(lists) == Outcome.OK);
    }
    clients.begin(new Transfers(new Replicas(cluster, random(), TIMEOUT), random()));
  }

  /** Waits until the clients have done some more of all that they do. */
  void work() {
    int spread = moves.spread();
    int moved = moves.moved();
    await(
        "transactions over several groups, and a move",
        () -> moves.spread() >= spread + WORK && moves.moved() > moved);
  }

  private void await(String what, BooleanSupplier done) {
    Awaitility.await(what).atMost(CALM).until(() -> clients.isBroken() || done.getAsBoolean());
  }

  /** Some node that leads a group now, perhaps the first one, which holds the routes. */
  String leader() {
    int group = random.nextInt(1 + GroupsReplica.GROUPS.size());
    return Awaitility.await("a leader of group " + group)
        .atMost(CALM)
        .until(
            () -> cluster.ids().stream().flatMap(id -> leader(id, group).stream()).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  private Optional<String> leader(String asked, int group) {
    try {
      String leader = cluster.process(asked).ask("LEADERS", TIMEOUT).split(" ", -1)[group];
      return leader.equals(GroupsReplica.NONE) ? Optional.empty() : Optional.of(leader);
    } catch (ReplicaProcessException e) {
      assertThat(e.kind()).as(e.getMessage()).isNotEqualTo("IllegalStateException");
      return Optional.empty(); // it does not answer yet
    }
  }

  /** Waits until the history holds a merge of ranges. */
  void awaitMerge() throws InterruptedException {
    await("ranges that are joined", () -> moves.merged() > 0);
  }

  /** Stops the clients, and judges; all nodes must run. */
  void end() throws InterruptedException {
    clients.end();
    ListClient last = client("last");
    Awaitility.await("a write of all keys: none stays locked for longer")
        .atMost(LOCKED)
        .ignoreExceptionsInstanceOf(KvException.class)
        .until(() -> writesAll(last, new Replicas(cluster, random(), LOCKED)));
    for (String id : cluster.ids()) {
      assertThat(client("end-" + id).readAll(lists(new Replicas(cluster, () -> id, CALM))))
          .isEqualTo(Outcome.OK);
      Transfers.check(cluster.kv(id, CALM));
    }
    System.out.println(
        history.size()
            + " calls, "
            + moves.spread()
            + " transactions over several groups, "
            + moves.moved()
            + " moves, "
            + moves.merged()
            + " merges");
    assertThat(history.flaw()).isEmpty();
  }

  private boolean writesAll(ListClient last, Replicas replicas) {
    List<String> accounts = Transfers.accounts();
    for (int i = 0; i < accounts.size(); i += 2) {
      String nothing = accounts.get(i) + " " + accounts.get(i + 1) + " 0";
      var _ = replicas.ask("PAY", nothing);
    }
    return last.append(lists(replicas), new LinkedHashSet<>(LISTS)) == Outcome.OK;
  }

  /** Whether a client has seen a broken promise; {@link #end} tells which. */
  boolean isBroken() {
    return clients.isBroken();
  }

  private ListClient client(String name) {
    return new ListClient(history, name, LISTS, elements, random());
  }

  private FarLists lists(Replicas replicas) {
    return new FarLists(replicas, PREFIX, moves);
  }

  private Random random() {
    return new Random(random.nextLong());
  }

  @Override
  public void close() {
    clients.close();
  }
}
