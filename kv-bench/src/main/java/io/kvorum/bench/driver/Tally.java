// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Counts the results of one thread in one round. Not thread-safe. */
final class Tally {

  private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(10);
  static final int DIGITS = 3;

  private final Histogram sinceDue = new Histogram(1, MAX_NANOS, DIGITS);
  private final Histogram sinceSent = new Histogram(1, MAX_NANOS, DIGITS);
  private long operations;
  private long late;
  private long overtimeNanos;
  private long errors;
  private long unsent;
  private @Nullable String firstError;

  /** A request has ended; {@code roundEnd} is when the round was over. */
  void ended(Slot slot, long roundEnd) {
    String error = slot.error();
    if (error != null) {
      failed(error);
      return;
    }
    record(sinceDue, slot.ended() - slot.due());
    record(sinceSent, slot.ended() - slot.sent());
    if (slot.ended() - roundEnd <= 0) {
      operations++;
    } else {
      late++;
      overtimeNanos = Math.max(overtimeNanos, slot.ended() - roundEnd);
    }
  }

  void failed(String error) {
    errors++;
    firstError = firstError == null ? error : firstError;
  }

  /** An operation without a request has taken so long. */
  void done(long nanos) {
    operations++;
    record(sinceDue, nanos);
    record(sinceSent, nanos);
  }

  /** A request was due and was not sent until the round was over. */
  void unsent(long due, long roundEnd) {
    unsent++;
    record(sinceDue, roundEnd - due);
  }

  void add(Tally other) {
    sinceDue.add(other.sinceDue);
    sinceSent.add(other.sinceSent);
    operations += other.operations;
    late += other.late;
    overtimeNanos = Math.max(overtimeNanos, other.overtimeNanos);
    errors += other.errors;
    unsent += other.unsent;
    firstError = firstError == null ? other.firstError : firstError;
  }

  RoundResult result(LoadCase load, double seconds) {
    boolean isExtended = operations == 0 && !load.hasRate();
    return new RoundResult(
        isExtended ? late : operations,
        isExtended ? late / (seconds + overtimeNanos / 1e9) : operations / seconds,
        errors,
        firstError,
        unsent,
        Latency.of(sinceDue),
        Latency.of(sinceSent));
  }

  RoundPart part(LoadCase load, double seconds) {
    return new RoundPart(
        result(load, seconds), RoundPart.encode(sinceDue), RoundPart.encode(sinceSent));
  }

  private static void record(Histogram histogram, long nanos) {
    histogram.recordValue(Math.max(1, Math.min(nanos, MAX_NANOS)));
  }
}
