// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Routes;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvorumClient;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.contract.Decorated;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every call of a listing and their combinations, at a node, at a client and through a wrapper. */
@Tag("slow")
@Tag("gate")
class ListingModelTest {
  private static final int ROUNDS = 20 * Integer.getInteger("kvorum.effort", 1);

  private final long seed = Seeds.of(ListingModelTest.class);

  @ParameterizedTest
  @CsvSource({"0, 3", "20000, 3", "1000000, 3", "16000000, 512"})
  void onRocksDbWithAnyCache(long bytes, int blockKeys) {
    play(OtherStores.counting(bytes, blockKeys), seed + bytes, false);
  }

  @Test
  void onTheStoreInMemory() {
    play(
        new OtherStores((directory, options) -> InMemoryMvccStore.create(options)),
        seed + 1,
        false);
  }

  @Test
  void whenEachStepRunsOutOfTime() {
    play(
        OtherStores.counting(20_000, 7)
            .through((store, method, arguments, forward) -> {
              if (method.equals("queryAt")) {
                arguments[2] = (BooleanSupplier) () -> false;
              }
              return forward.call();
            }),
        seed + 2,
        false);
  }

  @Test
  void overTwoGroupsWithMoves() {
    play(OtherStores.counting(1_000_000, 3), seed + 3, true);
  }

  @Test
  void aStoreThatIgnoresTheTimestampOfACountIsFound() {
    OtherStores planted =
        OtherStores.counting(1_000_000, 3)
            .through((store, method, arguments, forward) -> {
              if (method.equals("queryAt") && arguments[0] instanceof KeyCount) {
                arguments[1] = store.lastCommitTs();
              }
              return forward.call();
            });
    assertThatThrownBy(() -> play(planted, seed, false))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("with At");
  }

  private static void play(OtherStores stores, long seed, boolean moves) {
    try (ThrowawayGroup group =
            ThrowawayGroup.start(1, node -> stores.under(node.retention(Duration.ofHours(3))));
        KvorumClient client =
            KvorumClient.builder()
                .seeds(group.cluster().address(group.node().id()))
                .requestTimeout(Instances.PATIENCE)
                .start()) {
      KvGroups groups = group.node().groups();
      if (moves) {
        groups.route(Routes.all(KvGroups.FIRST));
        groups.add("other", group.cluster().group());
      }
      ListingModel model =
          new ListingModel(
              seed,
              List.of(group.kv(), group.kv(), client.kv(), Decorated.whole(group.kv())),
              group.clock()::advance);
      Random random = new Random(seed);
      for (int round = 0; round < ROUNDS; round++) {
        model.round();
        if (moves && round % 5 == 2) {
          List<KeyValue> all = group.kv().scan(KeyRange.from(Instances.bytes("m/")), 10_000);
          int from = random.nextInt(all.size() / 2);
          groups.move(
              KeyRange.of(all.get(from).key(), all.get(from + all.size() / 3).key()),
              round % 15 == 12 ? KvGroups.FIRST : "other",
              Instances.PATIENCE);
        }
      }
    }
  }
}
