// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;

/** The code of "Lists and relations" in the guide to tables. */
@KvorumTest
class ListsGuideTest {

  // guide: articles
  record Article(long id, String author, String title, Set<String> tags, Instant created) {}

  static Table<Long, Article> openArticles(ReplicatedKv kv) {
    return Table.builder("articles", Article.class, "id", Long.class)
        .index("by-time", "created")
        .index("by-author", "author", "created")
        .index("by-tag", "tags[]", "created") // an entry for each tag
        .index("by-title", "lower(title)") // ignores letter case
        .open(kv);
  }

  // guide ends

  // guide: pageable
  Page<Article> list(Pageable request) {
    Sort.Order order = request.getSort().stream().findFirst().orElse(Sort.Order.desc("created"));
    String index =
        switch (order.getProperty()) {
          case "created" -> "by-time";
          case "title" -> "by-title";
          default -> throw new IllegalArgumentException("cannot sort by " + order.getProperty());
        };
    KvListing<Article> all = articles.entriesBy(index).map(KvEntry::getValue);
    KvListing<Article> sorted = order.isAscending() ? all : all.reverse();
    KvPage<Article> page = sorted.skip(request.getOffset()).page(null, request.getPageSize());
    return new PageImpl<>(page.items(), request, all.count());
  }

  // guide ends

  // guide: likes
  record LikeKey(long article, String user) {}

  record Like(LikeKey id) {}

  static Table<LikeKey, Like> openLikes(ReplicatedKv kv) {
    return Table.builder("likes", Like.class, "id", LikeKey.class)
        .index("by-user", "id.user")
        .open(kv);
  }

  boolean like(long article, String user) {
    return kv.transact(tx -> {
      if (articles.in(tx).get(article) == null) {
        return false; // in place of a foreign key
      }
      likes.in(tx).put(new Like(new LikeKey(article, user)));
      return true;
    });
  }

  // guide ends

  private final ReplicatedKv kv;
  private final Table<Long, Article> articles;
  private final Table<LikeKey, Like> likes;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  ListsGuideTest(ReplicatedKv kv) {
    this.kv = kv;
    articles = openArticles(kv);
    likes = openLikes(kv);
    articles.putAll(
        List.of(
            article(1, "ann", "Java", "java", "raft"),
            article(2, "bob", "jaw", "java"),
            article(3, "cy", "JAV" + Character.toString(0x1F600), "tea"),
            article(4, "ann", "Logs", "raft"),
            article(5, "bob", "Elections", "raft")));
    assertThat(like(1, "bob") && like(1, "cy") && like(4, "bob")).isTrue();
  }

  private static Article article(long id, String author, String title, String... tags) {
    return new Article(id, author, title, Set.of(tags), Instant.ofEpochSecond(id));
  }

  @Test
  void totalsAndOffsets() {
    Page<Article> second = list(PageRequest.of(1, 2));
    assertThat(second).map(Article::id).containsExactly(3L, 2L);
    assertThat(second.getTotalElements()).isEqualTo(5);
    assertThat(list(PageRequest.of(0, 2, Sort.by("title"))))
        .map(Article::id)
        .containsExactly(5L, 1L);
    assertThat(list(PageRequest.of(3, 2))).isEmpty();
    assertThatThrownBy(() -> list(PageRequest.of(0, 2, Sort.by("tags"))))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void tags() {
    // guide: tags
    KvListing<Article> byTag = articles.entriesBy("by-tag").map(KvEntry::getValue);
    KvPage<Article> newest = byTag.under("java").reverse().page(null, 20);
    long either = byTag.underAny(Set.of("java", "raft")).count();
    long both = byTag.under("java").filter(article -> article.tags().contains("raft")).count();

    List<Map.Entry<Object, Long>> popular =
        byTag.counts().stream() // each tag with its number of articles
            .sorted(Map.Entry.<Object, Long>comparingByValue().reversed())
            .limit(10)
            .toList();
    // guide ends
    assertThat(newest.items()).map(Article::id).containsExactly(2L, 1L);
    assertThat(either).isEqualTo(4);
    assertThat(both).isOne();
    assertThat(popular).hasToString("[raft=3, java=2, tea=1]");
    assertThat(byTag.count()).isEqualTo(6);
  }

  @Test
  void feed() {
    String token = null;
    // guide: feed
    Set<String> followed = Set.of("ann", "bob");
    KvListing<Article> feed =
        articles.entriesBy("by-author").underAny(followed).reverse().map(KvEntry::getValue);
    KvPage<Article> page = feed.page(token, 20); // null, or next() of the previous page
    long total = feed.count();
    // guide ends
    assertThat(page.items()).map(Article::id).containsExactly(5L, 4L, 2L, 1L);
    assertThat(total).isEqualTo(4);
  }

  @Test
  void manyToMany() {
    // guide: join
    long fans = likes.entries().under(1L).count();
    KvPage<Long> ids =
        likes.entriesBy("by-user").under("bob").map(like -> like.getKey().article()).page(null, 20);
    Map<Long, Article> liked = articles.getAll(ids.items()); // the join
    // guide ends
    assertThat(fans).isEqualTo(2);
    assertThat(liked).containsOnlyKeys(1L, 4L);
  }

  @Test
  void aParentWithFewChildren() {
    long id = 1;
    // guide: delete
    kv.transact(tx -> {
      likes.in(tx).entries().under(id).removeAll();
      return articles.in(tx).remove(id);
    });
    // guide ends
    assertThatTheFirstArticleIsGone();
  }

  @Test
  void aParentWithManyChildren() {
    long id = 1;
    // guide: purge
    record Purge(long article) {}
    WorkQueue<Purge> purges = WorkQueue.builder("purges", Purge.class).open(kv);
    Workers workers =
        purges.work(1, job -> likes.entries().under(job.payload().article()).removeAll());

    kv.transact(tx -> {
      purges.in(tx).enqueue(new Purge(id));
      return articles.in(tx).remove(id);
    });
    // guide ends
    try (workers) {
      await().atMost(Duration.ofMinutes(1)).until(() -> purges.statistics().depth() == 0);
    }
    assertThatTheFirstArticleIsGone();
  }

  private void assertThatTheFirstArticleIsGone() {
    assertThat(like(1, "ann")).isFalse();
    assertThat(likes.entries().map(KvEntry::getKey).stream())
        .containsExactly(new LikeKey(4, "bob"));
    assertThat(likes.entriesBy("by-user").count()).isOne();
    assertThat(articles.getAll(List.of(1L, 4L))).containsOnlyKeys(4L);
  }

  @Test
  void prefix() {
    // guide: prefix
    String typed = "Jav";
    KvPage<Article> found =
        articles.entriesBy("by-title").startingWith(typed).map(KvEntry::getValue).page(null, 10);
    // guide ends
    assertThat(found.items()).map(Article::id).containsExactly(1L, 3L);
    assertThat(articles.entriesBy("by-title").under(typed).count()).isZero();
  }
}
