// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.locks;

import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.api.internal.lock.LockKeys.Waiter;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.fsm.interpret.LogTime;
import java.time.Instant;
import java.util.Comparator;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A holder or a waiter.
 *
 * @param seat -1 for a waiter
 * @param since the timestamp of a waiter's ticket, or of a holder's seat; 0 if it is unknown
 * @param process the host and process that have made the claim; null if they are unknown
 */
public record LockClaim(
    String lock, int seat, long since, String holder, UUID id, @Nullable String process) {

  /** By lock, the holders first. */
  static final Comparator<LockClaim> ORDER =
      Comparator.comparing(LockClaim::lock).thenComparing(claim -> !claim.holds());

  /** The claim at a cursor; null if its entry is none. */
  static @Nullable LockClaim at(MvccCursor cursor, long expireAt) {
    // A seat with a time to live is written again at each renewal.
    boolean isOfLease = expireAt == 0 || expireAt == -2;
    return of(cursor.entry(), isOfLease ? cursor.commitTs() : 0);
  }

  static @Nullable LockClaim of(KeyValue entry, long heldSince) {
    byte[] value = entry.isLarge() ? null : entry.value();
    SeatKey key = SeatKey.decode(entry.key());
    Seat seat = Seat.decode(value);
    if (key != null && seat != null && !seat.isFree()) {
      return new LockClaim(key.lock(), key.number(), heldSince, seat.holder(), seat.owner(), null);
    }
    Ticket ticket = Ticket.decode(entry.key());
    Waiter waiter = Waiter.decode(value);
    return ticket == null || waiter == null
        ? null
        : new LockClaim(ticket.lock(), -1, ticket.since(), waiter.holder(), ticket.id(), null);
  }

  LockClaim from(@Nullable String process) {
    return new LockClaim(lock, seat, since, holder, id, process);
  }

  byte[] key() {
    return holds() ? new SeatKey(lock, seat).encode() : new Ticket(lock, since, id).encode();
  }

  public boolean holds() {
    return seat >= 0;
  }

  public String time() {
    return since == 0 ? "unknown" : Instant.ofEpochMilli(LogTime.millisOf(since)).toString();
  }

  /* Scripts match the plain line of a holder to its end. */
  String line(boolean withSince, boolean withProcess) {
    return line(false)
        + (withSince && holds() ? " since " + time() : "")
        + (withProcess ? '\t' + (process == null ? "-" : Shown.text(process)) : "");
  }

  String line(boolean json) {
    String time = time();
    if (json) {
      JsonObject line =
          new JsonObject().with("lock", lock).with("state", holds() ? "holds" : "waits");
      return (holds()
              ? line.with("permit", seat).with("held_since", time)
              : line.with("since", time))
          .with("holder", holder)
          .with("process", process)
          .toString();
    }
    String state = holds() ? "holds permit " + seat : "waits since " + time;
    return Shown.text(lock) + '\t' + (holder.isEmpty() ? "-" : Shown.text(holder)) + '\t' + state;
  }
}
