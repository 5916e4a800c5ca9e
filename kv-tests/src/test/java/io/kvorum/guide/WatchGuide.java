// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The code of the page about feeds. */
final class WatchGuide {

  private WatchGuide() {}

  // guide: index
  /** The client of your search engine or database. */
  interface Search {
    void put(String id, String text);

    void delete(String id);

    void deleteAll();

    long loadPosition(); // 0 if none was saved

    void savePosition(long position);
  }

  record Indexer(Search search) implements FeedHandler<String, String> {
    @Override
    public long position() {
      return search.loadPosition();
    }

    @Override
    public void reload(Stream<MapChange<String, String>> entries, long position) {
      search.savePosition(0); // a crash from here on leads to another reload
      search.deleteAll();
      entries.forEach(this::index);
      search.savePosition(position);
    }

    @Override
    public void apply(List<MapChange<String, String>> changes, long position) {
      changes.forEach(this::index);
      search.savePosition(position);
    }

    private void index(MapChange<String, String> change) {
      String text = change.value();
      if (text == null) {
        search.delete(change.key());
      } else {
        search.put(change.key(), text);
      }
    }
  }

  // guide ends

  // guide: leader
  static BackgroundTask startIndexing(
      Lease lease, String host, KvMap<String, String> articles, Search search) {
    return lease.runAsLeader(
        "indexer",
        host,
        Duration.ofSeconds(1),
        leadership -> {
          try (BackgroundTask feed = articles.feed(new Indexer(search))) {
            feed.join(); // interrupted when the leadership is lost
          }
        });
  }

  // guide ends

  // guide: watch
  /** The result fails when the watch does. Cancel it to end the watch. */
  static CompletableFuture<Void> onChange(
      ReplicatedKv kv, KeyRange range, Consumer<Change> listener) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    class Subscriber implements Flow.Subscriber<CommitEvent> {
      @Override
      public void onSubscribe(Flow.Subscription subscription) {
        var _ = end.whenComplete((nothing, error) -> subscription.cancel());
        subscription.request(Long.MAX_VALUE);
      }

      @Override
      public void onNext(CommitEvent event) {
        event.changes().forEach(listener);
      }

      @Override
      public void onError(Throwable error) {
        end.completeExceptionally(error);
      }

      @Override
      public void onComplete() {} // a watch never completes
    }
    long now = kv.readTimestamp(range, ReadOptions.linearizable());
    kv.watch(range, now).subscribe(new Subscriber());
    return end;
  }
  // guide ends
}
