// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.session.SaveMode;
import org.springframework.session.Session;

/**
 * One request's copy of an HTTP session. It reads an attribute on first access, and knows what has
 * changed since the session was read or saved. One thread at a time.
 */
final class StoredSession implements Session {

  private final KvorumSessionRepository repository;
  private final UUID key;
  private final Instant created;
  private final Function<String, @Nullable Object> reader;
  private final Set<String> names;
  private final boolean isWhole;

  /** The attributes that were read or set; null for an attribute that cannot be read. */
  private final Map<String, @Nullable Object> values = new HashMap<>();

  private final Set<String> changed = new HashSet<>();
  private String id;
  private Instant accessed;
  private Duration timeout;
  private boolean isTimeoutChanged;

  private @Nullable String storedId;
  private Instant storedAccess;

  /** A new session. */
  StoredSession(KvorumSessionRepository repository, String id, Duration timeout) {
    this.repository = repository;
    this.key = UUID.randomUUID();
    this.created = Instant.now();
    this.reader = name -> null;
    this.names = new HashSet<>();
    this.isWhole = false;
    this.id = id;
    this.accessed = created;
    this.timeout = timeout;
    this.storedAccess = access();
  }

  /**
   * A session of the store.
   *
   * @param reader gives the value of an attribute, or null
   */
  StoredSession(
      KvorumSessionRepository repository,
      FoundSession found,
      Function<String, @Nullable Object> reader) {
    this.repository = repository;
    this.key = Objects.requireNonNullElseGet(found.key(), UUID::randomUUID);
    this.created = found.created();
    this.reader = reader;
    this.names = new HashSet<>(found.names());
    this.id = found.id();
    this.accessed = found.accessed();
    this.timeout = found.timeout();
    this.isWhole = found.key() == null;
    this.storedId = id;
    this.storedAccess = accessed;
    if (repository.saveMode() == SaveMode.ALWAYS) {
      changed.addAll(names);
    }
  }

  boolean isNew() {
    return storedId == null;
  }

  /** Whether the session has format 1. */
  boolean isWhole() {
    return isWhole;
  }

  boolean hasChanges() {
    return !id.equals(storedId)
        || !access().equals(storedAccess)
        || isTimeoutChanged
        || !changed.isEmpty();
  }

  /** Whether an attribute was asked for, and could not be read. */
  boolean hasUnreadable() {
    return values.containsValue(null);
  }

  Set<String> changedAttributes() {
    return Set.copyOf(changed);
  }

  SessionChanges changes(
      Function<Object, byte[]> serializer, boolean setsUser, @Nullable String user) {
    Map<String, byte[]> written = new HashMap<>();
    Set<String> removed = new HashSet<>();
    for (String name : changed) {
      Object value = value(name);
      if (value != null) {
        written.put(name, serializer.apply(value));
      } else if (!names.contains(name)) { // else the attribute is unreadable, and stays
        removed.add(name);
      }
    }
    return new SessionChanges(
        key,
        id,
        storedId,
        created.truncatedTo(ChronoUnit.MILLIS),
        access(),
        storedAccess,
        timeout,
        isTimeoutChanged,
        user,
        setsUser,
        written,
        removed);
  }

  /* The last access, in the precision that the store keeps. */
  private Instant access() {
    return accessed.truncatedTo(ChronoUnit.MILLIS);
  }

  void saved() {
    storedId = id;
    changed.clear();
    storedAccess = access();
    isTimeoutChanged = false;
  }

  private @Nullable Object value(String name) {
    if (names.contains(name) && !values.containsKey(name)) {
      values.put(name, reader.apply(name));
    }
    return values.get(name);
  }

  @Override
  public String getId() {
    return id;
  }

  @Override
  public String changeSessionId() {
    id = repository.newId();
    return id;
  }

  @Override
  @SuppressWarnings({"TypeParameterUnusedInFormals", "unchecked"})
  public <T> @Nullable T getAttribute(String name) {
    Object value = value(name);
    if (value != null && repository.saveMode() == SaveMode.ON_GET_ATTRIBUTE) {
      changed.add(name);
    }
    return (T) value;
  }

  @Override
  public Set<String> getAttributeNames() {
    return new HashSet<>(names);
  }

  @Override
  public void setAttribute(String name, @Nullable Object value) {
    if (value != null) {
      names.add(name);
      values.put(name, value);
    } else if (names.remove(name)) {
      values.remove(name);
    } else {
      return; // another request may have set it meanwhile
    }
    changed.add(name);
    repository.flush(this);
  }

  @Override
  public void removeAttribute(String name) {
    setAttribute(name, null);
  }

  @Override
  public Instant getCreationTime() {
    return created;
  }

  @Override
  public void setLastAccessedTime(Instant time) {
    accessed = time;
    repository.flush(this);
  }

  @Override
  public Instant getLastAccessedTime() {
    return accessed;
  }

  @Override
  public void setMaxInactiveInterval(Duration interval) {
    timeout = interval;
    isTimeoutChanged = true;
    repository.flush(this);
  }

  @Override
  public Duration getMaxInactiveInterval() {
    return timeout;
  }

  @Override
  public boolean isExpired() {
    return SessionChanges.isOver(accessed, timeout);
  }
}
