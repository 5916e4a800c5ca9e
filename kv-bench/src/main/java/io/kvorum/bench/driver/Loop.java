// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** One thread's part of a round. */
final class Loop {

  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Target target;
  private final Requests requests;
  private final Time time;

  /**
   * The interval between two due requests; 0 in a closed loop, where a request is due whenever
   * another request ends.
   */
  private final double intervalNanos;

  private final BlockingQueue<Slot> ended = new LinkedBlockingQueue<>();
  private final Deque<Slot> free = new ArrayDeque<>();
  private final Tally tally = new Tally();
  private int underWay;
  private long sent;
  private long begin;
  private long end;

  Loop(Target target, Requests requests, int inFlight, double intervalNanos, Time time) {
    this.target = target;
    this.requests = requests;
    this.intervalNanos = intervalNanos;
    this.time = time;
    for (int i = 0; i < inFlight; i++) {
      free.add(new Slot(ended, time));
    }
  }

  /**
   * Runs this part, once.
   *
   * @param begin when the first request is due
   * @param end when the round is over
   */
  Tally run(long begin, long end) throws InterruptedException, TimeoutException {
    this.begin = begin;
    this.end = end;
    if (intervalNanos > 0) {
      open();
    } else {
      closed();
    }
    long patience = time.nanos() + PATIENCE_NANOS;
    while (underWay > 0) {
      if (!takeUntil(patience)) {
        throw new TimeoutException(underWay + " requests did not finish within a minute");
      }
    }
    return tally;
  }

  private void closed() throws InterruptedException {
    while (!free.isEmpty()) { // also in a thread that starts late
      send(free.remove(), time.nanos());
    }
    while (time.nanos() - end < 0) {
      Slot slot = free.poll();
      if (slot != null) {
        send(slot, time.nanos());
      } else {
        takeUntil(end);
      }
    }
  }

  private void open() throws InterruptedException {
    long due = due();
    while (due - end < 0 && time.nanos() - end < 0) {
      Slot slot = time.nanos() - due < 0 ? null : free.poll();
      if (slot != null) {
        send(slot, due);
        due = due();
      } else {
        takeUntil(free.isEmpty() ? end : due);
      }
    }
    for (; due - end < 0; due = due()) {
      tally.unsent(due, end);
      sent++;
    }
  }

  /** When the next request is due. This depends on the clock, not on the responses. */
  private long due() {
    return begin + Math.round(sent * intervalNanos);
  }

  private void send(Slot slot, long due) {
    underWay++;
    sent++;
    slot.send(requests.next(), target, due);
  }

  /**
   * Waits for one request to end, and takes all requests that have ended; false if none ended
   * before the deadline.
   */
  private boolean takeUntil(long deadline) throws InterruptedException {
    Slot slot = time.poll(ended, deadline);
    boolean any = slot != null;
    for (; slot != null; slot = ended.poll()) {
      take(slot);
    }
    return any;
  }

  private void take(Slot slot) {
    underWay--;
    tally.ended(slot, end);
    free.add(slot);
  }
}
