// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static io.kvorum.api.internal.call.Preconditions.notNull;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.spring.SessionEvents.Kind;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanClassLoaderAware;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.core.serializer.DefaultDeserializer;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.FlushMode;
import org.springframework.session.IndexResolver;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.SaveMode;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;
import org.springframework.util.ClassUtils;

/**
 * Spring Session's repository on a store. A save is one transaction. A save writes only the changes
 * of its own request, and keeps the changes of concurrent requests, even during a login. A request
 * that changes no attribute writes only its access time, under 100 bytes. An attribute is read on
 * first access; an attribute that cannot be deserialized is null, and stays in the store.
 *
 * <p>A new id takes effect when it is saved. As with JDBC, {@code changeSessionId} followed by
 * {@code invalidate} in one request leaves the old id valid.
 *
 * <p>Every instance receives each {@code SessionCreatedEvent}, {@code SessionDeletedEvent} and
 * {@code SessionExpiredEvent}, with the session's attributes, and calls its {@code
 * HttpSessionListener}s. Listeners run on one thread of the repository, after the commit. Instances
 * check for expired sessions every two seconds, and delete them ten minutes later. A slow request
 * that saves within those minutes revives the session, even after its expired event.
 *
 * <p>The setters are those of Spring Session's JDBC repository. Call them before the first session
 * is used; after that the repository is thread-safe. A background thread removes expired sessions
 * until {@link #close}.
 */
public final class KvorumSessionRepository
    implements FindByIndexNameSessionRepository<Session>, BeanClassLoaderAware, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(KvorumSessionRepository.class);

  /** An id comes from a request, so it may be too long for a key. */
  private static final int MAX_ID = MvccStore.MAX_KEY_BYTES / 4;

  private static final long CLEAN_UP_SECONDS = 2;
  private static final KeyRange KEYS = KeyRange.prefix(Codec.utf8().encode("kvorum.session/"));
  private static final TypeDescriptor OBJECT = TypeDescriptor.valueOf(Object.class);
  private static final TypeDescriptor BYTES = TypeDescriptor.valueOf(byte[].class);
  private static final IndexResolver<Session> BY_PRINCIPAL = new PrincipalNameIndexResolver<>();
  private static final Set<String> ATTRIBUTES_OF_PRINCIPAL =
      Set.of(PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

  private final ReplicatedKv kv;
  private final SessionIndex index;
  private final SessionEvents events;
  private final SplitSessions split;
  private final WholeSessions whole;
  private final ScheduledExecutorService cleaner =
      Executors.newSingleThreadScheduledExecutor(
          Daemons.factory(
              "kvorum-session-clean-up", Daemons.callersLoader(KvorumSessionRepository.class)));

  private volatile Duration timeout = MapSession.DEFAULT_MAX_INACTIVE_INTERVAL;
  private volatile SessionIdGenerator ids = UuidSessionIdGenerator.getInstance();
  private volatile IndexResolver<Session> users = BY_PRINCIPAL;
  private volatile SaveMode saveMode = SaveMode.ON_SET_ATTRIBUTE;
  private volatile FlushMode flushMode = FlushMode.ON_SAVE;
  private volatile ConversionService javaSerialization;
  private volatile @Nullable ConversionService conversion;
  private volatile boolean hasCleanUpFailed; // a failure is logged once

  /**
   * Creates a repository of HTTP sessions in this store, below {@code kvorum.session/}. The store
   * need not have a leader yet.
   */
  public KvorumSessionRepository(ReplicatedKv kv) {
    StackReserve.check();
    this.kv = notNull(kv, "kv");
    this.index = new SessionIndex(kv);
    this.events = new SessionEvents(kv);
    this.split = new SplitSessions(kv, index, events);
    this.whole = new WholeSessions(kv, index, events);
    this.javaSerialization = javaSerialization(ClassUtils.getDefaultClassLoader());
    var _ =
        cleaner.scheduleWithFixedDelay(
            this::cleanUp, CLEAN_UP_SECONDS, CLEAN_UP_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Sets the timeout of new sessions; 30 minutes by default. With a negative timeout, sessions
   * never expire.
   */
  public void setDefaultMaxInactiveInterval(Duration interval) {
    timeout = notNull(interval, "interval");
  }

  /** Sets the generator of session ids; random UUIDs by default. */
  public void setSessionIdGenerator(SessionIdGenerator generator) {
    ids = notNull(generator, "generator");
  }

  /**
   * Sets the resolver that finds the user of a session whose attributes have changed. Other indexes
   * are not kept.
   */
  public void setIndexResolver(IndexResolver<Session> resolver) {
    users = notNull(resolver, "resolver");
  }

  /**
   * Sets which attributes a save compares with the store; by default the attributes that were set.
   */
  public void setSaveMode(SaveMode mode) {
    saveMode = notNull(mode, "mode");
  }

  /** Sets whether each change is saved at once; by default only {@link #save} writes. */
  public void setFlushMode(FlushMode mode) {
    flushMode = notNull(mode, "mode");
  }

  /**
   * Converts attributes from {@code Object} to {@code byte[]} and back, instead of Java
   * serialization. Sessions in the format of version 0.3 keep Java serialization.
   */
  public void setConversionService(ConversionService service) {
    conversion = notNull(service, "service");
  }

  /** Sets the class loader that loads the classes of attributes for Java serialization. */
  @Override
  public void setBeanClassLoader(ClassLoader classes) {
    javaSerialization = javaSerialization(classes);
  }

  /**
   * Sets the publisher that receives the created, deleted and expired events of all instances, in a
   * thread of the repository and in the order of their commits.
   */
  public void setApplicationEventPublisher(ApplicationEventPublisher publisher) {
    StackReserve.check();
    notNull(publisher, "publisher");
    events.listen((kind, id, commitTs) -> {
      AbstractSessionEvent event = event(kind, id, commitTs);
      return () -> publisher.publishEvent(event);
    });
    cleaner.execute(this::cleanUp); // begins the watch
  }

  @Override
  public Session createSession() {
    StoredSession session = new StoredSession(this, newId(), timeout);
    flush(session);
    return session;
  }

  /**
   * Saves a session that a repository of this class has created or found. A session that was
   * deleted meanwhile, by a logout for example, stays gone. A session that has expired since it was
   * found is revived, unless it expired more than ten minutes ago.
   */
  @Override
  public void save(Session session) {
    if (!(session instanceof StoredSession own)) {
      throw new InvalidArgumentException(
          "the session was not created by a KvorumSessionRepository");
    } else if (!own.hasChanges()) {
      return;
    }
    SessionChanges changes = changes(own);
    boolean isSaved =
        transact(tx -> own.isWhole() ? whole.save(tx, changes) : split.save(tx, changes));
    if (!isSaved && !changes.written().isEmpty()) {
      LOG.info(
          "A session expired or was deleted during a request; the changes to its attributes"
              + " {} were not saved",
          changes.written().keySet());
    }
    own.saved();
  }

  private SessionChanges changes(StoredSession session) {
    Set<String> changed = session.changedAttributes();
    boolean setsUser =
        session.isNew()
            || (users == BY_PRINCIPAL
                ? !Collections.disjoint(changed, ATTRIBUTES_OF_PRINCIPAL)
                : !changed.isEmpty());
    String user = setsUser ? users.resolveIndexesFor(session).get(PRINCIPAL_NAME_INDEX_NAME) : null;
    ConversionService service = conversion(session.isWhole());
    return session.changes(
        value -> requireNonNull((byte[]) service.convert(value, OBJECT, BYTES)),
        // An unreadable login must not take the session out of the index.
        setsUser && (user != null || !session.hasUnreadable()),
        user);
  }

  @Override
  public @Nullable Session findById(@Nullable String id) {
    if (id == null || id.length() > MAX_ID) {
      return null;
    }
    return RequestOutage.guard(() -> {
      long now = now();
      FoundSession found = split.find(id, now);
      return valid(found == null ? whole.open(id, now) : found);
    });
  }

  @Override
  public void deleteById(@Nullable String id) {
    if (id != null && id.length() <= MAX_ID) {
      boolean _ = transact(tx -> delete(tx, id, Kind.DELETED));
    }
  }

  /**
   * Returns the valid sessions of a user, by id; none for another index. The user's expired
   * sessions are removed, so that no running request brings back a session that the caller could
   * not end.
   */
  @Override
  public Map<String, Session> findByIndexNameAndIndexValue(
      @Nullable String indexName, @Nullable String user) {
    if (user == null || !PRINCIPAL_NAME_INDEX_NAME.equals(indexName)) {
      return new HashMap<>();
    }
    return RequestOutage.guard(() -> sessionsOf(user));
  }

  private Map<String, Session> sessionsOf(String user) {
    Map<String, Session> sessions = new HashMap<>();
    long now = now();
    for (String id : index.ids(user, now)) {
      Session session = valid(find(id, now));
      if (session == null && transact(tx -> split.survives(tx, id) || whole.survives(tx, id))) {
        session = valid(find(id, now()));
      }
      if (session != null) {
        sessions.put(id, session);
      }
    }
    return sessions;
  }

  /** Stops publishing events and removing expired sessions. The sessions stay in the store. */
  @Override
  public void close() {
    StackReserve.checkStep();
    cleaner.shutdownNow();
    events.close();
  }

  String newId() {
    return ids.generate();
  }

  SaveMode saveMode() {
    return saveMode;
  }

  void flush(StoredSession session) {
    if (flushMode == FlushMode.IMMEDIATE) {
      save(session);
    }
  }

  /** A round that fails leaves its work in the queue, for the next round. */
  void cleanUp() {
    try {
      split.cleanUp(now());
      hasCleanUpFailed = false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | RuntimeException e) {
      if (RequestOutage.in(e) == null && !hasCleanUpFailed) {
        hasCleanUpFailed = true;
        LOG.warn("Could not remove expired sessions; the next cleanup will try again", e);
      }
    }
  }

  private long now() {
    long now = kv.readTimestamp(KEYS, ReadOptions.linearizable());
    events.beginAfter(now);
    return now;
  }

  private <T> T transact(Function<Transaction, T> body) {
    return RequestOutage.guard(() -> {
      try {
        return kv.transact(tx -> {
          events.beginAfter(tx.readTimestamp());
          return body.apply(tx);
        });
      } catch (WriteConflictException | KeyLockedException e) {
        throw new UnavailableException(
            "timed out waiting for concurrent updates of the session", e);
      }
    });
  }

  private boolean delete(Transaction tx, String id, Kind why) {
    split.delete(tx, id, why);
    whole.delete(tx, id, why);
    return true;
  }

  private @Nullable FoundSession find(String id, long timestamp) {
    FoundSession found = split.find(id, timestamp);
    return found == null ? whole.find(id, timestamp) : found;
  }

  /*
   * The time is checked again: a key expires up to a second late, and an import may drop the
   * expiry.
   */
  private @Nullable Session valid(@Nullable FoundSession found) {
    Session session = found == null || found.hasExpired() ? null : session(found);
    return session == null || session.isExpired() ? null : session;
  }

  private StoredSession session(FoundSession found) {
    return new StoredSession(this, found, name -> attribute(found, name));
  }

  private @Nullable Object attribute(FoundSession session, String name) {
    byte[] bytes = RequestOutage.guard(() -> session.attributes().apply(name));
    try {
      return bytes == null ? null : conversion(session.key() == null).convert(bytes, BYTES, OBJECT);
    } catch (ConversionException e) { // else each request of this user would fail
      LOG.warn(
          "Ignoring the attribute {} of a session, because it cannot be read: {}",
          name,
          String.valueOf(e.getMostSpecificCause()));
      return null;
    }
  }

  /* A deleted or expired event shows the session as it was just before its end. */
  private AbstractSessionEvent event(Kind kind, String id, long commitTs) {
    FoundSession found;
    try {
      found = find(id, kind == Kind.CREATED ? commitTs : commitTs - 1);
    } catch (ReadTimestampCompactedException | CodecException e) {
      found = null; // the id alone closes a WebSocket
    }
    Session session = found == null ? new MapSession(id) : session(found);
    return switch (kind) {
      case CREATED -> new SessionCreatedEvent(this, session);
      case DELETED -> new SessionDeletedEvent(this, session);
      case EXPIRED -> new SessionExpiredEvent(this, session);
    };
  }

  private ConversionService conversion(boolean isWhole) {
    ConversionService chosen = conversion;
    return isWhole || chosen == null ? javaSerialization : chosen;
  }

  private static ConversionService javaSerialization(@Nullable ClassLoader classes) {
    GenericConversionService service = new GenericConversionService();
    service.addConverter(Object.class, byte[].class, new SerializingConverter());
    service.addConverter(
        byte[].class, Object.class, new DeserializingConverter(new DefaultDeserializer(classes)));
    return service;
  }
}
