// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;

/** One request's copy of an HTTP session. It knows what has changed since it was read or saved. */
final class StoredSession implements Session {

  private static final PrincipalNameIndexResolver<Session> USER =
      new PrincipalNameIndexResolver<>();
  private static final Set<String> ATTRIBUTES_OF_USER =
      Set.of(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

  private final MapSession values;
  private final Set<String> changedAttributes = new HashSet<>();
  private @Nullable String storedId;
  private Instant storedAccess;
  private boolean isTimeoutChanged;

  /**
   * A session with these values.
   *
   * @param storedId its id in the store; null if it is new
   */
  StoredSession(MapSession values, @Nullable String storedId) {
    this.values = values;
    this.storedId = storedId;
    this.storedAccess = access();
  }

  @Nullable String storedId() {
    return storedId;
  }

  boolean hasChanges() {
    return !getId().equals(storedId)
        || !access().equals(storedAccess)
        || isTimeoutChanged
        || !changedAttributes.isEmpty();
  }

  /** The state of a new session, before its {@link #changes}. */
  SessionState blank() {
    return new SessionState(
        getCreationTime(), storedAccess, getMaxInactiveInterval(), null, Map.of());
  }

  /** Applies the changes to a stored state, and keeps what other requests have changed. */
  UnaryOperator<SessionState> changes(Function<Object, byte[]> serializer) {
    Map<String, byte[]> written = new TreeMap<>();
    for (String name : changedAttributes) {
      Object value = getAttribute(name);
      if (value != null) {
        written.put(name, serializer.apply(value));
      }
    }
    boolean isUserChanged = ATTRIBUTES_OF_USER.stream().anyMatch(changedAttributes::contains);
    String user = isUserChanged ? USER.resolveIndexValueFor(this) : null;
    return stored -> {
      Map<String, byte[]> attributes = new TreeMap<>(stored.attributes());
      attributes.keySet().removeAll(changedAttributes);
      attributes.putAll(written);
      boolean isPassed =
          !stored.accessed().equals(storedAccess) && stored.accessed().isAfter(access());
      return new SessionState(
          stored.created(),
          isPassed ? stored.accessed() : access(),
          isTimeoutChanged ? getMaxInactiveInterval() : stored.timeout(),
          isUserChanged ? user : stored.user(),
          attributes);
    };
  }

  /* As exactly as the store keeps it. */
  private Instant access() {
    return getLastAccessedTime().truncatedTo(ChronoUnit.MILLIS);
  }

  void saved() {
    storedId = getId();
    changedAttributes.clear();
    storedAccess = access();
    isTimeoutChanged = false;
  }

  @Override
  public String getId() {
    return values.getId();
  }

  @Override
  public String changeSessionId() {
    return values.changeSessionId();
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> @Nullable T getAttribute(String name) {
    return values.getAttribute(name);
  }

  @Override
  public Set<String> getAttributeNames() {
    return values.getAttributeNames();
  }

  @Override
  public void setAttribute(String name, @Nullable Object value) {
    values.setAttribute(name, value);
    changedAttributes.add(name);
  }

  @Override
  public void removeAttribute(String name) {
    setAttribute(name, null);
  }

  @Override
  public Instant getCreationTime() {
    return values.getCreationTime();
  }

  @Override
  public void setLastAccessedTime(Instant time) {
    values.setLastAccessedTime(time);
  }

  @Override
  public Instant getLastAccessedTime() {
    return values.getLastAccessedTime();
  }

  @Override
  public void setMaxInactiveInterval(Duration interval) {
    values.setMaxInactiveInterval(interval);
    isTimeoutChanged = true;
  }

  @Override
  public Duration getMaxInactiveInterval() {
    return values.getMaxInactiveInterval();
  }

  @Override
  public boolean isExpired() {
    return values.isExpired();
  }
}
