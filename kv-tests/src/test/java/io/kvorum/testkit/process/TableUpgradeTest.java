// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static io.kvorum.testkit.process.ReleasedTable.PATIENCE;
import static io.kvorum.testkit.process.ReleasedTable.client;
import static io.kvorum.testkit.process.ReleasedTable.node;
import static io.kvorum.testkit.process.ReleasedTable.post;
import static io.kvorum.testkit.process.ReleasedTable.posts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvException;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.process.ReleasedTable.Post;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Release 0.7, in a process with its jars, meets an index that it cannot maintain. */
@Tag("slow")
class TableUpgradeTest {

  private static final KeyRange TABLE = KeyRange.prefix("t/".getBytes(UTF_8));

  private final Release release = Release.of("0.7.0");
  private final List<String> addresses =
      FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();

  private static Table.Builder<String, Post> tagged() {
    return posts().index("tag", "lower(tags[])");
  }

  private static Stream<String> aboutJava(Table<String, Post> posts) {
    return posts.entriesBy("tag").under("JAVA").stream().map(KvEntry::getKey);
  }

  @Test
  @Tag("gate")
  void itChangesNothingUntilTheIndexIsDroppedAndThenTakesOver(@TempDir Path folder)
      throws Exception {
    String peers = "n1=" + addresses.get(0);
    try (KvNode node = node(folder, "n1", peers)) {
      ReplicatedKv kv = node.kv();
      FutureTask<String> old = start(folder, "client", addresses.get(0));
      await(kv, old, "writing");
      long beforeIndex = kv.readTimestamp();
      Table<String, Post> posts = tagged().open(kv);
      posts.put(post("new"));
      List<KeyValue> indexed = kv.scan(TABLE, 100);
      kv.counter("writing").add(1);
      await(kv, old, "refused");

      for (String command :
          List.of(
              "tables delete t new",
              "tables repair t",
              "undo --yes --overwrite --prefix=t/ --timestamp=" + beforeIndex)) {
        String[] words = (command + " --at=" + addresses.get(0)).split(" ", -1);
        assertThat(release.refusal(folder, "io.kvorum.cli.Kv", words)).contains("format 2");
      }
      assertThat(kv.scan(TABLE, 100)).isEqualTo(indexed);

      posts.dropIndex("tag");
      kv.counter("refused").add(1);
      old.get();
    }

    start(folder, "alone", folder.toString(), peers).get();

    try (KvNode node = node(folder, "n1", peers)) {
      assertThat(aboutJava(tagged().open(node.kv())))
          .containsExactly("after", "before", "new", "node");
      Schemas.of(node.kv()).check("t", defect -> fail(defect.toString()));
    }
  }

  @Test
  void theIndexWaitsOnlyWhileAnOldNodeRuns(@TempDir Path folder) throws Exception {
    String peers = "n1=" + addresses.get(0) + ",n2=" + addresses.get(1) + ",n3=" + addresses.get(2);
    FutureTask<String> old = start(folder, "member", folder.toString(), peers);
    try (KvNode n2 = node(folder, "n2", peers);
        KvNode n3 = node(folder, "n3", peers)) {
      await(n2.kv(), old, "opened");
      List<KeyValue> before = n2.kv().scan(TABLE, 100);
      Table<String, Post> waiting = tagged().openInBackground(n3.kv());
      try (KvorumClient client = client(addresses.get(1))) {
        for (ReplicatedKv kv : List.of(client.kv(), n2.kv())) {
          assertThatExceptionOfType(UpgradeIncompleteException.class)
              .isThrownBy(() -> tagged().open(kv))
              .withMessageContaining("First deploy")
              .satisfies(refusal -> assertThat(refusal.members()).containsExactly("n1"));
        }
      }
      assertThat(n2.kv().scan(TABLE, 100)).isEqualTo(before);
      posts().index("plain", "id").open(n2.kv()).put(post("new"));

      n2.kv().counter("opened").add(1);
      old.get();
      waiting.awaitOpen(PATIENCE);
      assertThat(aboutJava(waiting)).containsExactly("new", "node");
    }
  }

  @Test
  void aClientListsAtAnOldNode(@TempDir Path folder) throws Exception {
    FutureTask<String> old = start(folder, "member", folder.toString(), "n1=" + addresses.get(0));
    try (KvorumClient client = client(addresses.get(0))) {
      ReplicatedKv kv = client.kv();
      await(kv, old, "opened");
      Table<String, Post> posts = posts().open(kv);
      posts.putAll(List.of(post("a"), post("b"), post("new")));
      KvListing<String> ids = posts.entriesBy("title").map(KvEntry::getKey);

      assertThat(posts.entries().count()).isEqualTo(3);
      assertThat(ids.count()).isEqualTo(3);
      assertThat(ids.skip(1).first()).isEqualTo("b");
      assertThat(ids.counts().first()).isEqualTo(Map.entry("a", 1L));
      assertThat(ids.underAny(List.of("b", "a")).stream()).containsExactly("a", "b");
      assertThat(ids.to("b").removeAll()).isOne();
      assertThat(kv.<Long>transact(tx -> ids.in(tx).count())).isEqualTo(2);

      kv.counter("opened").add(1);
      old.get();
    }
  }

  @Test
  void theRelease08WorksBesideABackfill(@TempDir Path folder) throws Exception {
    Release previous = Release.of("0.8.0");
    String peers = "n1=" + addresses.get(0);
    try (KvNode node = node(folder, "n1", peers)) {
      Table<String, Post> posts = posts().open(node.kv());
      posts.putAll(List.of(post("a"), post("new"), post("z")));
      assertThatExceptionOfType(KvException.class)
          .isThrownBy(() -> posts.backfill("b", (tx, post) -> failBehindFirst(post)));
      previous.run(folder, "io.kvorum.cli.Kv", "tables", "repair", "t", "--at=" + addresses.get(0));
    }

    previous.run(folder, ReleasedTable.class.getName(), "alone", folder.toString(), peers);

    try (KvNode node = node(folder, "n1", peers)) {
      assertThat(posts().open(node.kv()).backfill("b", (tx, post) -> {})).isEqualTo(3);
    }
  }

  private static void failBehindFirst(Post post) {
    if (!post.id().equals("a")) {
      throw new IllegalStateException("interrupted");
    }
  }

  private FutureTask<String> start(Path folder, String... arguments) {
    FutureTask<String> old =
        new FutureTask<>(() -> release.run(folder, ReleasedTable.class.getName(), arguments));
    new Thread(old).start();
    return old;
  }

  private static void await(ReplicatedKv kv, FutureTask<String> old, String point)
      throws Exception {
    Awaitility.await().atMost(PATIENCE).until(() -> old.isDone() || kv.counter(point).get() > 0);
    if (old.isDone()) {
      fail("the old release has ended early: " + old.get());
    }
  }
}
