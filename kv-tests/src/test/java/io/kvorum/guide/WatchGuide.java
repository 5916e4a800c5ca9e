// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KvMap;
import io.kvorum.api.MapChange;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.List;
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
}
