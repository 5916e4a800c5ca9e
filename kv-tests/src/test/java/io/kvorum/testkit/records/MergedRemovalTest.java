// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.Codec;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How long a removal takes at a client. */
@Tag("slow")
@Simulated
class MergedRemovalTest {

  @Test
  void aSlowStartOfTheMergeIsNotRepeatedForEachEntry() {
    assumeTrue(TestWorld.isSimulated(), "it asserts a duration");
    try (ThrowawayGroup group = ThrowawayGroup.start(1, StableLeader::patient);
        KvorumClient client =
            KvorumClient.builder()
                .seeds(group.cluster().address(group.cluster().ids().get(0)))
                .start()) {
      KvMap<String, String> map = client.kv().map("m/", Codec.utf8(), Codec.utf8());
      IntStream.range(0, 20).forEach(i -> map.put("0/" + i, ""));
      List<String> prefixes = IntStream.range(0, 200).mapToObj(i -> i + "/").toList();
      Duration start =
          timeOf(() -> client.kv().transact(tx -> map.keys().in(tx).underAny(prefixes).first()));
      KvListing<String> merged =
          client
              .kv()
              .withTimeout(start.multipliedBy(6))
              .map("m/", Codec.utf8(), Codec.utf8())
              .keys()
              .underAny(prefixes);

      Duration removal = timeOf(() -> assertThat(merged.removeAll()).isEqualTo(20));

      assertThat(removal).isLessThan(start.multipliedBy(8));
    }
  }

  @Test
  void withoutAClusterItFailsWithinOneTimeout() {
    assumeTrue(TestWorld.isSimulated(), "it asserts a duration");
    try (ThrowawayGroup group = ThrowawayGroup.start(1, StableLeader::patient);
        KvorumClient client =
            KvorumClient.builder()
                .seeds(group.cluster().address(group.cluster().ids().get(0)))
                .requestTimeout(Duration.ofSeconds(4))
                .start()) {
      KvMap<String, String> map = client.kv().map("m/", Codec.utf8(), Codec.utf8());
      map.put("a/1", "");
      group.node().close();

      for (KvListing<String> keys : List.of(map.keys(), map.keys().underAny(List.of("a/", "b/")))) {
        assertThat(
                timeOf(() ->
                    assertThatThrownBy(keys::removeAll).isInstanceOf(UnavailableException.class)))
            .isLessThan(Duration.ofSeconds(5));
      }
    }
  }

  private static Duration timeOf(Runnable call) {
    long begun = System.nanoTime();
    call.run();
    return Duration.ofNanos(System.nanoTime() - begun);
  }
}
