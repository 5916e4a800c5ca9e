// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.cli.data.Expiries;
import io.kvorum.records.internal.Description;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides about each key of a range.
 *
 * @param before the state to go back to
 * @param after the state at the end of the mistake; null if it is not known, and the mistake is
 *     taken to be a delete
 * @param imported the writes of the mistake, if it is an import; {@code after} is then {@code
 *     before}
 * @param overwrites whether values are replaced that are newer than the mistake
 * @param isWhole whether the keys refer to each other, so that those which the mistake has spared
 *     must be as they were, too
 * @param withSessions whether the keys of HTTP sessions count as data
 * @param millis the cluster's clock
 */
record Comparison(
    State before,
    @Nullable State after,
    @Nullable ImportedKeys imported,
    State now,
    boolean overwrites,
    boolean isWhole,
    boolean withSessions,
    LongSupplier millis) {

  static final KeyRange SESSIONS = KeyRange.prefix("kvorum.session/".getBytes(UTF_8));
  private static final KeyRange JOB_LOCKS = KeyRange.prefix("kvorum.shedlock/".getBytes(UTF_8));

  /** One key, with the version that it is to have and the version that it has. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Finding(
      byte[] key, Verdict verdict, @Nullable Version wanted, @Nullable Version present) {}

  interface Visitor {
    void visit(Finding finding) throws IOException;
  }

  /** Whether a key belongs to a lock. A lock that came back would have no holder to release it. */
  static boolean isOfLock(byte[] key) {
    return LockKeys.contains(key) || JOB_LOCKS.contains(key);
  }

  /** This comparison without a state after the mistake. */
  Comparison twoWay() {
    return new Comparison(before, null, null, now, overwrites, isWhole, withSessions, millis);
  }

  /** This comparison for the keys of a queue. */
  Comparison asWhole() {
    return new Comparison(before, after, imported, now, overwrites, true, withSessions, millis);
  }

  /** Whether the mistake is known to have changed no key of the table. */
  boolean hasSpared(Description table) throws IOException {
    // An interrupted undo may have deleted all keys that the journal has.
    if (after == null || (imported != null && table.isClosed())) {
      return false;
    }
    boolean[] isChanged = {false};
    if (imported != null) {
      walk(table.keys(), finding -> isChanged[0] |= imported.contains(finding.key()));
    } else {
      new Comparison(before, null, null, after, true, false, withSessions, millis)
          .walk(table.keys(), finding -> isChanged[0] |= finding.verdict().writes());
    }
    return !isChanged[0];
  }

  /** Visits each key that the range has in one of the states, in order. */
  void walk(KeyRange range, Visitor visitor) throws IOException {
    if (range.isEmpty()) {
      return;
    }
    try (State.Walk first = before.walk(range);
        State.Walk second = after == null || imported != null ? null : after.walk(range);
        State.Walk third = now.walk(range)) {
      Head old = new Head(first);
      Head mistaken = new Head(second);
      Head present = new Head(third);
      for (byte[] key; (key = present.lower(mistaken.lower(old.lower(null)))) != null; ) {
        visitor.visit(judge(key, old.take(key), mistaken.take(key), present.take(key)));
      }
    }
  }

  /** Decides about one key, from its versions in the three states. */
  Finding judge(
      byte[] key, @Nullable Version old, @Nullable Version mistaken, @Nullable Version present)
      throws IOException {
    if (isOfLock(key)
        || (!withSessions && SESSIONS.contains(key))
        || endsWithLease(old)
        || endsWithLease(mistaken)
        || endsWithLease(present)) {
      return new Finding(key, Verdict.LEFT_OUT, null, present);
    }
    long clock = millis.getAsLong();
    Version wanted = alive(old, clock);
    Version current = alive(present, clock);
    Version wrong = alive(mistaken, clock);
    Verdict verdict;
    if (areSame(wanted, current, clock)) {
      verdict = wanted == null && old != null ? Verdict.EXPIRED : Verdict.UNCHANGED;
    } else if (imported != null
        ? !imported.contains(key)
        : after != null && !isWhole && areSame(wanted, wrong, clock)) {
      verdict = Verdict.UNCHANGED;
    } else if (imported != null
        ? !isImported(imported, old, wanted, present)
        : !overwrites && !areSame(wrong, current, clock)) {
      verdict = Verdict.KEEP_NEWER;
    } else {
      verdict =
          current == null ? Verdict.BRING_BACK : wanted == null ? Verdict.DELETE : Verdict.REPLACE;
    }
    return new Finding(key, verdict, wanted, current);
  }

  /* An old value that has expired may have done so before or after the import. */
  private static boolean isImported(
      ImportedKeys imported,
      @Nullable Version old,
      @Nullable Version alive,
      @Nullable Version present) {
    return present != null
        && (imported.hasReplaced(old, present) || imported.hasReplaced(alive, present));
  }

  private static boolean endsWithLease(@Nullable Version version) {
    return version != null && version.endsWithLease();
  }

  private static @Nullable Version alive(@Nullable Version version, long clock) {
    return version == null || Expiries.isOver(version.expireAt(), clock) ? null : version;
  }

  private static boolean areSame(@Nullable Version one, @Nullable Version other, long clock)
      throws IOException {
    if (one == null || other == null) {
      return one == null && other == null;
    }
    return (one.expireAt() == other.expireAt()
            || (Expiries.isFar(one.expireAt(), clock) && Expiries.isFar(other.expireAt(), clock)))
        && one.hasValueOf(other);
  }

  /** The next version of a walk. */
  private static final class Head {
    private final State.@Nullable Walk walk;
    private @Nullable Version next;

    Head(State.@Nullable Walk walk) {
      this.walk = walk;
      this.next = walk == null ? null : walk.next();
    }

    /** The lower of its key and another; null stands for the end. */
    byte @Nullable [] lower(byte @Nullable [] other) {
      return next == null || (other != null && Arrays.compareUnsigned(other, next.key()) < 0)
          ? other
          : next.key();
    }

    @Nullable Version take(byte[] key) {
      Version taken = next;
      if (walk == null || taken == null || !Arrays.equals(taken.key(), key)) {
        return null;
      }
      next = walk.next();
      return taken;
    }
  }
}
