// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import java.io.ObjectInputStream;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.session.SessionInformation;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.FlushMode;
import org.springframework.session.IndexResolver;
import org.springframework.session.SaveMode;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;

/** What a {@link FindByIndexNameSessionRepository} and its sessions do. */
abstract class SessionContract {

  private static final String CONTEXT = "SPRING_SECURITY_CONTEXT";

  private final BackEnd store;
  private final FindByIndexNameSessionRepository<Session> sessions;
  private final String user = UUID.randomUUID().toString();

  SessionContract(BackEnd store) {
    this.store = store;
    this.sessions = store.sessions(Map.of());
  }

  /** Reads as a class does that only the next version of a service has. */
  static final class Unreadable implements Serializable {
    private static final long serialVersionUID = 1L;

    private void readObject(ObjectInputStream in) throws ClassNotFoundException {
      throw new ClassNotFoundException("Unreadable");
    }
  }

  private String stored(Map<String, Object> attributes) {
    Session session = sessions.createSession();
    attributes.forEach(session::setAttribute);
    sessions.save(session);
    return session.getId();
  }

  private Session read(String id) {
    return requireNonNull(sessions.findById(id));
  }

  private void change(String id, Consumer<Session> request) {
    Session session = read(id);
    request.accept(session);
    sessions.save(session);
  }

  private Map<String, Object> attributes(String id) {
    Session session = read(id);
    Map<String, Object> all = new HashMap<>();
    session.getAttributeNames().forEach(name -> all.put(name, session.getRequiredAttribute(name)));
    return all;
  }

  private static Object login(String name) {
    return new SecurityContextImpl(new TestingAuthenticationToken(name, ""));
  }

  @Test
  void aNewSessionIsStoredByItsSave() {
    Session session = sessions.createSession();
    assertThat(session.getMaxInactiveInterval()).hasMinutes(30);
    assertThat(session.getLastAccessedTime()).isEqualTo(session.getCreationTime());
    assertThat(session.isExpired()).isFalse();
    assertThat(sessions.findById(session.getId())).isNull();
    sessions.save(session);

    Session found = requireNonNull(store.sessions(Map.of()).findById(session.getId()));
    assertThat(found.getId()).isEqualTo(session.getId());
    assertThat(found.getCreationTime())
        .isEqualTo(session.getCreationTime().truncatedTo(ChronoUnit.MILLIS))
        .isEqualTo(found.getLastAccessedTime());
    assertThat(found.getMaxInactiveInterval()).hasMinutes(30);
    assertThat(found.getAttributeNames()).isEmpty();
  }

  @Test
  void attributesAreAskedForInThreeWays() {
    Session session = read(stored(Map.of("list", new ArrayList<>(), "", 1, "a/\0", 2)));
    assertThat(session.<Object>getAttribute("list")).isSameAs(session.getAttribute("list"));
    assertThat(session.<Object>getAttribute("absent")).isNull();
    assertThat(session.getAttributeOrDefault("absent", 7)).isEqualTo(7);
    assertThat(session.getAttributeOrDefault("", 7)).isEqualTo(1);
    assertThatThrownBy(() -> session.getRequiredAttribute("absent"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(session.getAttributeNames()).containsOnly("list", "", "a/\0");
    session.getAttributeNames().forEach(session::removeAttribute); // the set is a copy
    assertThat(session.getAttributeNames()).isEmpty();
  }

  @Test
  @SuppressWarnings("NullAway")
  void theLastChangeOfAnAttributeCounts() {
    String id = stored(Map.of("kept", 0, "twice", 0, "gone", 0, "back", 0, "null", 0));
    change(
        id,
        session -> {
          session.setAttribute("twice", 1);
          session.setAttribute("twice", 2);
          session.setAttribute("gone", 1);
          session.removeAttribute("gone");
          session.removeAttribute("back");
          session.setAttribute("back", 1);
          session.setAttribute("null", null);
          session.setAttribute("brief", 1);
          session.removeAttribute("brief");
        });
    assertThat(attributes(id)).isEqualTo(Map.of("kept", 0, "twice", 2, "back", 1));
  }

  @Test
  void aLargeAttributeIsKept() {
    assertThat(read(stored(Map.of("a", new byte[2_000_000]))).<byte[]>getAttribute("a"))
        .hasSize(2_000_000);
  }

  @Test
  void anAttributeThatCannotBeSerializedFailsTheWholeSave() {
    Session session = read(stored(Map.of()));
    session.setAttribute("fine", 1);
    session.setAttribute("socket", new Object());
    assertThatThrownBy(() -> sessions.save(session)).isInstanceOf(ConversionException.class);
    assertThat(attributes(session.getId())).isEmpty();
  }

  @Test
  void aRequestSeesTheAttributesOfItsBeginning() {
    String id = stored(Map.of("a", 1, "b", 1));
    Session slow = read(id);
    change(id, session -> session.setAttribute("a", 2));
    assertThat(slow.<Object>getAttribute("a")).isEqualTo(1);
    sessions.deleteById(id);
    assertThat(slow.<Object>getAttribute("b")).isEqualTo(1);
  }

  @Test
  void concurrentRequestsKeepEachOthersChanges() {
    String id = stored(Map.of("read", 0));
    Session slow = read(id);
    assertThat(slow.<Object>getAttribute("read")).isEqualTo(0);
    change(id, quick -> Map.of("read", 1, "flash", 1).forEach(quick::setAttribute));
    slow.setAttribute("slow", 1);
    slow.removeAttribute("flash");
    sessions.save(slow);
    assertThat(attributes(id)).isEqualTo(Map.of("read", 1, "flash", 1, "slow", 1));

    change(id, later -> later.setAttribute("slow", 2));
    sessions.save(slow);
    assertThat(attributes(id)).as("a second save undoes nothing").containsEntry("slow", 2);
  }

  @Test
  void twoRequestsAddTheSameAttribute() {
    String id = stored(Map.of());
    Session slow = read(id);
    change(id, quick -> quick.setAttribute("a", 1));
    slow.setAttribute("a", 2);
    assertThat(Outcome.of(() -> sessions.save(slow)))
        .isEqualTo(store.differs(Outcome.DONE, "DuplicateKeyException"));
    assertThat(attributes(id)).containsEntry("a", store.differs(2, 1));
  }

  @Test
  void aSlowRequestAndTheTimesAndIdOfAQuickOne() {
    String id = stored(Map.of());
    Session slow = read(id);
    Instant begun = slow.getLastAccessedTime();
    Session quick = read(id);
    quick.setLastAccessedTime(begun.plusSeconds(2));
    quick.setMaxInactiveInterval(Duration.ofHours(1));
    String newId = quick.changeSessionId();
    sessions.save(quick);
    slow.setLastAccessedTime(begun.plusSeconds(1));
    sessions.save(slow);

    assertThat(sessions.findById(store.differs(id, newId))).isNull();
    Session both = read(store.differs(newId, id));
    assertThat(both.getLastAccessedTime()).isEqualTo(begun.plusSeconds(store.differs(2, 1)));
    assertThat(both.getMaxInactiveInterval()).hasMinutes(store.differs(60, 30));
  }

  @Test
  void aDeleteIsFinal() {
    String id = stored(Map.of("a", 1));
    Session slow = read(id);
    sessions.deleteById(id);
    sessions.deleteById(id);
    slow.setAttribute("b", 1);
    slow.setLastAccessedTime(Instant.now().plusSeconds(1));
    sessions.save(slow);
    assertThat(sessions.findById(id)).isNull();
    slow.changeSessionId();
    sessions.save(slow);
    assertThat(sessions.findById(slow.getId())).isNull();
  }

  @Test
  @SuppressWarnings("NullAway")
  void anyIdMayBeAskedFor() {
    for (String id : Arrays.asList("", "unknown", "x".repeat(100_000), null)) {
      assertThat(sessions.findById(id)).isNull();
      sessions.deleteById(id);
    }
  }

  @Test
  void theTimeoutCountsFromTheLastAccess() {
    String old = stored(Map.of());
    change(old, session -> session.setLastAccessedTime(Instant.now().minusSeconds(1_700)));
    assertThat(read(old).isExpired()).isFalse();
    Session shortened = read(old);
    shortened.setMaxInactiveInterval(Duration.ofMinutes(1));
    assertThat(shortened.isExpired()).isTrue();
    sessions.save(shortened);
    assertThat(sessions.findById(old)).isNull();

    String zero = stored(Map.of());
    change(zero, session -> session.setMaxInactiveInterval(Duration.ZERO));
    assertThat(sessions.findById(zero)).isNull();

    for (int seconds : new int[] {-1, Integer.MAX_VALUE}) {
      String id = stored(Map.of());
      change(
          id,
          session -> {
            session.setMaxInactiveInterval(Duration.ofSeconds(seconds));
            session.setLastAccessedTime(Instant.now().minus(Duration.ofDays(3_650)));
          });
      assertThat(read(id).getMaxInactiveInterval()).hasSeconds(seconds);
    }
  }

  @Test
  void aRequestThatBeganInAValidSessionKeepsItsWrite() {
    String id = stored(Map.of("a", 1));
    Session slow = read(id);
    change(id, session -> session.setLastAccessedTime(Instant.EPOCH)); // as if the time passed
    slow.setLastAccessedTime(Instant.now().plusSeconds(1));
    slow.setAttribute("order", 7);
    sessions.save(slow);
    assertThat(attributes(id)).isEqualTo(Map.of("a", 1, "order", 7));
  }

  @Test
  void aNewIdReplacesTheOldOnes() {
    Session session = sessions.createSession();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
    List<String> former = new ArrayList<>(List.of(session.getId(), session.changeSessionId()));
    sessions.save(session);
    former.add(session.changeSessionId());
    String last = session.changeSessionId();
    session.setAttribute("b", 2);
    sessions.save(session);
    sessions.save(session);

    assertThat(session.getId()).isEqualTo(last);
    assertThat(former).allSatisfy(id -> assertThat(sessions.findById(id)).isNull());
    assertThat(attributes(last)).containsOnlyKeys(PRINCIPAL_NAME_INDEX_NAME, "b");
    assertThat(sessions.findByPrincipalName(user)).containsOnlyKeys(last);
  }

  @Test
  void aNewIdCountsFromItsSave() {
    String id = stored(Map.of());
    sessions.deleteById(read(id).changeSessionId());
    assertThat(sessions.findById(id)).isNotNull();
  }

  @Test
  void requestsBesideALoginReachTheSameSession() {
    String id = stored(Map.of());
    Session first = read(id);
    Session second = read(id);
    Session shopper = read(id);
    first.changeSessionId();
    second.changeSessionId();
    shopper.setAttribute("cart", 1);
    List.of(first, second, shopper).forEach(sessions::save);
    assertThat(sessions.findById(id)).isNull();
    assertThat(sessions.findById(first.getId())).isNull();
    assertThat(attributes(second.getId())).isEqualTo(Map.of("cart", 1));
  }

  @Test
  void theIndexFollowsTheUser() {
    for (String name : List.of(PRINCIPAL_NAME_INDEX_NAME, CONTEXT)) {
      Function<String, Object> value = who -> name.equals(CONTEXT) ? login(who) : who;
      String id = stored(Map.of(name, value.apply(user)));
      change(id, session -> session.setAttribute("other", 1));
      assertThat(sessions.findByPrincipalName(user)).containsOnlyKeys(id);
      assertThat(sessions.findByPrincipalName(user).values())
          .allMatch(session -> session.getAttribute("other") != null);
      change(id, session -> session.setAttribute(name, value.apply(user + 2)));
      assertThat(sessions.findByPrincipalName(user)).isEmpty();
      assertThat(sessions.findByPrincipalName(user + 2)).containsOnlyKeys(id);
      change(id, session -> session.removeAttribute(name));
      assertThat(sessions.findByPrincipalName(user + 2)).isEmpty();
    }
  }

  @Test
  @SuppressWarnings("NullAway")
  void theIndexHasExactNames() {
    Map<String, String> ids = new HashMap<>();
    for (String name : List.of(user, user + "/", user + "a", user + "A", user + "\0")) {
      ids.put(name, stored(Map.of(PRINCIPAL_NAME_INDEX_NAME, name)));
    }
    ids.forEach((name, id) -> assertThat(sessions.findByPrincipalName(name)).containsOnlyKeys(id));
    assertThat(sessions.findByPrincipalName(null)).isEmpty();
    assertThat(sessions.findByIndexNameAndIndexValue("another", user)).isEmpty();
    sessions.deleteById(ids.get(user));
    assertThat(sessions.findByPrincipalName(user)).isEmpty();
  }

  @Test
  void endingAllSessionsOfAUserEndsThoseThatExpireUnderARequest() {
    String id = stored(Map.of(PRINCIPAL_NAME_INDEX_NAME, user));
    Session slow = read(id);
    change(id, session -> session.setLastAccessedTime(Instant.EPOCH));
    Set<String> listed = sessions.findByPrincipalName(user).keySet();
    assertThat(listed).hasSize(store.differs(0, 1));
    listed.forEach(sessions::deleteById);
    slow.setLastAccessedTime(Instant.now().plusSeconds(1));
    sessions.save(slow);
    assertThat(sessions.findById(id)).isNull();
  }

  @Test
  void anUnreadableAttributeHidesNothingElse() {
    String id = stored(Map.of(PRINCIPAL_NAME_INDEX_NAME, user, "new", new Unreadable()));
    change(id, session -> session.setAttribute("a", 1));
    Session session = read(id);
    assertThat(session.<Object>getAttribute("a")).isEqualTo(1);
    assertThat(session.getAttributeNames()).contains("new");
    assertThat(sessions.findByPrincipalName(user)).containsOnlyKeys(id);
    assertThat(Outcome.of(() -> assertThat(session.<Object>getAttribute("new")).isNull()))
        .isEqualTo(store.differs(Outcome.DONE, "ConversionFailedException"));
    change(id, again -> again.removeAttribute("new"));
    assertThat(attributes(id)).containsOnlyKeys("a", PRINCIPAL_NAME_INDEX_NAME);
  }

  @Test
  void springSecurityListsAndExpiresTheSessionsOfAUser() {
    String id = stored(Map.of(CONTEXT, login(user)));
    var registry = new SpringSessionBackedSessionRegistry<>(sessions);
    List<SessionInformation> listed = registry.getAllSessions(user, false);
    assertThat(listed).extracting(SessionInformation::getSessionId).containsExactly(id);
    listed.get(0).expireNow();
    assertThat(registry.getAllSessions(user, false)).isEmpty();
    assertThat(registry.getAllSessions(user, true)).hasSize(1);
  }

  @Test
  void theSaveModeSaysWhichAttributesAreWritten() {
    for (SaveMode mode : SaveMode.values()) {
      String id = stored(Map.of("read", new ArrayList<>(), "unread", 0));
      var moded = store.sessions(Map.of("SaveMode", mode));
      Session session = requireNonNull(moded.findById(id));
      session.<List<Integer>>getRequiredAttribute("read").add(1);
      change(id, other -> other.setAttribute("unread", 1));
      moded.save(session);
      // The JDBC repository takes ALWAYS, and then saves as by default.
      SaveMode done =
          mode == SaveMode.ALWAYS ? store.differs(mode, SaveMode.ON_SET_ATTRIBUTE) : mode;
      assertThat(attributes(id))
          .as(mode.name())
          .containsEntry("read", done == SaveMode.ON_SET_ATTRIBUTE ? List.of() : List.of(1))
          .containsEntry("unread", done == SaveMode.ALWAYS ? 0 : 1);
    }
  }

  @Test
  void anImmediateFlushNeedsNoSave() {
    Session session = store.sessions(Map.of("FlushMode", FlushMode.IMMEDIATE)).createSession();
    String id = session.getId();
    assertThat(attributes(id)).isEmpty();
    session.setAttribute("a", 1);
    assertThat(attributes(id)).containsOnlyKeys("a");
    session.removeAttribute("a");
    assertThat(attributes(id)).isEmpty();
    session.setMaxInactiveInterval(Duration.ofHours(1));
    assertThat(read(id).getMaxInactiveInterval()).hasHours(1);
    Instant access = read(id).getLastAccessedTime().plusSeconds(1);
    session.setLastAccessedTime(access);
    assertThat(read(id).getLastAccessedTime()).isEqualTo(access);
  }

  @Test
  void idsTimeoutSerializerAndIndexCanBeSet() {
    AtomicInteger count = new AtomicInteger();
    GenericConversionService texts = new GenericConversionService();
    texts.addConverter(Object.class, byte[].class, value -> value.toString().getBytes(UTF_8));
    texts.addConverter(byte[].class, Object.class, bytes -> new String(bytes, UTF_8));
    SessionIdGenerator ids = () -> user.substring(1) + count.incrementAndGet();
    IndexResolver<Session> byMail =
        session -> Map.of(PRINCIPAL_NAME_INDEX_NAME, session.getAttributeOrDefault("mail", "none"));
    var own =
        store.sessions(
            Map.of(
                "SessionIdGenerator", ids,
                "DefaultMaxInactiveInterval", Duration.ofHours(2),
                "ConversionService", texts,
                "IndexResolver", byMail));
    Session session = own.createSession();
    session.setAttribute("mail", user);
    session.setAttribute("plain", Optional.empty());
    own.save(session);

    Session found = requireNonNull(own.findByPrincipalName(user).get(user.substring(1) + 1));
    assertThat(found.<Object>getAttribute("plain")).isEqualTo("Optional.empty");
    assertThat(found.getMaxInactiveInterval()).hasHours(2);
    assertThat(found.changeSessionId()).isEqualTo(user.substring(1) + 2);

    count.set(0);
    assertThatThrownBy(() -> own.save(own.createSession()), "an id that is in use");
    assertThat(own.findByPrincipalName(user)).hasSize(1);
  }
}
