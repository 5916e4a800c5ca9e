// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.spring.SessionEvents.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A new time to live writes a value again, so only the key of the last access
 * has a time to live. The other keys are removed by the clean-up, which every instance runs. An
 * access does not move the entry in the queue: the clean-up moves the entry when it finds the
 * session alive.
 */

/**
 * Sessions of format 2, whose parts are written one by one. Keys with several components are as
 * {@link Codec#ofRecord} writes them. Thread-safe.
 *
 * <pre>
 * kvorum.session/head/      id             -> {@link SessionHead}
 * kvorum.session/access/    id             -> milliseconds; expires with the session
 * kvorum.session/attribute/ key name       -> the serialized value
 * kvorum.session/key/       key            -> id
 * kvorum.session/due/       timestamp key  -> nothing; the queue of the clean-up
 * </pre>
 *
 * <ol>
 *   <li>A session is valid while its access key exists.
 *   <li>A session with a timeout has one entry in the queue.
 *   <li>A save never brings back a session without a head.
 * </ol>
 */
final class SplitSessions {

  private static final String HEADS = "kvorum.session/head/";
  private static final String ACCESSES = "kvorum.session/access/";
  private static final int CLEANED_AT_ONCE = 64;
  private static final byte[] NOTHING = {};

  private final ReplicatedKv kv;
  private final SessionIndex index;
  private final SessionEvents events;
  private final KvMap<String, SessionHead> heads;
  private final KvMap<String, Long> accesses;
  private final KvMap<Attribute, byte[]> attributes;
  private final KvMap<UUID, String> ids;
  private final KvMap<Due, byte[]> queue;

  private record Attribute(UUID key, String name) {}

  private record Due(long timestamp, UUID key) {}

  SplitSessions(ReplicatedKv kv, SessionIndex index, SessionEvents events) {
    this.kv = kv;
    this.index = index;
    this.events = events;
    this.heads = kv.unregisteredMap(HEADS, Codec.utf8(), SessionHead.CODEC);
    this.accesses = kv.unregisteredMap(ACCESSES, Codec.utf8(), Codec.int64());
    this.attributes =
        kv.unregisteredMap(
            "kvorum.session/attribute/", Codec.ofRecord(Attribute.class), Codec.bytes());
    this.ids = kv.unregisteredMap("kvorum.session/key/", Codec.uuid(), Codec.utf8());
    this.queue =
        kv.unregisteredMap("kvorum.session/due/", Codec.ofRecord(Due.class), Codec.bytes());
  }

  /** The session at a timestamp, even if it has expired. */
  @Nullable FoundSession find(String id, long timestamp) {
    ReadOptions then = ReadOptions.at(timestamp);
    List<KeyValue> found = kv.getAll(List.of(key(HEADS, id), key(ACCESSES, id)), then);
    if (found.isEmpty()) {
      return null;
    }
    SessionHead head = SessionHead.CODEC.decode(found.get(0).value());
    boolean hasExpired = found.size() == 1;
    Instant accessed =
        hasExpired
            ? Instant.ofEpochMilli(head.due() >> LOGICAL_BITS).minus(head.timeout())
            : Instant.ofEpochMilli(Codec.int64().decode(found.get(1).value()));
    return new FoundSession(
        head.key(),
        id,
        head.created(),
        accessed,
        head.timeout(),
        hasExpired,
        head.names(),
        name -> read(new Attribute(head.key(), name), then));
  }

  private byte @Nullable [] read(Attribute attribute, ReadOptions then) {
    try {
      return attributes.get(attribute, then);
    } catch (ReadTimestampCompactedException e) { // the request has outlasted the retention
      return attributes.get(attribute);
    }
  }

  /** False if the session is gone. */
  boolean save(Transaction tx, SessionChanges changes) {
    SessionHead before = head(tx, changes);
    if (before == null && changes.storedId() != null) {
      return false;
    }
    SessionHead after = changed(before, changes);
    Long stored = before == null ? null : accesses.in(tx).get(before.id());
    Instant former = stored == null ? changes.storedAccess() : Instant.ofEpochMilli(stored);
    Instant accessed = changes.accessAfter(former);
    if (before == null || !before.id().equals(after.id())) {
      refuseIfTaken(tx, after.id());
    }
    Duration rest = SessionChanges.rest(accessed, after.timeout());
    if (after.timeout().isNegative()) {
      accesses.in(tx).put(after.id(), accessed.toEpochMilli());
      after = after.dueAt(0, false);
    } else if (rest.isZero()) {
      accesses.in(tx).remove(after.id());
      after = after.hasExpired() ? after : after.dueAt(after(tx, rest), false);
    } else {
      accesses.in(tx).put(after.id(), accessed.toEpochMilli(), rest);
      if (stored == null || changes.setsTimeout() || accessed.isBefore(former)) {
        after = after.dueAt(after(tx, rest), false);
      }
    }
    replace(tx, before, after);
    for (String name : changes.removed()) {
      attributes.in(tx).remove(new Attribute(after.key(), name));
    }
    changes
        .written()
        .forEach((name, value) -> write(tx, new Attribute(changes.key(), name), value));
    if (before == null) {
      events.add(tx, Kind.CREATED, after.id());
    }
    return true;
  }

  /* A login in another request may have changed the id. */
  private @Nullable SessionHead head(Transaction tx, SessionChanges changes) {
    String storedId = changes.storedId();
    SessionHead head = storedId == null ? null : heads.in(tx).get(storedId);
    return head != null && head.key().equals(changes.key()) ? head : head(tx, changes.key());
  }

  private @Nullable SessionHead head(Transaction tx, UUID key) {
    String id = ids.in(tx).get(key);
    return id == null ? null : heads.in(tx).get(id);
  }

  private static SessionHead changed(@Nullable SessionHead before, SessionChanges changes) {
    Set<String> names = new HashSet<>(before == null ? Set.of() : before.names());
    names.removeAll(changes.removed());
    names.addAll(changes.written().keySet());
    return new SessionHead(
        changes.key(),
        before != null && changes.id().equals(changes.storedId()) ? before.id() : changes.id(),
        changes.created(),
        changes.timeoutAfter(before == null ? changes.timeout() : before.timeout()),
        changes.userAfter(before == null ? null : before.user()),
        names,
        before == null ? 0 : before.due(),
        before != null && before.hasExpired());
  }

  private void refuseIfTaken(Transaction tx, String id) {
    if (accesses.in(tx).containsKey(id)) {
      throw new IllegalStateException(
          "the SessionIdGenerator returned a session id that is already in use");
    }
    delete(tx, id, Kind.EXPIRED);
  }

  private void write(Transaction tx, Attribute attribute, byte[] value) {
    if (!Arrays.equals(attributes.in(tx).get(attribute), value)) {
      attributes.in(tx).put(attribute, value);
    }
  }

  /* Writes a head, and the entries that point to the head. */
  private void replace(Transaction tx, @Nullable SessionHead before, SessionHead after) {
    if (after.equals(before)) {
      return;
    }
    heads.in(tx).put(after.id(), after);
    boolean isIdNew = before == null || !before.id().equals(after.id());
    if (isIdNew) {
      ids.in(tx).put(after.key(), after.id());
      if (before != null) {
        heads.in(tx).remove(before.id());
        accesses.in(tx).remove(before.id());
      }
    }
    if (isIdNew || before == null || !Objects.equals(before.user(), after.user())) {
      if (before != null) {
        index.remove(tx, before.user(), before.id());
      }
      index.add(tx, after.user(), after.id(), null);
    }
    if (before == null || before.due() != after.due()) {
      if (before != null) {
        queue.in(tx).remove(new Due(before.due(), before.key()));
      }
      if (after.due() != 0) {
        queue.in(tx).put(new Due(after.due(), after.key()), NOTHING);
      }
    }
  }

  /**
   * Removes all keys of a session.
   *
   * @param why the event to publish, unless the expiry was already published
   */
  void delete(Transaction tx, String id, Kind why) {
    SessionHead head = heads.in(tx).get(id);
    if (head == null) {
      return;
    }
    heads.in(tx).remove(id);
    accesses.in(tx).remove(id);
    ids.in(tx).remove(head.key());
    queue.in(tx).remove(new Due(head.due(), head.key()));
    index.remove(tx, head.user(), id);
    head.names().forEach(name -> attributes.in(tx).remove(new Attribute(head.key(), name)));
    if (!head.hasExpired()) {
      events.add(tx, why, id);
    }
  }

  /** Whether a session is valid. An expired session is removed. */
  boolean survives(Transaction tx, String id) {
    SessionHead head = heads.in(tx).get(id);
    Long accessed = accesses.in(tx).get(id);
    if (head != null
        && accessed != null
        && !SessionChanges.isOver(Instant.ofEpochMilli(accessed), head.timeout())) {
      return true;
    }
    delete(tx, id, Kind.EXPIRED);
    return false;
  }

  /**
   * Publishes the expiries that are due at a timestamp, and removes sessions after their grace
   * period.
   */
  void cleanUp(long now) throws InterruptedException, ExecutionException {
    Due end = new Due(now + 1, new UUID(0, 0));
    List<Due> due;
    do {
      due = queue.keys().to(end).page(null, CLEANED_AT_ONCE).items();
      Blocking.get(
          CompletableFuture.allOf(
              due.stream()
                  .map(entry -> kv.transactAsync(tx -> cleanUp(tx, entry)))
                  .toArray(CompletableFuture<?>[]::new)));
    } while (due.size() == CLEANED_AT_ONCE);
  }

  private boolean cleanUp(Transaction tx, Due due) {
    if (!queue.in(tx).containsKey(due)) {
      return false; // another instance was faster
    }
    SessionHead head = head(tx, due.key());
    if (head == null || head.due() != due.timestamp()) {
      queue.in(tx).remove(due); // the session was deleted by hand
    } else if (head.hasExpired()) {
      delete(tx, head.id(), Kind.EXPIRED);
    } else {
      long expiry = expiry(tx, head);
      if (expiry > tx.readTimestamp()) {
        replace(tx, head, head.dueAt(expiry, false));
      } else {
        accesses.in(tx).remove(head.id());
        replace(tx, head, head.dueAt(after(tx, SessionChanges.GRACE), true));
        events.add(tx, Kind.EXPIRED, head.id());
      }
    }
    return true;
  }

  private long expiry(Transaction tx, SessionHead head) {
    Long accessed = accesses.in(tx).get(head.id());
    long expiry = tx.expireAt(key(ACCESSES, head.id()));
    return accessed == null || expiry != 0 // else an import has dropped the expiry
        ? expiry
        : after(tx, SessionChanges.rest(Instant.ofEpochMilli(accessed), head.timeout()));
  }

  private static long after(Transaction tx, Duration time) {
    return Math.max(1, tx.readTimestamp() + (time.toMillis() << LOGICAL_BITS));
  }

  private static byte[] key(String prefix, String id) {
    return Codec.utf8().encode(prefix + id);
  }
}
