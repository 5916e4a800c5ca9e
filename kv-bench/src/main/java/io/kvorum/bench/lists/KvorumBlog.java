// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.lists;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.bench.lists.Blog.Article;
import io.kvorum.records.Table;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** One table with three indexes, and no counter of its own. */
public final class KvorumBlog implements Blog {

  /** Four times a replica's room for counts: its clock evicts a used count in the second turn. */
  private static final long DISPLACING_BYTES = 64L << 20;

  private final ReplicatedKv kv;
  private final Table<Long, Article> table;
  private final AtomicLong emptyRanges = new AtomicLong();

  public KvorumBlog(ReplicatedKv kv) {
    this.kv = kv;
    table =
        Table.builder("articles", Article.class, "id", Long.class)
            .index("by-time", "created")
            .index("by-author", "author", "created")
            .index("by-tag", "tags[]", "created")
            .open(kv.withTimeout(Duration.ofMinutes(1)));
  }

  @Override
  public void insert(List<Article> articles) {
    table.insertAll(articles);
  }

  @Override
  public void remove(long id) {
    table.remove(id);
  }

  /* No call clears the counts. Those of empty ranges with long bounds displace them. */
  @Override
  public void forgetCounts() {
    for (long bytes = 0; bytes < DISPLACING_BYTES; bytes += 2 * MvccStore.MAX_KEY_BYTES) {
      ByteBuffer prefix = ByteBuffer.allocate(MvccStore.MAX_KEY_BYTES);
      prefix.put("empty/".getBytes(UTF_8)).putLong(emptyRanges.getAndIncrement());
      var _ = kv.entries(KeyRange.prefix(prefix.array())).count();
    }
  }

  @Override
  public long total() {
    return table.entriesBy("by-time").count();
  }

  @Override
  public long totalOf(List<Long> authors) {
    return table.entriesBy("by-author").underAny(authors).count();
  }

  @Override
  public List<Article> newest() {
    return page(table.entriesBy("by-time").reverse());
  }

  @Override
  public List<Article> newestOf(List<Long> authors) {
    return page(table.entriesBy("by-author").underAny(authors).reverse());
  }

  @Override
  public List<Article> pageAt(int offset) {
    return page(table.entriesBy("by-time").skip(offset));
  }

  @Override
  public Map<String, Long> usesOfTags() {
    return table.entriesBy("by-tag").counts().stream()
        .collect(toMap(tag -> (String) tag.getKey(), Map.Entry::getValue));
  }

  private static List<Article> page(KvListing<KvEntry<Long, Article>> listing) {
    return listing.map(KvEntry::getValue).page(null, PAGE).items();
  }
}
