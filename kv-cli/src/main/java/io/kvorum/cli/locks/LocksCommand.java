// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.locks;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.LockKeys;
import io.kvorum.api.internal.LockKeys.Seat;
import io.kvorum.api.internal.LockKeys.SeatKey;
import io.kvorum.api.internal.LockKeys.Ticket;
import io.kvorum.api.internal.LockKeys.Waiter;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.Written;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv locks}: lists holders and waiters, and forces a release. */
@Command(
    name = "locks",
    mixinStandardHelpOptions = true,
    description = "Lists the holders and waiters of locks, or forces a release.")
public final class LocksCommand {

  @Spec private @Nullable CommandSpec spec;

  /**
   * A holder or a waiter.
   *
   * @param seat -1 for a waiter
   * @param since the timestamp of a waiter's ticket, or of a holder's seat; 0 if it is unknown
   */
  private record Claim(String lock, int seat, long since, String holder) {

    static @Nullable Claim of(KeyValue entry, long heldSince) {
      byte[] value = entry.isLarge() ? null : entry.value();
      SeatKey key = SeatKey.decode(entry.key());
      Seat seat = Seat.decode(value);
      if (key != null && seat != null && !seat.isFree()) {
        return new Claim(key.lock(), key.number(), heldSince, seat.holder());
      }
      Ticket ticket = Ticket.decode(entry.key());
      Waiter waiter = Waiter.decode(value);
      return ticket == null || waiter == null
          ? null
          : new Claim(ticket.lock(), -1, ticket.since(), waiter.holder());
    }

    boolean holds() {
      return seat >= 0;
    }

    private String time() {
      return since == 0 ? "unknown" : Instant.ofEpochMilli(LogTime.millisOf(since)).toString();
    }

    /* Scripts match the plain line of a holder to its end. */
    String lineWithSince() {
      return line(false) + (holds() ? " since " + time() : "");
    }

    String line(boolean json) {
      String time = time();
      if (json) {
        JsonObject line =
            new JsonObject().put("lock", lock).put("state", holds() ? "holds" : "waits");
        return (holds()
                ? line.put("permit", seat).put("held_since", time)
                : line.put("since", time))
            .put("holder", holder)
            .toString();
      }
      String state = holds() ? "holds permit " + seat : "waits since " + time;
      return Shown.text(lock) + '\t' + (holder.isEmpty() ? "-" : Shown.text(holder)) + '\t' + state;
    }
  }

  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      description = "Prints each lock's holders, then its waiters in their order.",
      footer = {"", "A holder is named by its node, or by its candidate in an election."})
  void list(
      @Mixin KeySpaceOptions keySpace,
      @Option(
              names = "--prefix",
              paramLabel = "TEXT",
              defaultValue = "",
              description = "only locks whose name begins so")
          String prefix,
      @Option(names = "--since", description = "also print since when each holder has its lock")
          boolean since,
      @Option(names = "--json", description = "print a line of JSON for each") boolean json) {
    String start = name(prefix);
    Terminal terminal = Terminal.of(spec);
    try (KeySpace from = keySpace.toRead()) {
      List<Claim> claims = claims(from, LockKeys.ALL, start);
      claims.sort(Comparator.comparing(Claim::lock).thenComparing(claim -> !claim.holds()));
      claims.forEach(
          claim -> terminal.print(since && !json ? claim.lineWithSince() : claim.line(json)));
      if (claims.isEmpty()) {
        terminal.say("this group has no such locks");
      }
    }
  }

  @Command(
      name = "release",
      mixinStandardHelpOptions = true,
      description = "Frees a lock by force. Guarded writes of its holder are refused from then on.",
      footer = {"", "Exit code: 0 done, 1 it was free or it failed, 2 the options cannot be used."})
  int release(
      @Mixin KeySpaceOptions keySpace,
      @Parameters(paramLabel = "NAME", description = "the lock, as list prints it") String shown,
      @Option(
              names = "--permit",
              paramLabel = "N",
              description = "only this permit of a semaphore; default: all")
          @Nullable Integer permit) {
    if (permit != null && (permit < 0 || permit >= LockKeys.MOST_PERMITS)) {
      throw new InvalidInputException(
          "--permit is " + permit + ", allowed are 0 to " + (LockKeys.MOST_PERMITS - 1));
    }
    String lock = name(shown);
    Terminal terminal = Terminal.of(spec);
    try (KeySpace store = keySpace.toWrite()) {
      List<Claim> holders = claims(store, LockKeys.seats(lock), lock);
      holders.removeIf(holder -> permit != null && holder.seat() != permit);
      if (holders.isEmpty()) {
        terminal.say("\"" + Shown.text(lock) + "\" has no such holder in this group");
        return 1;
      }
      List<Mutation> deletes =
          holders.stream()
              .map(holder -> Mutation.delete(new SeatKey(lock, holder.seat()).encode()))
              .toList();
      AuditEvent event =
          AuditEvent.of("release-lock", Origin.here())
              .with("lock", lock)
              .with("holders", String.join(",", holders.stream().map(Claim::holder).toList()));
      Commit unused = Written.audited(store, event, deletes);
      holders.forEach(holder -> terminal.print("released: " + holder.line(false)));
      return 0;
    }
  }

  private static String name(String shown) {
    try {
      return new String(Shown.read(shown), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException("the name of the lock: " + e.getMessage());
    }
  }

  private static List<Claim> claims(KeySpace from, KeyRange keys, String prefix) {
    List<Claim> claims = new ArrayList<>();
    from.forEach(
        keys,
        false,
        new KeySpace.Visitor() {
          /* A seat with a time to live is written again at each renewal. */
          @Override
          public boolean visitAt(MvccCursor cursor, long expireAt) {
            boolean isOfLease = expireAt == 0 || expireAt == -2;
            return add(Claim.of(cursor.entry(), isOfLease ? cursor.commitTs() : 0));
          }

          @Override
          public boolean visit(KeyValue entry, long expireAt) {
            return add(Claim.of(entry, 0));
          }

          private boolean add(@Nullable Claim claim) {
            if (claim != null && claim.lock().startsWith(prefix)) {
              claims.add(claim);
            }
            return true;
          }
        });
    return claims;
  }
}
