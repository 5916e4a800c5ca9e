// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.spring.SessionEvents.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stored sessions of format 1, which releases 0.3 to 0.10 could create. A session is one value, and
 * keeps this format to its end, because its attributes use Java serialization. Thread-safe.
 *
 * <pre>
 * kvorum.session/id/ id   ->   {@link SessionState}; expires with the session, or after the grace
 * </pre>
 */
final class WholeSessions {

  private static final String PREFIX = "kvorum.session/id/";

  private final ReplicatedKv kv;
  private final SessionIndex index;
  private final SessionEvents events;
  private final KvMap<String, SessionState> sessions;

  WholeSessions(ReplicatedKv kv, SessionIndex index, SessionEvents events) {
    this.kv = kv;
    this.index = index;
    this.events = events;
    this.sessions = kv.unregisteredMap(PREFIX, Codec.utf8(), SessionState.CODEC);
  }

  /** The session at a timestamp, even if it has expired. */
  @Nullable FoundSession find(String id, long timestamp) {
    SessionState state = sessions.get(id, ReadOptions.at(timestamp));
    return state == null ? null : found(id, state);
  }

  /**
   * As {@link #find}, for a request. A session that release 0.3 has stored has no grace period, so
   * one near its expiry gets the grace period here.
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

  /** False if the session is gone. */
  boolean save(Transaction tx, SessionChanges changes) {
    SessionState before = remove(tx, requireNonNull(changes.storedId()));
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
            changes.accessAfter(before.accessed()),
            changes.timeoutAfter(before.timeout()),
            changes.userAfter(before.user()),
            attributes,
            before.shared()));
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
