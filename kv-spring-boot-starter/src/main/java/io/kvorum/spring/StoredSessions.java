// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.serializer.DefaultDeserializer;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializationFailedException;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.MapSession;
import org.springframework.session.SessionIdGenerator;

/**
 * Spring Session's repository. A save is one transaction, which changes a session and its index
 * entry together. Both keys expire with the session. Thread-safe.
 *
 * <pre>
 * kvorum.session/id/ id          ->   {@link SessionState}
 * kvorum.session/user/ user id   ->   nothing; the key as {@link Codec#ofRecord} writes it
 * </pre>
 */
final class StoredSessions implements FindByIndexNameSessionRepository<StoredSession> {

  private static final Logger LOG = LoggerFactory.getLogger(StoredSessions.class);

  /** An id comes from a request, so it may be too long for a key. */
  private static final int LONGEST_ID = MvccStore.MAX_KEY_BYTES / 4;

  private static final byte[] NOTHING = {};

  private final ReplicatedKv kv;
  private final KvMap<String, SessionState> sessions;
  private final KvMap<Login, byte[]> logins;
  private final Duration timeout;
  private final SessionIdGenerator ids;
  private final SerializingConverter serializer = new SerializingConverter();
  private final DeserializingConverter deserializer;

  private record Login(String user, String id) {}

  /**
   * Sessions in this store.
   *
   * @param timeout of a new session
   * @param classes loads the classes of attributes
   */
  StoredSessions(
      ReplicatedKv kv, Duration timeout, SessionIdGenerator ids, @Nullable ClassLoader classes) {
    this.kv = kv;
    this.sessions = kv.map("kvorum.session/id/", Codec.utf8(), SessionState.CODEC);
    this.logins = kv.map("kvorum.session/user/", Codec.ofRecord(Login.class), Codec.bytes());
    this.timeout = timeout;
    this.ids = ids;
    this.deserializer = new DeserializingConverter(new DefaultDeserializer(classes));
  }

  @Override
  public StoredSession createSession() {
    MapSession values = new MapSession(ids);
    values.setMaxInactiveInterval(timeout);
    return new StoredSession(values, null);
  }

  /** A session that has expired or was deleted meanwhile, by a logout for example, stays gone. */
  @Override
  public void save(StoredSession session) {
    if (!session.hasChanges()) {
      return;
    }
    String storedId = session.storedId();
    UnaryOperator<SessionState> changes = session.changes(serializer::convert);
    boolean unused =
        kv.transact(
            tx -> {
              SessionState before = storedId == null ? session.blank() : remove(tx, storedId);
              return before != null && put(tx, session.getId(), changes.apply(before));
            });
    session.saved();
  }

  /* False if its time is over. */
  private boolean put(Transaction tx, String id, SessionState state) {
    Login login = state.user() == null ? null : new Login(state.user(), id);
    if (state.timeout().isNegative()) {
      sessions.in(tx).put(id, state);
      if (login != null) {
        logins.in(tx).put(login, NOTHING);
      }
      return true;
    }
    Duration rest = state.timeout().minus(Duration.between(state.accessed(), Instant.now()));
    if (rest.toMillis() < 1) {
      return false;
    }
    sessions.in(tx).put(id, state, rest);
    if (login != null) {
      logins.in(tx).put(login, NOTHING, rest);
    }
    return true;
  }

  private @Nullable SessionState remove(Transaction tx, String id) {
    SessionState state = sessions.in(tx).get(id);
    if (state != null) {
      sessions.in(tx).remove(id);
      if (state.user() != null) {
        logins.in(tx).remove(new Login(state.user(), id));
      }
    }
    return state;
  }

  @Override
  public void deleteById(String id) {
    boolean unused = id.length() <= LONGEST_ID && kv.transact(tx -> remove(tx, id) != null);
  }

  @Override
  public @Nullable StoredSession findById(String id) {
    SessionState state = id.length() > LONGEST_ID ? null : sessions.get(id);
    return state == null ? null : session(id, state);
  }

  @Override
  public Map<String, StoredSession> findByIndexNameAndIndexValue(String index, String user) {
    Map<String, StoredSession> found = new HashMap<>();
    if (PRINCIPAL_NAME_INDEX_NAME.equals(index)) {
      sessions
          .getAll(idsOf(user))
          .forEach(
              (id, state) -> {
                StoredSession session = user.equals(state.user()) ? session(id, state) : null;
                if (session != null) {
                  found.put(id, session);
                }
              });
    }
    return found;
  }

  private List<String> idsOf(String user) {
    try (Stream<Map.Entry<Login, byte[]>> entries =
        logins.stream(new Login(user, ""), new Login(user + '\0', ""))) {
      return entries.map(entry -> entry.getKey().id()).toList();
    }
  }

  /* Null if it cannot be used. The time is checked again: an import may have dropped the expiry. */
  private @Nullable StoredSession session(String id, SessionState state) {
    MapSession values = new MapSession(id);
    values.setSessionIdGenerator(ids);
    values.setCreationTime(state.created());
    values.setLastAccessedTime(state.accessed());
    values.setMaxInactiveInterval(state.timeout());
    if (values.isExpired()) {
      return null;
    }
    for (Map.Entry<String, byte[]> attribute : state.attributes().entrySet()) {
      try {
        values.setAttribute(attribute.getKey(), deserializer.convert(attribute.getValue()));
      } catch (SerializationFailedException e) { // else each request of this user would fail
        LOG.warn(
            "A session is ignored, because its attribute {} cannot be read: {}",
            attribute.getKey(),
            String.valueOf(e.getMostSpecificCause()));
        return null;
      }
    }
    return new StoredSession(values, id);
  }
}
