// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;

/** A service that uses only the tables of 0.7, for {@link TableUpgradeTest}. */
public final class ReleasedTable {

  static final Duration PATIENCE = Duration.ofMinutes(2);

  record Post(String id, String title, List<String> tags) {}

  private ReleasedTable() {}

  static Table.Builder<String, Post> posts() {
    return Table.builder("t", Post.class, "id", String.class).uniqueIndex("title", "title");
  }

  static Post post(String id) {
    return new Post(id, id, List.of("Java", id));
  }

  static KvNode node(Path folder, String id, String peers) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .group(peers)
        .peer(id)
        .holdFeatureLevel(5)
        .requestTimeout(PATIENCE)
        .start();
  }

  static KvorumClient client(String address) {
    return KvorumClient.builder().seeds(address).requestTimeout(PATIENCE).start();
  }

  /** Takes "client ADDRESS", or "member" or "alone" with a folder and the peers of node n1. */
  public static void main(String[] arguments) {
    if (arguments[0].equals("client")) {
      try (KvorumClient client = client(arguments[1])) {
        outliveAnIndex(client.kv());
      }
      return;
    }
    try (KvNode node = node(Path.of(arguments[1]), "n1", arguments[2])) {
      Table<String, Post> posts = posts().open(node.kv());
      if (arguments[0].equals("member")) {
        meet(node.kv(), "opened");
      }
      assertThat(posts.getBy("title", "new")).isEqualTo(post("new"));
      posts.put(post("node"));
    }
  }

  private static void outliveAnIndex(ReplicatedKv kv) {
    Table<String, Post> posts = posts().open(kv);
    posts.put(post("before"));
    List<ThrowingCallable> calls =
        List.of(
            () ->
                kv.transact(
                    tx -> {
                      posts.in(tx).put(post("overtaken"));
                      // In another thread, so that only the schema can cause a conflict.
                      return CompletableFuture.runAsync(
                              () -> meet(kv, "writing"), task -> new Thread(task).start())
                          .join();
                    }),
            () -> posts.insert(post("refused")),
            () -> posts.update("before", old -> new Post("before", "", List.of())),
            () -> posts.expireAfter("before", Duration.ofHours(1)),
            () -> posts.remove("before"),
            () -> posts.dropIndex("tag"),
            () -> posts().open(kv));
    for (ThrowingCallable call : calls) {
      assertThatThrownBy(call).isInstanceOf(SchemaException.class).hasMessageContaining("format 2");
    }
    assertThat(posts.get("new")).isEqualTo(post("new"));
    meet(kv, "refused");
    posts.put(post("after"));
  }

  /** Raises a counter to 1, and waits until the test raises it further. */
  private static void meet(ReplicatedKv kv, String point) {
    kv.counter(point).add(1);
    Awaitility.await().atMost(PATIENCE).until(() -> kv.counter(point).get() > 1);
  }
}
