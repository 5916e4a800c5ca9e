// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.object;
import static java.util.Objects.requireNonNullElse;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.KvPage;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.locks.LockClaims;
import io.kvorum.cli.text.Advice;
import io.kvorum.raft.internal.tools.Problems;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.Schemas;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The problems, backups and locks of the cluster. */
record ClusterViews(Connection connection, Supplier<Advice> advice) {
  /** Bounds the reads of a page: a seat may be free. */
  private static final int MAX_SEATS = 2_000;

  private static final int MAX_WAITERS = 200;

  /** Without a place, the page links the nodes that the text names. */
  private record Problem(String text, boolean isCritical, @Nullable Object place) {
    Object describe(Advice advice) {
      return object()
          .with(
              "parts",
              CommandText.split(advice.completed(text)).stream()
                  .map(part -> Answers.text(part, Answers.FULL))
                  .toList())
          .with("isCritical", isCritical)
          .with("place", place);
    }
  }

  Object diagnosis() {
    Problems found = connection.admin().problems();
    List<Problem> problems = new ArrayList<>();
    for (String text : found.diagnosis().problems()) {
      problems.add(new Problem(text, found.isCritical(text), place(found.area(text))));
    }
    String doubt = "";
    try {
      Findings findings = new Findings(connection.schemas());
      Schemas.Search search = findings.search();
      doubt = search.isComplete() ? "" : Findings.UNSEARCHED;
      List<Description> all = search.found();
      for (Findings.Finding each :
          findings.find(all, Instant.ofEpochMilli(connection.member().millis()))) {
        boolean isQueue =
            all.stream().anyMatch(one -> one.isQueue() && one.name().equals(each.name()));
        problems.add(ofRecords(each, isQueue));
      }
    } catch (KvException e) {
      problems.add(
          new Problem("Tables and queues could not be examined: " + e.getMessage(), false, null));
    }
    Advice present = advice.get();
    return object()
        .with("problems", Answers.list(problems, true, problem -> problem.describe(present)))
        .with("unsearched", doubt)
        .with("backups", found.diagnosis().facts());
  }

  private static @Nullable Object place(Problems.Area area) {
    return switch (area) {
      case BACKUPS -> place("Backups", "cluster", Map.of("section", "backups"));
      case LOCKS -> place("Locks", "cluster", Map.of("section", "locks"));
      case DATA -> place("Data", "data", Map.of());
      case OTHER -> null;
    };
  }

  private static Problem ofRecords(Findings.Finding finding, boolean isQueue) {
    String name = finding.name();
    Map<String, String> query =
        finding.kind() == Findings.Kind.DEAD_LETTERS
            ? Map.of("queue", name, "state", "dead")
            : Map.of(isQueue ? "queue" : "table", name);
    return new Problem(
        finding.text(),
        finding.kind() == Findings.Kind.CLOSED,
        place(name, isQueue ? "queue" : "rows", query));
  }

  private static Object place(String label, String view, Map<String, String> query) {
    return object().with("label", label).with("view", view).with("query", query);
  }

  /** The holders of one page of locks, and their first waiters. */
  Object locks(Query query) {
    String prefix = Codec.utf8().decode(query.prefix());
    String from = Codec.utf8().decode(requireNonNullElse(query.page().start(), new byte[0]));
    ReadOptions at = Snapshot.newest(connection.kv(), LockKeys.ALL).options();
    LockClaims claims = new LockClaims(prefix);
    String next = addHolders(from, prefix, at, claims);
    byte[] end = next == null ? LockKeys.TICKETS.end() : LockKeys.queue(next, 0).start();
    boolean isCut =
        addWaiters(KeyRange.of(LockKeys.queue(from, 0).start(), end), prefix, at, claims);
    return Answers.page(
            new KvPage<>(
                claims.withProcesses(connection.member()),
                next == null ? null : Query.refOf(Codec.utf8().encode(next))),
            claim ->
                object()
                    .with("lock", Literal.of(claim.lock(), Answers.FULL))
                    .with("holder", Literal.of(claim.holder(), Answers.BRIEF))
                    .with("process", Answers.text(claim.process(), Answers.BRIEF))
                    .with("holds", claim.holds())
                    .with("since", claim.since() == 0 ? null : claim.time()))
        .with("isCut", isCut);
  }

  /** Returns the first lock of the next page, if there is one. A page splits no semaphore. */
  private @Nullable String addHolders(
      String from, String prefix, ReadOptions at, LockClaims claims) {
    KeyRange seats = KeyRange.of(LockKeys.seats(from).start(), LockKeys.SEATS.end());
    try (MvccCursor cursor = connection.kv().openCursor(seats, at)) {
      String last = from;
      for (int keys = 0; cursor.next(); keys++) {
        SeatKey seat = SeatKey.decode(cursor.key());
        String lock = seat == null ? last : seat.lock();
        if (!lock.startsWith(prefix)) {
          break;
        } else if (!lock.equals(last)
            && (claims.holders().size() >= Answers.PAGE_ITEMS || keys >= MAX_SEATS)) {
          return lock;
        }
        last = lock;
        claims.visitAt(cursor, cursor.expireAt());
      }
      return null;
    }
  }

  /** Returns whether there are more. */
  private boolean addWaiters(KeyRange tickets, String prefix, ReadOptions at, LockClaims claims) {
    try (MvccCursor cursor = connection.kv().openCursor(tickets, at)) {
      for (int keys = 0; cursor.next(); keys++) {
        Ticket waiter = Ticket.decode(cursor.key());
        if (waiter != null && !waiter.lock().startsWith(prefix)) {
          break;
        } else if (keys == MAX_WAITERS) {
          return true;
        }
        claims.visitAt(cursor, cursor.expireAt());
      }
      return false;
    }
  }
}
