// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands that look at a running group and change it, through one port. */
@Timeout(120)
@Tag("slow")
final class MembersCommandsTest {

  private static final int DONE = 0;
  private static final int FAILED = 1;
  private static final int BAD_INPUT = 2;

  @TempDir Path folder;
  private List<String> addresses = List.of();

  @BeforeEach
  void choosePorts() throws IOException {
    addresses = FreePorts.choose(4).stream().map(port -> "127.0.0.1:" + port).toList();
  }

  /* The first connection of a JVM may need more than a second to be refused. */
  private static Run refusedConnection(String... command) {
    for (int seconds = 1; ; seconds *= 2) {
      Run run =
          Run.of(
              Stream.concat(Stream.of(command), Stream.of("--timeout=" + seconds))
                  .toArray(String[]::new));
      if (run.err().contains("connection refused") || seconds > 10) {
        return run;
      }
    }
  }

  private KvNode.Builder described(String id, int place) {
    return KvNode.builder().dataDir(folder.resolve(id)).peer(id, addresses.get(place));
  }

  @Test
  void a_replica_replaces_another_one() {
    String first = addresses.get(0);
    try (KvNode n1 = described("n1", 0).start();
        KvNode n2 = described("n2", 1).seeds(first).start()) {
      assertThat(Run.of("add", "n2", addresses.get(1), "--at", first).err()).isEmpty();
      await()
          .untilAsserted(() -> { // a busy machine may have moved leadership
            n1.transferLeadership("n1", Duration.ofSeconds(30));
            Run list = Run.of("members", "--at", addresses.get(3) + "," + addresses.get(1));
            assertThat(list.err()).isEmpty();
            assertThat(list.out().lines())
                .containsExactly(
                    "n1  " + first + "  voter    leads",
                    "n2  " + addresses.get(1) + "  voter    follows");
          });

      try (KvNode n3 = described("n3", 2).seeds(first).start()) {
        Run replaced = Run.of("replace", "n2", "n3", addresses.get(2), "--at", addresses.get(1));
        assertThat(replaced.err()).isEmpty();
        assertThat(replaced.code()).isEqualTo(DONE);
        assertThat(n1.members()).containsOnlyKeys("n1", "n3");
        assertThat(n2.id()).isEqualTo("n2");
        assertThat(Run.of("remove", "n3", "--at", first).code()).isEqualTo(DONE);
        assertThat(n3.id()).isEqualTo("n3");
      }
      Run last = Run.of("remove", "n1", "--at", first);
      assertThat(last.code()).isEqualTo(FAILED);
      assertThat(last.err()).contains("replica n1 is the last member of its group");
    }
  }

  @Test
  void what_cannot_join_is_refused_with_the_reason() {
    String first = addresses.get(0);
    try (KvNode n1 = described("n1", 0).start();
        KvNode stranger = described("n2", 1).start()) {
      Run other = Run.of("add", "n2", addresses.get(1), "--at", first);
      assertThat(other.err()).contains("knows no member of this group");
      assertThat(other.code()).isEqualTo(FAILED);
      Run misnamed = Run.of("add", "n5", addresses.get(1), "--at", first);
      assertThat(misnamed.err()).contains("is named " + stranger.id());
      Run absent = refusedConnection("add", "n3", addresses.get(2), "--at", first);
      assertThat(absent.err())
          .contains("replica n3 does not answer")
          .contains("connection refused");
      assertThat(n1.members()).containsOnlyKeys("n1");
    }
  }

  @Test
  void a_replica_that_began_alone_and_was_joined_does_not_write_alone() {
    String first = addresses.get(0);
    try (KvNode n1 = described("n1", 0).start();
        KvNode n2 = described("n2", 1).seeds(first).start()) {
      assertThat(Run.of("add", n2.id(), addresses.get(1), "--at", first).err()).isEmpty();
      assertThat(n1.members()).containsOnlyKeys("n1", "n2");
    }
    Run put = Run.of("put", "--dir", folder.resolve("n1").toString(), "k", "v");
    assertThat(put.err()).contains("is a replica of a group of 2 members, and a write needs");
    assertThat(put.code()).isEqualTo(BAD_INPUT);
  }

  @Test
  void a_group_that_does_not_answer_is_told_by_its_addresses() {
    Run run = refusedConnection("members", "--at", addresses.get(0));
    assertThat(run.code()).isEqualTo(FAILED);
    assertThat(run.err())
        .isEqualTo(
            "kv: no member of a group answers at "
                + addresses.get(0)
                + " ("
                + addresses.get(0)
                + " could not be reached: connection refused)\n");
    assertThat(Run.of("members").code()).isEqualTo(BAD_INPUT);
    assertThat(Run.of("members", "--at", "nonsense").err())
        .contains("\"nonsense\" is not of the form host:port");
  }
}
