// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.history.Latin.bytes;
import static io.kvorum.testkit.simulation.Load.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves of a range that stall between their steps. */
@Tag("slow")
final class SlowMoveTest {

  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final int LARGE = StoreOptions.defaults().maxValueBytes() + 10;

  @Test
  void aTransactionWithoutWritesSeesOneMoment() {
    SimulationJvm.Run run = SimulationJvm.of(CatalogIsLate.class).run(1, 1);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void aMoveMayTakeLongerThanTheRetention() {
    SimulationJvm.Run run = SimulationJvm.of(CopyIsSlow.class).run(1, 1);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void aRoundOfAMoveCopiesOnlyTheLastLargeValueOfAKey() {
    SimulationJvm.Run run = SimulationJvm.of(LargeValuesChange.class).run(1, 1);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void laterChangesWinOverLargeValuesThatWereCopiedInTheMiddleOfARound() {
    SimulationJvm.Run run = SimulationJvm.of(RoundIsFull.class).run(1, 1);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  static final class RoundIsFull {
    static void run(Kernel kernel) {
      kernel.setConstant("RangeMigration.MAX_LARGE_CHANGES", 2);
      assertThat(LargeValuesChange.copiesOfMove(kernel)).as("all five large writes").isEqualTo(5);
    }
  }

  static final class LargeValuesChange {
    static void run(Kernel kernel) {
      assertThat(copiesOfMove(kernel)).isEqualTo(1);
    }

    static int copiesOfMove(Kernel kernel) {
      Deployment cluster = StoppingNodeTest.sharded(kernel, Limits.DEFAULTS);
      KvNode node = Objects.requireNonNull(cluster.any().node());
      ReplicatedKv kv = node.kv().withTimeout(PATIENCE);
      kv.put(bytes("v/expired"), bytes("old"));
      AtomicInteger copies = new AtomicInteger();
      kernel.countCalls("a large value is copied", "RangeMigration.copyLarge");
      kernel.onCount("a large value is copied", copies::incrementAndGet);
      kernel.countCalls("the range is copied", "RangeMigration.catchUp");
      kernel.onCount("the range is copied", () -> change(kv));

      // The move stands still during the changes, so its throttle holds five of them for 5 s each.
      node.groups().move(KeyRange.prefix(bytes("v/")), KvGroups.FIRST, PATIENCE.plusSeconds(25));

      assertThat(kv.scan(KeyRange.prefix(bytes("v/")), 9))
          .containsExactly(
              KeyValue.large(bytes("v/large"), LARGE + 2),
              new KeyValue(bytes("v/small"), bytes("last")));
      cluster.close();
      return copies.get();
    }

    private static void change(ReplicatedKv kv) {
      kv.put(bytes("v/large"), bytes("first"));
      int length = LARGE - 3;
      for (String key : List.of("small", "deleted", "prefix/1", "large", "large")) {
        kv.putStream(bytes("v/" + key), new GeneratedValue(1, ++length).stream());
      }
      long past = kv.put(bytes("v/small"), bytes("last")).timestamp();
      kv.putStream(bytes("v/expired"), new GeneratedValue(1, LARGE).stream(), past);
      kv.delete(bytes("v/deleted"));
      kv.deletePrefix(bytes("v/prefix/"));
    }
  }

  static final class CopyIsSlow {
    static void run(Kernel kernel) {
      Duration second = Duration.ofSeconds(1);
      Limits brief =
          new Limits(second, PATIENCE, PATIENCE, 4_096, 64 << 20, 1 << 20, 600, 1_100, 0);
      Deployment cluster = StoppingNodeTest.sharded(kernel, brief);
      KvNode node = Objects.requireNonNull(cluster.any().node());
      ReplicatedKv kv = node.kv().withTimeout(PATIENCE);
      long first = kv.put(bytes("k"), bytes("old")).timestamp();
      kernel.countCalls("the range is copied", "RangeMigration.catchUp");
      kernel.onCount("the range is copied", () -> writeFor(kernel, kv, 4));

      node.groups().move(KeyRange.all(), KvGroups.FIRST, PATIENCE);

      assertThat(kv.get(bytes("k"))).isEqualTo(bytes("new"));
      kernel.sleep(4 * SECOND);
      ReplicatedKv source = node.groups().get("g1").kv();
      assertThatThrownBy(() -> source.get(bytes("k"), ReadOptions.at(first)))
          .as("the retention counts again")
          .isInstanceOf(ReadTimestampCompactedException.class);
      cluster.close();
    }

    private static void writeFor(Kernel kernel, ReplicatedKv kv, int seconds) {
      for (int i = 0; i < seconds; i++) {
        kv.put(bytes("k"), bytes("new"));
        kernel.sleep(SECOND);
      }
    }
  }

  /** The range has changed its group, and the catalog does not say so yet. */
  static final class CatalogIsLate {
    static void run(Kernel kernel) {
      Deployment cluster = StoppingNodeTest.sharded(kernel, Limits.DEFAULTS);
      Machine machine = cluster.any();
      KvNode node = Objects.requireNonNull(machine.node());
      ReplicatedKv kv = node.kv().withTimeout(PATIENCE);
      node.groups().move(KeyRange.only(bytes("a")), KvGroups.FIRST, PATIENCE);
      CompletableFuture<Boolean> taken = new CompletableFuture<>();
      kernel.countCalls("the range is taken", "MigrationScheduler.end");
      kernel.onCount(
          "the range is taken",
          () -> {
            taken.complete(true);
            kernel.sleep(2 * SECOND);
          });
      CompletableFuture<Boolean> moved =
          machine.call(mover -> {
            mover.groups().move(KeyRange.from(bytes("z")), KvGroups.FIRST, PATIENCE);
            return true;
          });
      var _ = taken.join();

      AtomicInteger runs = new AtomicInteger();
      boolean areEqual =
          kv.transact(tx -> {
            byte[] inFirst = tx.get(bytes("a"));
            writeBoth(kv, bytes("run " + runs.incrementAndGet()));
            byte[] inFurther = tx.get(bytes("b"));
            var _ = tx.get(bytes("z"));
            return Arrays.equals(inFirst, inFurther);
          });

      assertThat(areEqual).as("two keys that are always written together").isTrue();
      assertThat(runs.get()).as("the runs, which back off").isBetween(2, 100);
      var _ = moved.join();
      cluster.close();
    }

    private static void writeBoth(ReplicatedKv kv, byte[] value) {
      List<Mutation> both =
          List.of(Mutation.put(bytes("a"), value), Mutation.put(bytes("b"), value));
      var _ = SimProcess.current().spawn("writer", () -> kv.write(both)).join();
    }
  }
}
