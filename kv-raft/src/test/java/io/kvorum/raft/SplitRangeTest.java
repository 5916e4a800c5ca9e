// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.StateReads;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A split within one group. */
@Timeout(120)
@Tag("slow")
class SplitRangeTest {

  private static final Duration BOUND = Duration.ofSeconds(20);
  private static final byte[] M = "m".getBytes(UTF_8);
  private static final byte[] T = "t".getBytes(UTF_8);

  @TempDir Path dir;

  @Test
  void isOneChangeOfTheCatalogAndAMoveTakesItBack() {
    try (KvNode node = KvNode.open(dir)) {
      KvGroups groups = routed(node);
      long written = groups.sharded().put(T, M).timestamp();
      long before = version(groups);

      groups.split(M);
      groups.split(M);

      assertThat(version(groups)).isEqualTo(before + 1);
      groups.split(T);
      assertThat(groups.ranges()).extracting(one -> one.keys().end()).containsExactly(M, T, null);

      groups.move(KeyRange.of(M, T), "a", BOUND);

      assertThat(groups.ranges()).extracting(one -> one.keys().end()).containsExactly(T, null);
      assertThat(groups.get("a").replica().state().store().latestCommitTs(T)).hasValue(written);
    }
  }

  @Test
  void aRefusedOneChangesNothing() {
    try (KvNode node = KvNode.open(dir)) {
      assertThatThrownBy(() -> node.groups().split(M))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("no routes");
      KvGroups groups = routed(node);

      assertThatThrownBy(() -> groups.split(new byte[0]))
          .isInstanceOf(InvalidArgumentException.class);
      assertThatThrownBy(() -> groups.split(new byte[32 * 1024 + 1]))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("split at a shorter key");

      assertThat(groups.ranges()).hasSize(1);
    }
  }

  private static KvGroups routed(KvNode node) {
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    var _ = node.groups().add("a", members).awaitLeader(BOUND);
    node.groups().route(Routes.all("a"));
    return node.groups();
  }

  private static long version(KvGroups groups) {
    return StateReads.routes(groups.first().state().store()).orElseThrow().version();
  }
}
