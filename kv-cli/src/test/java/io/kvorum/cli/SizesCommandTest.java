// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("slow")
final class SizesCommandTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir Path folder;

  @Test
  void countsEachKeyOnceAlsoOverSeveralGroups() {
    try (KvNode node = KvNode.open(folder)) {
      node.awaitLeader(PATIENCE);
      String address = node.members().values().iterator().next().address();
      String at = "--at=" + address;
      assertThat(sizes(at)).containsExactly("keys bytes prefix", "0 0 B (all)");
      assertThat(Run.of("status", at).out()).startsWith("problems: ");
      for (String key : List.of("a/1", "a/2", "b/x/1", "b/y/1", "b/y/2", "\u001b[2J")) {
        node.kv().put(key.getBytes(UTF_8), new byte[1_000]);
      }
      List<String> all =
          List.of(
              "keys bytes prefix",
              "3 3.0 kB b/*",
              "2 2.0 kB a/*",
              "1 1.0 kB \\u001b[2J",
              "6 6.0 kB (all)");
      assertThat(sizes(at)).isEqualTo(all);
      assertThat(Run.of("sizes", at, "--sharded").err()).contains("no routes");

      node.groups().add("g", "n1=" + address).awaitLeader(PATIENCE);
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(KeyRange.from("b/y/2".getBytes(UTF_8)), "g", PATIENCE);
      assertThat(sizes(at)).isEqualTo(all);
      assertThat(sizes(at, "--group=g")).contains("1 1.0 kB b/*", "1 1.0 kB (all)");
      assertThat(sizes(at, "--prefix=b/", "--limit=1", "--json"))
          .containsExactly("{\"prefix\":\"b/y/\",\"keys\":2,\"bytes\":2010,\"estimate\":false}");
      assertThat(Run.of("status", at, "--group=g", "--json").out()).startsWith("{\"problems\":");

      assertThat(Run.of("sizes", at, "--group=nothing").code()).isEqualTo(1);
      assertThat(Run.of("sizes", at, "--prefix=\\q").code()).isEqualTo(2);
      assertThat(Run.of("sizes", at, "--limit=0").code()).isEqualTo(2);
      assertThat(Run.of("sizes", at, "--sharded", "--group=g").code()).isEqualTo(2);
    }
  }

  private static List<String> sizes(String... options) {
    Run run = Run.of(Stream.concat(Stream.of("sizes"), Stream.of(options)).toArray(String[]::new));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out().lines().map(line -> line.strip().replaceAll(" +", " ")).toList();
  }
}
