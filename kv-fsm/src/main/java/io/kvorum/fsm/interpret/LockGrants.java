// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.api.internal.lock.LockKeys.Waiter;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.lock.StepResult.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Seats and tickets are keys of the store, in the form of release 0.2. So a
 * guard is a plain read, a waiter is woken by a plain watch, and holders that still use
 * transactions exclude the holders that the log manages.
 *
 * The queue is read from the attachments, which are ordered as the tickets are. A busy queue leaves
 * many deleted records, so each scan begins at the queueFrom of a seat. Only an unsettled lock is
 * scanned from its beginning: any other lock with a free seat has no queue (T13).
 */

/** Gives the seats of locks to claims, in the order of their tickets, within one commit. */
final class LockGrants {

  /** How soon an unsettled lock is checked again. */
  static final long POLL_MILLIS = 200;

  private static final byte[] NOTHING = {};

  private final RaftBatch batch;
  private final DueRecords due;
  private final LeaseCommit commit;

  LockGrants(RaftBatch batch, DueRecords due, LeaseCommit commit) {
    this.batch = batch;
    this.due = due;
    this.commit = commit;
  }

  // ---- steps ---------------------------------------------------------------------------------

  /** The state of a claim that the lease keeps already. */
  static StepResult stateOf(Attachment claim) {
    SeatKey seat = SeatKey.decode(claim.key());
    Ticket ticket = Ticket.decode(claim.key());
    if (seat != null) {
      return StepResult.held(claim.entry(), seat.number(), claim.commitTs());
    }
    return ticket == null
        ? StepResult.invalid(claim.entry(), "the entry is an announcement")
        : StepResult.waiting(claim.entry(), ticket.since());
  }

  /**
   * Acquires for a claim that the lease does not keep yet. The claim may have a seat or ticket of
   * its own.
   */
  StepResult acquire(LeaseRecord lease, LeaseStep.Acquire step) {
    String lock = step.lock();
    List<Attachment> attached = commit.attachments(LockKeys.seats(lock), step.permits());
    if (!attached.isEmpty() && attached.get(0).permits() != step.permits()) {
      return StepResult.invalid(
          step.entry(),
          "\""
              + lock
              + "\" is in use with "
              + attached.get(0).permits()
              + " permits, not "
              + step.permits()
              + "; name the same number in every call");
    }
    boolean hasQueue = batch.getRecord(unsettledKey(lock)) != null && !serveQueue(lock);
    Seats seats = new Seats(lock, step.permits());
    byte[] ticket = new Ticket(lock, step.since(), step.entry()).encode();
    boolean hasTicket = step.since() != 0 && commit.get(ticket) != null;
    if (hasTicket && commit.isLocked(ticket)) {
      return StepResult.of(step.entry(), Kind.LOCKED);
    }
    int own = seats.ownedBy(step.entry());
    int number = own >= 0 || hasQueue ? own : seats.firstFree();
    if (number >= 0) {
      byte[] key = new SeatKey(lock, number).encode();
      if (commit.isLocked(key)) {
        return StepResult.of(step.entry(), Kind.LOCKED);
      } else if (hasTicket) {
        commit.delete(ticket);
      }
      long queueFrom = own >= 0 ? seats.queueFrom() : commit.now();
      byte[] seat = new Seat(step.entry(), step.holder(), queueFrom).encode();
      commit.attach(key, seat, lease, step.entry(), step.permits());
      return StepResult.held(step.entry(), number, commit.now());
    } else if (!step.waits()) {
      return StepResult.of(step.entry(), Kind.BUSY);
    }
    boolean keepsPlace =
        hasTicket && step.since() >= seats.queueFrom() && step.since() <= commit.now();
    long since = keepsPlace ? step.since() : commit.now();
    byte[] place = new Ticket(lock, since, step.entry()).encode();
    if (commit.isLocked(place)) {
      return StepResult.of(step.entry(), Kind.LOCKED);
    } else if (hasTicket) {
      commit.delete(ticket);
    }
    byte[] waiter = new Waiter(step.holder(), lease.timeToLiveMillis).encode();
    commit.attach(place, waiter, lease, step.entry(), step.permits());
    if (attached.size() < step.permits()) {
      unsettle(lock); // no lease tells when the other seats are free
    }
    return StepResult.waiting(step.entry(), since);
  }

  /** Attaches a seat that the lease does not keep yet. */
  StepResult keep(LeaseRecord lease, LeaseStep.Keep step) {
    byte[] key = new SeatKey(step.lock(), step.seat()).encode();
    Seat seat = Seat.decode(commit.get(key));
    if (seat == null || !seat.owner().equals(step.entry())) {
      return StepResult.of(step.entry(), Kind.LOST);
    } else if (commit.isLocked(key)) {
      return StepResult.of(step.entry(), Kind.LOCKED);
    }
    long queueFrom = Math.min(seat.queueFrom(), commit.now());
    byte[] value = new Seat(seat.owner(), seat.holder(), queueFrom).encode();
    commit.attach(key, value, lease, step.entry(), step.permits());
    return StepResult.held(step.entry(), step.seat(), commit.now());
  }

  /** Releases a claim that the lease does not keep: its seat and ticket need not wait to expire. */
  StepResult release(LeaseStep.Release step) {
    List<byte[]> keys = new ArrayList<>();
    byte[] ticket = new Ticket(step.lock(), step.since(), step.entry()).encode();
    if (step.since() != 0 && commit.get(ticket) != null) {
      keys.add(ticket);
    }
    int own = new Seats(step.lock(), step.permits()).ownedBy(step.entry());
    if (own >= 0) {
      keys.add(new SeatKey(step.lock(), own).encode());
    }
    keys.removeIf(key -> commit.attachment(key) != null); // an earlier lease of the owner has it
    if (keys.stream().anyMatch(commit::isLocked)) {
      return StepResult.of(step.entry(), Kind.LOCKED);
    }
    keys.forEach(commit::delete);
    if (own >= 0 && batch.getRecord(unsettledKey(step.lock())) != null) {
      var _ = serveQueue(step.lock());
    }
    return StepResult.of(step.entry(), Kind.DONE);
  }

  /** Deletes an attached seat or ticket that is not locked. A seat goes to the next claim. */
  void free(Attachment claim) {
    SeatKey key = SeatKey.decode(claim.key());
    Seat seat = key == null ? null : Seat.decode(commit.get(claim.key()));
    commit.detach(claim);
    commit.delete(claim.key());
    if (key != null) {
      boolean isSettled = batch.getRecord(unsettledKey(key.lock())) == null;
      Attachment next = firstTicket(key.lock(), seat != null && isSettled ? seat.queueFrom() : 0);
      if (next != null && !handOver(key, next)) {
        unsettle(key.lock());
      }
    }
  }

  // ---- the queue -----------------------------------------------------------------------------

  private @Nullable Attachment firstTicket(String lock, long from) {
    List<Attachment> first = commit.attachments(LockKeys.queue(lock, from), 1);
    return first.isEmpty() ? null : first.get(0);
  }

  /* False if the claim cannot have the seat now. */
  private boolean handOver(SeatKey seatKey, Attachment next) {
    byte[] key = seatKey.encode();
    LeaseRecord lease = commit.leaseOf(next);
    Ticket ticket = Ticket.decode(next.key());
    Waiter waiter = Waiter.decode(commit.get(next.key()));
    if (ticket == null
        || waiter == null
        || seatKey.number() >= next.permits()
        || lease.hasEnded()
        || commit.isLocked(key)
        || commit.isLocked(next.key())) {
      return false;
    }
    commit.detach(next);
    commit.delete(next.key());
    byte[] seat = new Seat(next.entry(), waiter.holder(), ticket.since()).encode();
    commit.attach(key, seat, lease, next.entry(), next.permits());
    lease.notice(StepResult.held(next.entry(), seatKey.number(), commit.now()));
    return true;
  }

  /* Gives all free seats to the queue; true if the queue is empty then. */
  private boolean serveQueue(String lock) {
    Attachment next = firstTicket(lock, 0);
    while (next != null) {
      int free = new Seats(lock, next.permits()).firstFree();
      if (free < 0 || !handOver(new SeatKey(lock, free), next)) {
        return false;
      }
      next = firstTicket(lock, 0);
    }
    return true;
  }

  // ---- unsettled locks -----------------------------------------------------------------------

  private static byte[] unsettledKey(String lock) {
    return RecordKeys.lock(RecordKeys.UNSETTLED_LOCK, new SeatKey(lock, 0).encode());
  }

  /** Schedules a check of the lock soon, and again until each release serves its queue. */
  void unsettle(String lock) {
    byte[] record = unsettledKey(lock);
    if (batch.getRecord(record) == null) {
      batch.putRecord(record, NOTHING);
      due.add(LogTime.after(commit.now(), POLL_MILLIS), record);
    }
  }

  /** Checks an unsettled lock that is due. */
  void settle(byte[] record) {
    batch.deleteRecord(record);
    SeatKey key = SeatKey.decode(RecordKeys.userKeyOfLock(record));
    if (key != null && !serveQueue(key.lock())) {
      Attachment next = firstTicket(key.lock(), 0);
      KeyRange seats = LockKeys.seats(key.lock());
      if (next != null && commit.attachments(seats, next.permits()).size() < next.permits()) {
        unsettle(key.lock());
      }
    }
  }

  /** The seats of one lock, as they are now. */
  private final class Seats {

    /** Bytes that are no seat keep their place until they are deleted. */
    private static final Seat FOREIGN = new Seat(new UUID(0, 1), "", 0);

    private static final Seat ABSENT = new Seat(LockKeys.NO_OWNER, "", 0);

    private final List<Seat> all = new ArrayList<>();

    Seats(String lock, int permits) {
      for (int i = 0; i < permits; i++) {
        byte[] value = commit.get(new SeatKey(lock, i).encode());
        Seat seat = value == null ? ABSENT : Seat.decode(value);
        all.add(seat == null ? FOREIGN : seat);
      }
    }

    /** -1 for none. */
    int ownedBy(UUID owner) {
      for (int i = 0; i < all.size(); i++) {
        if (all.get(i).owner().equals(owner)) {
          return i;
        }
      }
      return -1;
    }

    int firstFree() {
      return ownedBy(LockKeys.NO_OWNER);
    }

    /** At most the time of this commit, regardless of the bytes that a user has written. */
    long queueFrom() {
      return Math.min(commit.now(), all.stream().mapToLong(Seat::queueFrom).max().orElse(0));
    }
  }
}
