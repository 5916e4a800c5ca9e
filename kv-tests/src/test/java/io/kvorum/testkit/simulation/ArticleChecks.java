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
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Compares the answers of a table of {@link Articles} with its rows, in one snapshot. */
final class ArticleChecks {

  private static final Comparator<Article> BY_REVISION =
      Comparator.comparing(Article::revision).thenComparing(Article::id);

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
            .filter(other -> other.id() != row.id() && other.title().equals(row.title()))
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
    rows.forEach(
        row ->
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
    switch (random.nextInt(3)) {
      case 0 ->
          check("titles", by("title"), rows.stream().sorted(Comparator.comparing(Article::title)));
      case 1 ->
          check(
              "authors",
              by("author"),
              rows.stream()
                  .sorted(Comparator.comparing(Article::author).thenComparing(BY_REVISION)));
      default ->
          check(
              "author " + author,
              by("author").under(author),
              rows.stream().filter(row -> row.author().equals(author)).sorted(BY_REVISION));
    }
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
    compare("the pages of " + name, expected, AnyCall.pagesOf(listing, () -> random.nextInt(2, 6)));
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
