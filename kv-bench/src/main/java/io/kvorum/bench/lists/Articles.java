// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.lists;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.kvorum.bench.lists.Blog.Article;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

/**
 * Generates articles from their ids. The initial ones have the ids below {@code count}, in the
 * order of time. A higher id gets a random place among them.
 */
public record Articles(int count, long seed) {

  static final List<Long> FOLLOWED = LongStream.range(0, 200).boxed().toList();

  private static final int PER_AUTHOR = 50;
  private static final int TAGS = 500;
  private static final int BODY_CHARS = 2_000;
  private static final int WORDS = 5_000;
  private static final Instant FIRST = Instant.parse("2024-01-01T00:00:00Z");

  public Article get(long id) {
    SplittableRandom random = new SplittableRandom(seed - id);
    long place = id < count ? id : random.nextInt(count);
    StringBuilder body = new StringBuilder();
    while (body.length() < BODY_CHARS) {
      body.append(Integer.toString(random.nextInt(WORDS) * 7_919, 36)).append(' ');
    }
    return new Article(id, author(place), FIRST.plusSeconds(place), tags(id), body.toString());
  }

  /** The right answer while a blog holds the initial articles. */
  public Object answer(ListRead read) {
    LongStream newestFirst = LongStream.iterate(count - 1, id -> id >= 0, id -> id - 1);
    return switch (read) {
      case FIRST_TOTAL, TOTAL -> (long) count;
      case NEWEST -> page(newestFirst);
      case OFFSET -> page(LongStream.range(middle(), count));
      case FEED -> page(newestFirst.filter(this::isFollowed));
      case FEED_TOTAL -> newestFirst.filter(this::isFollowed).count();
      case TAGS ->
          newestFirst
              .mapToObj(this::tags)
              .flatMap(List::stream)
              .collect(groupingBy(tag -> tag, counting()));
    };
  }

  int middle() {
    return count / 2;
  }

  private List<Article> page(LongStream ids) {
    return ids.limit(Blog.PAGE).mapToObj(this::get).toList();
  }

  private boolean isFollowed(long id) {
    return author(id) < FOLLOWED.size();
  }

  /* However few the articles are, some authors are not followed. */
  private long author(long place) {
    return place % Math.max(count / PER_AUTHOR, 2 * FOLLOWED.size());
  }

  /** Up to three. A few tags are common, and most are rare. */
  private List<String> tags(long id) {
    return new SplittableRandom(seed + id)
        .doubles(3)
        .mapToObj(share -> "t" + (int) StrictMath.pow(TAGS, share))
        .distinct()
        .toList();
  }
}
