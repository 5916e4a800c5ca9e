// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Change;
import io.kvorum.api.Codec;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.MapChange;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The recipes of the page about feeds. */
@Simulated
class WatchGuideTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path folder;

  /** Refuses every seventh call. */
  private static final class FlakySearch implements WatchGuide.Search {
    final Map<String, String> texts = new ConcurrentHashMap<>();
    final AtomicInteger calls = new AtomicInteger(3);
    volatile long position;

    private void call() {
      if (calls.incrementAndGet() % 7 == 0) {
        throw new IllegalStateException("connection reset");
      }
    }

    @Override
    public void put(String id, String text) {
      call();
      texts.put(id, text);
    }

    @Override
    public void delete(String id) {
      call();
      texts.remove(id);
    }

    @Override
    public void deleteAll() {
      call();
      texts.clear();
    }

    @Override
    public long loadPosition() {
      call();
      return position;
    }

    @Override
    public void savePosition(long at) {
      call();
      position = at;
    }
  }

  private static KvMap<String, String> articles(KvNode node) {
    return node.kv().withTimeout(PATIENCE).map("articles/", Codec.utf8(), Codec.utf8());
  }

  @Test
  @Tag("slow")
  void anotherNodeGoesOnIndexing() throws InterruptedException {
    FlakySearch search = new FlakySearch();
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode first = cluster.awaitLeader();
      KvNode second = cluster.awaitFollower();
      KvMap<String, String> articles = articles(second);
      articles.put("old", "text");
      try (Lease one = Lease.open(first.kv(), Duration.ofSeconds(10));
          Lease two = Lease.open(second.kv(), Duration.ofSeconds(10));
          BackgroundTask leading = WatchGuide.startIndexing(one, "one", articles(first), search)) {
        await().atMost(PATIENCE).until(() -> search.position > 0);
        try (var _ = WatchGuide.startIndexing(two, "two", articles, search)) {
          cluster.stop(first.id());
          leading.join();
          IntStream.range(0, 10).forEach(i -> articles.put("a" + i, "text"));
          articles.remove("old");
          await().atMost(PATIENCE).until(() -> search.texts.equals(articles.asMap()));
          articles.clear();
          await().atMost(PATIENCE).until(search.texts::isEmpty);
        }
      }
    }
  }

  @Test
  void aWatchPassesLaterChangesOnUntilItsNodeCloses() {
    byte[] key = {'k'};
    List<Change> changes = new CopyOnWriteArrayList<>();
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      KvNode node = cluster.awaitLeader();
      node.kv().put(key, key);
      WatchGuide.onChange(node.kv(), KeyRange.only(key), change -> {}).cancel(false);
      CompletableFuture<Void> end =
          WatchGuide.onChange(node.kv(), KeyRange.only(key), changes::add);
      node.kv().delete(key);
      await().atMost(PATIENCE).until(() -> !changes.isEmpty());
      await().atMost(PATIENCE).until(() -> node.statistics().watches().open() == 1);
      assertThat(changes).singleElement().isInstanceOf(Change.Delete.class);
      cluster.stop("n1");
      assertThat(end)
          .failsWithin(PATIENCE)
          .withThrowableOfType(ExecutionException.class)
          .withCauseInstanceOf(UnavailableException.class);
    }
  }

  @Test
  void aFeedEndsWithItsNode() throws InterruptedException {
    Map<String, String> copy = new ConcurrentHashMap<>();
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      KvMap<String, String> articles = articles(cluster.awaitLeader());
      @SuppressWarnings("MissingOverride") // an annotation cannot begin a line of Javadoc
      // javadoc: FeedHandler
      class Copier implements FeedHandler<String, String> {
        long position; // keep it wherever the copy is kept

        public long position() {
          return position;
        }

        public void reload(Stream<MapChange<String, String>> entries, long at) {
          copy.clear();
          apply(entries.toList(), at);
        }

        public void apply(List<MapChange<String, String>> changes, long at) {
          changes.forEach(change -> copy.compute(change.key(), (key, old) -> change.value()));
          position = at;
        }
      }

      BackgroundTask feed = articles.feed(new Copier());
      // javadoc ends
      articles.put("tea", "hot");
      await().atMost(PATIENCE).until(() -> copy.equals(Map.of("tea", "hot")));
      cluster.stop("n1");
      feed.join();
    }
  }
}
