// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.Transaction;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.Articles.Article;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Compares the answers of a table of {@link Articles} with its rows, in one snapshot. */
final class ArticleChecks {

  private static final Comparator<Article> BY_REVISION =
      Comparator.comparingInt(Article::revision).thenComparingInt(Article::id);

  /** A run that is thrown away may see several moments, so its flaws count only at the end. */
  final List<String> flaws = new ArrayList<>();

  private final Table<Integer, Article> table;
  private final UnaryOperator<KvListing<Article>> atSnapshot;
  private final boolean maySplit;
  private final Random random;

  /**
   * @param maySplit whether an index entry may expire before or after its row
   */
  ArticleChecks(
      Table<Integer, Article> table,
      UnaryOperator<KvListing<Article>> atSnapshot,
      boolean maySplit,
      Random random) {
    this.table = table;
    this.atSnapshot = atSnapshot;
    this.maySplit = maySplit;
    this.random = random;
  }

  /** Puts a row, which must fail exactly if another row has its title. */
  void put(Article row, Duration life) {
    List<Article> rivals =
        rows().stream()
            .filter(other -> other.id() != row.id() && other.title().equalsIgnoreCase(row.title()))
            .toList();
    try {
      if (row.expires()) {
        table.put(row, life);
      } else {
        table.put(row);
      }
      compare(
          "the rivals of " + row, List.of(), rivals.stream().filter(this::mustBeIndexed).toList());
    } catch (DuplicateKeyException e) {
      compare("a rival of the refused " + row, true, !rivals.isEmpty());
    }
  }

  /** Each write has set, kept or cleared the expiry, and no index entry has outlived its row. */
  void expiries(Transaction tx) {
    List<Article> rows = rows();
    rows.forEach(row ->
        compare("the expiry of " + row, row.expires(), table.expiryOf(row.id()).isPresent()));
    if (!maySplit) {
      compare(
          "the entries of titles",
          rows.size(),
          tx.scan(KeyRange.prefix(Latin.bytes("art/index/1/")), 100).size());
    }
  }

  void listings() {
    List<Article> rows = rows();
    String author = Articles.AUTHORS.get(random.nextInt(Articles.AUTHORS.size()));
    List<String> tags = someOf(Articles.TAGS);
    List<String> authors = someOf(Articles.AUTHORS);
    if (rows.stream().allMatch(this::mustBeIndexed)) {
      counts(rows);
    }
    switch (random.nextInt(7)) {
      case 0 ->
          check(
              "titles",
              by("title"),
              rows.stream()
                  .sorted(Comparator.comparing(Article::title, String.CASE_INSENSITIVE_ORDER)));
      case 1 ->
          check(
              "authors",
              by("author"),
              rows.stream()
                  .sorted(Comparator.comparing(Article::author).thenComparing(BY_REVISION)));
      case 2 ->
          check("rows", atSnapshot.apply(table.entries().map(KvEntry::getValue)), rows.stream());
      case 3 ->
          check(
              "tags " + tags,
              by("tag").underAny(tags),
              rows.stream()
                  .filter(row -> !Collections.disjoint(row.tags(), tags))
                  .sorted(BY_REVISION));
      case 4 ->
          check(
              "authors " + authors,
              by("author").underAny(authors),
              rows.stream().filter(row -> authors.contains(row.author())).sorted(BY_REVISION));
      case 5 ->
          check(
              "a filter",
              by("tag").under("a").filter(ArticleChecks::isOdd),
              rows.stream()
                  .filter(row -> row.tags().contains("a") && isOdd(row))
                  .sorted(BY_REVISION));
      default ->
          check(
              "author " + author,
              by("author").under(author),
              rows.stream().filter(row -> row.author().equals(author)).sorted(BY_REVISION));
    }
  }

  void removeSome() {
    List<String> tags = someOf(Articles.TAGS);
    KvListing<Article> tagged = by("tag").underAny(tags);
    KvListing<Article> doomed =
        random.nextBoolean() ? tagged.skip(1) : tagged.filter(ArticleChecks::isOdd);
    List<Article> listed = doomed.stream().toList();
    List<Article> others = rows().stream().filter(row -> !listed.contains(row)).toList();
    compare("removeAll of " + listed, (long) listed.size(), doomed.removeAll());
    compare("the rows after removeAll", others, rows());
  }

  private void counts(List<Article> rows) {
    Map<String, Long> uses = new TreeMap<>();
    rows.stream()
        .flatMap(row -> row.tags().stream().distinct())
        .forEach(tag -> uses.merge(tag, 1L, Long::sum));
    compare(
        "the counts of tags", List.copyOf(uses.entrySet()), by("tag").counts().stream().toList());
  }

  private void check(String name, KvListing<Article> rising, Stream<Article> rows) {
    boolean isReversed = random.nextBoolean();
    KvListing<Article> listing = isReversed ? rising.reverse() : rising;
    List<Article> found = listing.stream().toList();
    List<Article> expected =
        new ArrayList<>(rows.filter(row -> mustBeIndexed(row) || found.contains(row)).toList());
    if (isReversed) {
      Collections.reverse(expected);
    }
    compare("the stream of " + name, expected, found);
    compare("the count of " + name, (long) expected.size(), listing.count());
    int skipped = random.nextInt(3);
    compare(
        "the pages of " + name + " after " + skipped,
        expected.stream().skip(skipped).toList(),
        AnyCall.pagesOf(listing.skip(skipped), () -> random.nextInt(1, 5)));
  }

  private List<String> someOf(List<String> values) {
    return values.stream().filter(value -> random.nextInt(3) > 0).toList();
  }

  private static boolean isOdd(Article row) {
    return row.id() % 2 == 1;
  }

  private boolean mustBeIndexed(Article row) {
    return !maySplit || !row.expires();
  }

  private List<Article> rows() {
    return atSnapshot.apply(table.entries().map(KvEntry::getValue)).stream().toList();
  }

  private KvListing<Article> by(String index) {
    return atSnapshot.apply(table.entriesBy(index).map(KvEntry::getValue));
  }

  private void compare(String what, Object expected, Object found) {
    if (!expected.equals(found)) {
      flaws.add(what + ": " + found + ", and not " + expected);
    }
  }
}
