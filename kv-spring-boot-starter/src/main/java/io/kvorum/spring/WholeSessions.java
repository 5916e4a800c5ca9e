// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.spring.SessionEvents.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Version 0.3 reads only this format, and does not announce its presence. Its
 * records reveal it: version 0.3 drops the field "shared" whenever it saves. This version passes
 * the time of that evidence on to the sessions that it creates, so a small sample of records
 * usually finds it. A sample cannot prove its absence. So an instance searches all records before
 * it first uses format 2, and repeats that each hour for as long as the search finds a sign.
 */

/**
 * Sessions of format 1, which instances of version 0.3 can serve too. A session is one value, and
 * keeps this format to its end. Thread-safe.
 *
 * <pre>
 * kvorum.session/id/ id   ->   {@link SessionState}; expires with the session, or after the grace
 * </pre>
 */
final class WholeSessions {

  private static final String PREFIX = "kvorum.session/id/";
  private static final int SAMPLE = 16;

  /** For this time after the last sign of version 0.3, new sessions get this format. */
  private static final Duration CAUTION = Duration.ofHours(1);

  /**
   * A session that has been unused for longer than this does not count as a sign of version 0.3.
   */
  private static final Duration ABANDONED = Duration.ofDays(30);

  private final ReplicatedKv kv;
  private final SessionIndex index;
  private final SessionEvents events;
  private final KvMap<String, SessionState> sessions;

  /** The sign that the last search has found; null if it found none. Guarded by this. */
  private @Nullable Instant searched = Instant.EPOCH;

  WholeSessions(ReplicatedKv kv, SessionIndex index, SessionEvents events) {
    this.kv = kv;
    this.index = index;
    this.events = events;
    this.sessions = kv.map(PREFIX, Codec.utf8(), SessionState.CODEC);
  }

  /** When there was last a sign of version 0.3; null unless that was recently. */
  @Nullable Instant lastShared() {
    Instant sampled = signAmong(SAMPLE);
    return sampled != null ? sampled : search();
  }

  private synchronized @Nullable Instant search() {
    if (searched != null && !isRecent(searched)) {
      searched = signAmong(Long.MAX_VALUE);
    }
    return searched;
  }

  private @Nullable Instant signAmong(long count) {
    Instant now = Instant.now();
    Instant last = Instant.EPOCH;
    try (MvccCursor cursor =
        CallCursor.of(kv.openCursor(KeyRange.prefix(Codec.utf8().encode(PREFIX))))) {
      for (long i = 0; i < count && cursor.next(); i++) {
        SessionState state = SessionState.CODEC.decode(cursor.value());
        Instant shared = state.shared();
        if (shared == null && state.accessed().isAfter(now.minus(ABANDONED))) {
          return now;
        }
        last = shared != null && shared.isAfter(last) ? shared : last;
      }
    }
    return isRecent(last) ? last : null;
  }

  private static boolean isRecent(Instant sign) {
    return sign.isAfter(Instant.now().minus(CAUTION));
  }

  /** The session at a timestamp, even if it has expired. */
  @Nullable FoundSession find(String id, long timestamp) {
    SessionState state = sessions.get(id, ReadOptions.at(timestamp));
    return state == null ? null : found(id, state);
  }

  /**
   * As {@link #find}, for a request. Version 0.3 gives no grace period, so a session near its
   * expiry gets the grace period here.
   */
  @Nullable FoundSession open(String id, long timestamp) {
    SessionState state = sessions.get(id, ReadOptions.at(timestamp));
    if (state != null && state.shared() == null && !state.timeout().isNegative()) {
      Duration rest = SessionChanges.rest(state.accessed(), state.timeout());
      if (!rest.isZero() && rest.compareTo(SessionChanges.GRACE) < 0) {
        state = kv.transact(tx -> rewrite(tx, id));
      }
    }
    return state == null ? null : found(id, state);
  }

  private @Nullable SessionState rewrite(Transaction tx, String id) {
    SessionState state = sessions.in(tx).get(id);
    if (state != null) {
      put(tx, id, state);
    }
    return state;
  }

  private static FoundSession found(String id, SessionState state) {
    return new FoundSession(
        null,
        id,
        state.created(),
        state.accessed(),
        state.timeout(),
        false, // the access time and the timeout decide
        state.attributes().keySet(),
        state.attributes()::get);
  }

  /**
   * False if the session is gone.
   *
   * @param shared for a new session, see {@link #lastShared}
   */
  boolean save(Transaction tx, SessionChanges changes, Instant shared) {
    String storedId = changes.storedId();
    SessionState before =
        storedId == null
            ? new SessionState(
                changes.created(), changes.accessed(), changes.timeout(), null, Map.of(), shared)
            : remove(tx, storedId);
    if (before == null) {
      return false;
    }
    Map<String, byte[]> attributes = new TreeMap<>(before.attributes());
    attributes.keySet().removeAll(changes.removed());
    attributes.putAll(changes.written());
    put(
        tx,
        changes.id(),
        new SessionState(
            before.created(),
            storedId == null ? changes.accessed() : changes.accessAfter(before.accessed()),
            changes.timeoutAfter(before.timeout()),
            changes.userAfter(before.user()),
            attributes,
            before.shared()));
    if (storedId == null) {
      events.add(tx, Kind.CREATED, changes.id());
    }
    return true;
  }

  private void put(Transaction tx, String id, SessionState state) {
    SessionState marked = state.shared() == null ? state.sharedAt(Instant.now()) : state;
    if (state.timeout().isNegative()) {
      sessions.in(tx).put(id, marked);
      index.add(tx, state.user(), id, null);
    } else {
      Duration life =
          SessionChanges.rest(state.accessed(), state.timeout()).plus(SessionChanges.GRACE);
      sessions.in(tx).put(id, marked, life);
      index.add(tx, state.user(), id, life);
    }
  }

  /** Whether a session is valid. An expired session is removed. */
  boolean survives(Transaction tx, String id) {
    SessionState state = sessions.in(tx).get(id);
    if (state != null && !SessionChanges.isOver(state.accessed(), state.timeout())) {
      return true;
    }
    delete(tx, id, Kind.EXPIRED);
    return false;
  }

  void delete(Transaction tx, String id, Kind why) {
    if (remove(tx, id) != null) {
      events.add(tx, why, id);
    }
  }

  private @Nullable SessionState remove(Transaction tx, String id) {
    SessionState state = sessions.in(tx).get(id);
    if (state != null) {
      sessions.in(tx).remove(id);
      index.remove(tx, state.user(), id);
    }
    return state;
  }
}
