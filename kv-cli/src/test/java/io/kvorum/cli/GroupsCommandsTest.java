// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class GroupsCommandsTest {

  private static final int DONE = 0;
  private static final int FAILED = 1;
  private static final int BAD_INPUT = 2;

  @TempDir Path folder;

  @Test
  void keys_move_from_group_to_group() throws IOException {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (KvNode node = KvNode.builder().dataDir(folder).peer("n1", address).start()) {
      Run none = Run.of("groups", "list", "--at", address);
      assertThat(none.out()).isEmpty();
      assertThat(none.err()).contains("no routes are defined");
      for (String group : List.of("a", "b")) {
        var _ = node.groups().add(group, "n1=" + address).awaitLeader(Duration.ofSeconds(20));
      }
      node.groups().route(Routes.all("a").from("m".getBytes(UTF_8), "b"));
      var _ = node.groups().sharded().put("d".getBytes(UTF_8), new byte[1]);

      assertThat(Run.of("groups", "split", "c", "b", "--at", address).err()).isEmpty();
      assertThat(lines(address)).containsExactly("(the first key)\ta\tn1", "c\tb\tn1");
      assertThat(Run.of("groups", "merge", "c", "--at", address).err()).isEmpty();
      assertThat(lines(address)).containsExactly("(the first key)\ta\tn1");

      assertThat(Run.of("groups", "split", "c", "--at", address).err()).isEmpty();
      assertThat(Run.of("groups", "split", "x", "a", "--at", address).err()).isEmpty();
      assertThat(lines(address)).containsExactly("(the first key)\ta\tn1", "c\ta\tn1", "x\ta\tn1");
      assertThat(Run.of("groups", "merge", "c", "--at", address).err()).isEmpty();
      assertThat(lines(address)).containsExactly("(the first key)\ta\tn1", "x\ta\tn1");

      Run moved = Run.of("groups", "move", "b", "--from", "63", "--keys", "hex", "--at", address);
      assertThat(moved.err()).isEmpty();
      assertThat(moved.code()).isEqualTo(DONE);
      assertThat(lines(address)).containsExactly("(the first key)\ta\tn1", "c\tb\tn1");
      assertThat(Run.of("groups", "balance", "--at", address).code()).isEqualTo(DONE);

      Run unknown = Run.of("groups", "move", "z", "--at", address, "--timeout", "20");
      assertThat(unknown.code()).isEqualTo(FAILED);
      assertThat(unknown.err()).contains("no node answers for group z");
      assertThat(Run.of("groups", "merge", "q", "--at", address).code()).isEqualTo(BAD_INPUT);

      assertThat(Run.of("groups", "spread", "--at", address).err()).contains("other routes");
      assertThat(Run.of("groups", "create", "c", "--at", address).err())
          .contains("replicas(count)");
      assertThat(Run.of("groups", "retire", "b", "--at", address).err())
          .contains("still has a range");
      assertThat(Run.of("groups", "move", "a", "--at", address).err()).isEmpty();
      assertThat(Run.of("groups", "retire", "b", "--at", address).code()).isEqualTo(DONE);
      assertThat(Run.of("groups", "move", "b", "--at", address).err()).contains("was retired");
    }
  }

  @Test
  void commands_speak_to_a_group_by_its_name() throws IOException {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (KvNode node = KvNode.builder().dataDir(folder.resolve("n1")).peer("n1", address).start()) {
      var _ = node.groups().add("a", "n1=" + address).awaitLeader(Duration.ofSeconds(20));
      assertThat(Run.of("put", "k", "of a", "--at", address, "--group", "a").err()).isEmpty();
      assertThat(Run.of("get", "k", "--at", address, "--group", "a").out()).contains("of a");
      assertThat(Run.of("get", "k", "--at", address).code()).isEqualTo(FAILED);
      assertThat(Run.of("members", "--at", address, "--group", "a").out()).contains("n1", "leads");
      assertThat(Run.of("status", "--at", address, "--group", "a").out()).contains("/a");
      assertThat(Run.of("status", "--at", address).out())
          .contains("placement: off", "group.a: voters n1", "can_stop.n1: no: needed by (first) a");
      String backups = folder.resolve("backups").toString();
      assertThat(Run.of("backup", backups, "--at", address).code()).isEqualTo(DONE);

      for (String command : List.of("status", "members")) {
        Run unknown = Run.of(command, "--at", address, "--group", "b");
        assertThat(unknown.code()).isEqualTo(FAILED);
        assertThat(unknown.err()).contains("does not host the group");
      }
      Run stopped = Run.of("get", "k", "--dir", folder.toString(), "--group", "a");
      assertThat(stopped.code()).isEqualTo(BAD_INPUT);
      assertThat(stopped.err()).contains("groups");
    }
    String directory = folder.resolve("n1/groups/a").toString();
    assertThat(Run.of("get", "k", "--dir", directory).out()).contains("of a");
    assertThat(Run.of("put", "k", "later", "--dir", directory).err()).isEmpty();
    try (KvNode node = KvNode.builder().dataDir(folder.resolve("n1")).peer("n1", address).start()) {
      assertThat(node.groups().get("a").kv().get("k".getBytes(UTF_8)))
          .isEqualTo("later".getBytes(UTF_8));
    }
  }

  @Test
  void the_sharded_store_is_written_exported_and_imported() throws IOException {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    KvNode.Builder builder = KvNode.builder().dataDir(folder.resolve("n1")).peer("n1", address);
    builder.init();
    try (KvNode node = builder.start()) {
      assertThat(Run.of("scan", "--at", address, "--sharded").err())
          .contains("no routes are defined");
      for (String group : List.of("a", "b")) {
        var _ = node.groups().add(group, "n1=" + address).awaitLeader(Duration.ofSeconds(20));
      }
      node.groups().route(Routes.all("a").from("m".getBytes(UTF_8), "b"));
      ReplicatedKv sharded = node.groups().sharded();
      var _ = sharded.put("d".getBytes(UTF_8), "of a".getBytes(UTF_8));
      assertThat(Run.of("put", "x", "of b", "--at", address, "--sharded").err()).isEmpty();
      assertThat(Run.of("get", "x", "--at", address, "--group", "b").out()).contains("of b");
      List<KeyValue> before = sharded.scan(KeyRange.all(), 9);
      String file = folder.resolve("all.jsonl").toString();

      assertThat(Run.of("export", file, "--at", address, "--sharded").code()).isEqualTo(DONE);
      String backups = folder.resolve("backups").toString();
      assertThat(Run.of("backup", backups, "--at", address).out()).contains("holds everything");
      assertThat(Run.of("groups", "restore", "b", backups, "--at", address).err())
          .contains("a majority of group b is still reachable");
      assertThat(Run.of("groups", "join", "b", "--at", address).code()).isEqualTo(DONE);
      Path restored = folder.resolve("restored");
      assertThat(Run.of("restore", backups, restored.toString()).code()).isEqualTo(DONE);
      assertThat(Run.of("get", "x", "--dir", restored.resolve("groups/b").toString()).out())
          .contains("of b");
      var _ = sharded.deletePrefix(new byte[0]);
      assertThat(Run.of("import", file, "--at", address, "--sharded").code()).isEqualTo(DONE);

      assertThat(sharded.scan(KeyRange.all(), 9)).hasSize(2).isEqualTo(before);
      assertThat(Run.of("get", "x", "--at", address, "--sharded", "--group", "a").code())
          .isEqualTo(BAD_INPUT);
    }
  }

  private static List<String> lines(String address) {
    return Run.of("groups", "list", "--at", address).out().lines().toList();
  }
}
