// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvGroups;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.history.AppendHistory;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.history.ListClient;
import io.kvorum.testkit.history.Outcome;
import io.kvorum.testkit.history.StoredLists;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on a few lists, while pending writes and answers get lost. */
@Tag("slow")
@Tag("gate")
final class HotRowsTest {

  private static final String FLAW = "the history of the hot rows has a flaw";

  @Test
  void everyHistoryIsStrictlySerializableAndHasEachWriteOnce() {
    SimulationJvm.Run run =
        SimulationJvm.of(HotRows.class)
            .run(
                Math.abs(Seeds.of(HotRowsTest.class) / 2),
                2 * Integer.getInteger("kvorum.effort", 1));
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"PendingResultIsReturned", "ReadIsNotAssumed", "RefusesWhatWasSentBefore"})
  void theCheckerFindsAnInjectedBug(String plant) {
    SimulationJvm.Run run = SimulationJvm.of(HotRows.class).plant("targeted/" + plant).run(1, 10);
    assertThat(run.output()).contains(FLAW);
  }

  /** Each episode has lists of its own. Half of them span two groups. */
  static final class HotRows {

    private static final int CALLERS = 4;
    private static final int CALLS = 12;

    private final Kernel kernel = Kernel.current();
    private final Random random = kernel.random();
    private final Deployment cluster = StoppingNodeTest.sharded(kernel, Limits.DEFAULTS);

    static void run(Kernel kernel) {
      HotRows scenario = new HotRows();
      for (int episode = 0; episode < 3; episode++) {
        for (String other : List.of("a", "z")) {
          scenario.episode(other, episode);
        }
      }
      scenario.cluster.close();
    }

    private HotRows() {
      cluster.insist(
          "moving half of the keys",
          node -> {
            node.groups()
                .move(KeyRange.prefix(Latin.bytes("z")), KvGroups.FIRST, Duration.ofSeconds(10));
            return true;
          });
    }

    private void episode(String other, int number) {
      List<String> names =
          Stream.of("a1", "a2", "a3", other + "4").map(name -> name + other + number).toList();
      AppendHistory history = new AppendHistory();
      AtomicInteger elements = new AtomicInteger();
      List<CompletableFuture<Boolean>> callers = new ArrayList<>();
      for (Machine machine : cluster.machines) {
        for (int i = 0; i < CALLERS; i++) {
          ListClient client = new ListClient(history, machine.name + i, names, elements, random);
          callers.add(
              machine.call(node -> {
                for (int call = 0; call < CALLS; call++) {
                  var _ = client.call(new Calls(node.kv(), names, random));
                }
                return true;
              }));
        }
      }
      while (!callers.stream().allMatch(CompletableFuture::isDone)) {
        kernel.sleep(random.nextLong(5 * MILLI, 40 * MILLI));
        cluster.network.reset(cluster.any().name); // requests and answers get lost
        if (number > 0 && elements.get() > 30 && random.nextInt(8) == 0) {
          isolateLeader();
        }
      }
      callers.forEach(CompletableFuture::join);
      cluster.awaitHealthy(Duration.ofMinutes(2));
      ListClient judge = new ListClient(history, "judge", names, elements, random);
      assertThat(
              cluster.any().call(node -> judge.readAll(new Calls(node.kv(), names, random))).join())
          .isEqualTo(Outcome.OK);
      assertThat(history.flaw()).as(FLAW).isEmpty();
    }

    /* It goes on appending, and its successor truncates these entries. */
    private void isolateLeader() {
      Machine lost =
          cluster.machines.stream()
              .filter(machine -> Objects.requireNonNull(machine.life()).host.leadsAGroup())
              .findFirst()
              .orElseGet(cluster::any);
      List<Runnable> repairs = new ArrayList<>();
      for (Machine other : cluster.machines) {
        repairs.add(cluster.network.cut(lost.name, other.name));
        repairs.add(cluster.network.cut(other.name, lost.name));
      }
      kernel.sleep(random.nextLong(2_500 * MILLI));
      repairs.forEach(Runnable::run);
    }
  }

  /** Each transaction also reads a list that it may leave as it is. */
  private record Calls(ReplicatedKv kv, List<String> lists, Random random)
      implements ListClient.Lists {

    @Override
    public Map<String, List<String>> transact(Set<String> names, @Nullable String element) {
      Set<String> onlyRead = Set.of(lists.get(random.nextInt(lists.size())));
      return kv.transact(Lists.body(onlyRead, names, element));
    }

    @Override
    public List<String> get(String name) {
      return StoredLists.elements(kv.get(Latin.bytes(name)));
    }

    @Override
    public Map<String, List<String>> all() {
      return kv.transact(StoredLists.body(new TreeSet<>(lists), null));
    }
  }
}
