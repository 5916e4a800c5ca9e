// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.api.internal.lock.LockKeys.Waiter;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.lock.StepResult.Kind;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. These locks run as transactions, on the keys that the state machine uses too.
 *
 * A busy queue leaves many deleted keys behind, which the store keeps for its retention. So a seat
 * remembers where its queue begins. That is safe: a claim that queues has read all seats as taken,
 * and a seat that changes hands meanwhile is a conflict. A seat that is left with an empty queue
 * keeps that position for an hour, if there ever was a queue; else its key goes at once.
 *
 * The seat of a dead process expires, and the next claim that reads the seat gives it to the queue.
 */

/** Gives the seats of locks to claims within transactions. Each key has a time to live. */
record LockTable(Duration timeToLive, String origin) {

  private static final Duration MEMORY = Duration.ofHours(1);

  /** Null if the seat has no key. */
  static @Nullable Seat seat(Transaction tx, SeatKey key) {
    return Seat.decode(tx.get(key.encode()));
  }

  /**
   * Hands out the free seats, to the queued claims first. The caller sets the token.
   *
   * @param queueTs a timestamp of the lock's queue that was read just before; 0 to use the read
   *     timestamp of the transaction
   */
  StepResult acquire(Transaction tx, LeaseStep.Acquire step, long queueTs) {
    int number = take(tx, step);
    byte[] ticket = new Ticket(step.lock(), step.since(), step.entry()).encode();
    boolean hasTicket = step.since() != 0 && tx.get(ticket) != null;
    if (number >= 0 || step.waits()) {
      noteOrigin(tx, step.lock(), step.entry());
    }
    if (number >= 0) {
      if (hasTicket) {
        tx.delete(ticket);
      }
      return StepResult.held(step.entry(), number, 0);
    } else if (!step.waits()) {
      return StepResult.of(step.entry(), Kind.BUSY);
    }
    long since = hasTicket ? step.since() : placeInQueue(tx, step, queueTs);
    tx.put(
        new Ticket(step.lock(), since, step.entry()).encode(),
        new Waiter(step.holder(), timeToLive.toMillis()).encode(),
        timeToLive);
    return StepResult.waiting(step.entry(), since);
  }

  private void noteOrigin(Transaction tx, String lock, UUID claim) {
    tx.put(LockKeys.originKey(lock, claim), origin.getBytes(UTF_8), timeToLive);
  }

  /* The queue may have moved on since that timestamp. */
  private static long placeInQueue(Transaction tx, LeaseStep.Acquire step, long queueTs) {
    long since = queueTs == 0 ? tx.readTimestamp() : queueTs;
    for (int i = 0; i < step.permits(); i++) {
      Seat seat = seat(tx, new SeatKey(step.lock(), i));
      since = Math.max(since, seat == null ? 0 : seat.queueFrom());
    }
    return since;
  }

  /* Writes the claim's seat and returns its number; -1 if other claims hold all seats. */
  private int take(Transaction tx, LeaseStep.Acquire step) {
    long queueFrom = 0;
    for (int i = 0; i < step.permits(); i++) {
      SeatKey key = new SeatKey(step.lock(), i);
      Seat seat = seat(tx, key);
      if (seat != null && seat.owner().equals(step.entry())) {
        tx.put(key.encode(), seat.encode(), timeToLive);
        return i;
      }
      queueFrom = Math.max(queueFrom, seat == null ? 0 : seat.queueFrom());
    }
    for (int i = 0; i < step.permits(); i++) {
      SeatKey key = new SeatKey(step.lock(), i);
      Seat seat = seat(tx, key);
      if (seat == null ? tx.get(key.encode()) == null : seat.isFree()) {
        UUID next = give(tx, key, queueFrom);
        if (next == null) {
          tx.put(
              key.encode(), new Seat(step.entry(), step.holder(), queueFrom).encode(), timeToLive);
        }
        if (next == null || next.equals(step.entry())) {
          return i;
        }
      }
    }
    return -1;
  }

  /* Gives a seat to the first in the queue; null if the queue is empty. */
  private static @Nullable UUID give(Transaction tx, SeatKey key, long queueFrom) {
    List<KeyValue> first = tx.scan(LockKeys.queue(key.lock(), queueFrom), 1);
    Ticket ticket = first.isEmpty() ? null : Ticket.decode(first.get(0).key());
    Waiter waiter = first.isEmpty() ? null : Waiter.decode(first.get(0).value());
    if (ticket == null || waiter == null) {
      return null;
    }
    tx.delete(ticket.encode());
    tx.put(
        key.encode(),
        new Seat(ticket.id(), waiter.holder(), ticket.since()).encode(),
        Duration.ofMillis(waiter.timeToLiveMillis()));
    return ticket.id();
  }

  StepResult keep(Transaction tx, LeaseStep.Keep step) {
    SeatKey key = new SeatKey(step.lock(), step.seat());
    Seat seat = seat(tx, key);
    if (seat == null || !seat.owner().equals(step.entry())) {
      return StepResult.of(step.entry(), Kind.LOST);
    }
    tx.put(key.encode(), seat.encode(), timeToLive);
    noteOrigin(tx, step.lock(), step.entry());
    return StepResult.held(step.entry(), step.seat(), 0);
  }

  /**
   * Leaves the queue, and the seat that the claim may have got; the seats and tickets of other
   * claims stay.
   */
  void release(Transaction tx, LeaseStep.Release step) {
    byte[] ticket = new Ticket(step.lock(), step.since(), step.entry()).encode();
    if (step.since() != 0 && tx.get(ticket) != null) {
      tx.delete(ticket);
    }
    byte[] noted = LockKeys.originKey(step.lock(), step.entry());
    if (tx.get(noted) != null) {
      tx.delete(noted);
    }
    SeatKey own = null;
    long queueFrom = 0;
    for (int i = 0; i < step.permits(); i++) {
      SeatKey key = new SeatKey(step.lock(), i);
      Seat seat = seat(tx, key);
      if (seat != null) {
        own = seat.owner().equals(step.entry()) ? key : own;
        queueFrom = Math.max(queueFrom, seat.queueFrom());
      }
    }
    if (own == null || give(tx, own, queueFrom) != null) {
      return;
    } else if (queueFrom == 0) {
      tx.delete(own.encode());
    } else {
      tx.put(own.encode(), new Seat(LockKeys.NO_OWNER, "", queueFrom).encode(), MEMORY);
    }
  }
}
