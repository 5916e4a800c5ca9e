// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Transaction;
import io.kvorum.records.Table;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;

/**
 * A table whose rows expire, and which gains indexes meanwhile. Its listings agree with its rows,
 * at one timestamp or in a transaction that has just written. A title is taken exactly while its
 * row lives. One row never ends, and all callers see each revision of it at once.
 */
final class Articles implements Workload {

  record Article(
      int id, String title, String author, List<String> tags, boolean expires, int revision) {
    Article revised(String newAuthor, boolean isToExpire) {
      return new Article(id, title, newAuthor, tags, isToExpire, revision + 1);
    }
  }

  static final List<String> AUTHORS = List.of("", "ann", "anna");

  static final List<String> TAGS = List.of("a", "ab", "b", "c");

  private static final KeyRange RANGE = KeyRange.prefix(Latin.bytes("art/"));
  private static final Article PINNED = new Article(0, "Pinned", "editor", List.of(), false, 0);
  private static final int ROWS = 9;
  private static final int WRITES_BEFORE_INDEX = 2;

  /** Bounds the cost: at a client, an action takes dozens of requests. */
  private static final int ACTIONS_A_SECOND = 4;

  private final Load load;
  private final Slots slots = new Slots(4);

  /** If so, an index entry may expire before or after its row. */
  private final boolean maySplit;

  private int actions;
  private int writes;
  private int revision;

  Articles(Load load) {
    this.load = load;
    this.maySplit = load.maySplitAnywhere || load.random.nextInt(3) == 0;
  }

  @Override
  public List<String> borders() {
    return maySplit ? List.of("art/", "art/row/", "art0") : List.of("art/", "art0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    boolean isDue = actions < ACTIONS_A_SECOND * load.kernel.nanos() / Load.SECOND;
    if (isDue && load.isDataKept()) { // a recovery may lose the schema
      slots.offer(() -> {
        actions++;
        switch (load.random.nextInt(6)) {
          case 0 -> revise(session);
          case 1, 2 -> list(session);
          default -> transact(session);
        }
      });
    }
  }

  @Override
  public void judge(Session session) {
    if (load.isDataKept()) {
      for (int i = 0; i < 4; i++) {
        transact(session);
        list(session);
      }
      removeInSteps(session);
    }
  }

  private void transact(Session session) {
    boolean lists = writes >= WRITES_BEFORE_INDEX && load.random.nextBoolean();
    Table<Integer, Article> table = open(session, lists);
    long script = load.random.nextLong();
    Function<Transaction, List<String>> body =
        tx -> {
          Random random = new Random(script);
          ArticleChecks checks =
              new ArticleChecks(table.in(tx), listing -> listing, maySplit, random);
          for (int i = random.nextInt(1, 6); i > 0; i--) {
            write(table.in(tx), random, checks);
          }
          if (lists && random.nextInt(4) == 0) {
            checks.removeSome();
          }
          checks.expiries(tx);
          if (lists) {
            checks.listings();
          }
          return checks.flaws;
        };
    List<String> flaws = session.guarded("transact on a table", () -> session.kv().transact(body));
    load.check(flaws.isEmpty(), flaws::toString);
    writes++;
  }

  private static void write(Table<Integer, Article> table, Random random, ArticleChecks checks) {
    int id = random.nextInt(1, ROWS);
    String author = AUTHORS.get(random.nextInt(AUTHORS.size()));
    Duration life = Duration.ofMillis(List.of(50, 500, 3_000, 60_000).get(random.nextInt(4)));
    String title = (random.nextBoolean() ? "t" : "T") + random.nextInt(2 * ROWS);
    List<String> tags = random.ints(random.nextInt(4), 0, TAGS.size()).mapToObj(TAGS::get).toList();
    Article row = new Article(id, title, author, tags, random.nextBoolean(), 0);
    switch (random.nextInt(9)) {
      case 0 -> table.remove(id);
      case 1, 2 -> table.update(id, old -> old.revised(author, old.expires()));
      case 3 -> {
        table.update(id, old -> old.revised(old.author(), true));
        table.expireAfter(id, life);
      }
      case 4 -> { // only the expiry changes in its index entries
        checks.put(new Article(id, title, author, tags, true, 0), Duration.ofMillis(50));
        checks.put(new Article(id, title, author, tags, false, 0), life);
      }
      default -> checks.put(row, life);
    }
  }

  private void list(Session session) {
    if (writes < WRITES_BEFORE_INDEX) {
      return;
    }
    Table<Integer, Article> table = open(session, true);
    ReadOptions at =
        ReadOptions.at(
            new AnyCall(session, load.random).readTimestamp(RANGE, ReadOptions.linearizable()));
    ArticleChecks checks =
        new ArticleChecks(table, listing -> listing.with(at), maySplit, load.random);
    List<String> flaws =
        session.guarded(
            "list a table",
            () -> {
              checks.listings();
              return checks.flaws;
            });
    load.check(flaws.isEmpty(), () -> at + ": " + flaws);
  }

  /* Nobody else writes any more, but a write in doubt may still arrive. */
  private void removeInSteps(Session session) {
    Table<Integer, Article> table = open(session, true);
    KvListing<Article> lasting =
        table.entries().map(KvEntry::getValue).filter(row -> !row.expires());
    List<Article> before = lasting.stream().toList();
    var _ = table.entriesBy("author").underAny(AUTHORS).removeAll();
    List<Article> left =
        lasting.stream().filter(row -> row.id != PINNED.id && before.contains(row)).toList();
    load.check(left.isEmpty(), () -> "removeAll has left " + left);
    readPinned(session);
    transact(session);
  }

  private void revise(Session session) {
    Table<Integer, Article> table = open(session, false);
    int written =
        session.call(
            "transact on a table",
            kv ->
                kv.transact(tx -> {
                  Article next =
                      Objects.requireNonNullElse(table.in(tx).get(PINNED.id), PINNED)
                          .revised(PINNED.author, false);
                  table.in(tx).put(next);
                  return next.revision;
                }));
    revision = Math.max(revision, written);
    load.everywhere(this::readPinned);
  }

  private void readPinned(Session session) {
    Table<Integer, Article> table = open(session, false);
    KvListing<Article> byTitle =
        table.entriesBy("title").under(PINNED.title).map(KvEntry::getValue);
    int least = revision;
    int way = load.random.nextInt(4);
    Article found =
        session.guarded(
            "read a row",
            () ->
                switch (way) {
                  case 0 -> table.get(PINNED.id);
                  case 1 -> table.getBy("title", "pINNED");
                  case 2 -> byTitle.first();
                  default -> byTitle.stream().findFirst().orElse(null);
                });
    load.check(
        Objects.requireNonNullElse(found, PINNED).revision >= least,
        () -> "after revision " + least + ", a read of kind " + way + " finds " + found);
  }

  private Table<Integer, Article> open(Session session, boolean hasAllIndexes) {
    Table.Builder<Integer, Article> first =
        Table.builder("art", Article.class, "id", Integer.class)
            .uniqueIndex("title", "lower(title)");
    Table.Builder<Integer, Article> builder =
        hasAllIndexes
            ? first.index("author", "author", "revision").index("tag", "tags[]", "revision")
            : first;
    return session.kept(
        "articles " + hasAllIndexes,
        () ->
            session.guarded(
                "open a table", () -> builder.open(session.kv(), Session.LONG_TIMEOUT)));
  }
}
