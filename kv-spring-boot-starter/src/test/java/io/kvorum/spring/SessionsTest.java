// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.core.serializer.support.SerializationFailedException;
import org.springframework.session.UuidSessionIdGenerator;

/** The repository for Spring Session. */
@KvorumTest
class SessionsTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  private final ReplicatedKv kv;
  private final StoredSessions sessions;

  SessionsTest(ReplicatedKv kv) {
    this.kv = kv;
    this.sessions = new StoredSessions(kv, TIMEOUT, UuidSessionIdGenerator.getInstance(), null);
  }

  private StoredSession login(String user) {
    StoredSession session = sessions.createSession();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
    sessions.save(session);
    return session;
  }

  private StoredSession read(StoredSession session) {
    return requireNonNull(sessions.findById(session.getId()));
  }

  @Test
  void aSessionExpiresWithItsIndexEntryUnlessItIsUsed(TestClock clock) {
    StoredSession idle = login("ann");
    StoredSession used = login("ann");
    StoredSession endless = login("anna");
    endless.setMaxInactiveInterval(Duration.ofSeconds(-1));
    sessions.save(endless);
    assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(idle.getId(), used.getId());

    clock.advance(TIMEOUT.dividedBy(2));
    used.setLastAccessedTime(Instant.now().plusMillis(1));
    sessions.save(used);
    clock.advance(TIMEOUT.dividedBy(2));
    assertThat(sessions.findById(idle.getId())).isNull();
    assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(used.getId());

    clock.advance(TIMEOUT);
    assertThat(sessions.findByPrincipalName("anna")).containsOnlyKeys(endless.getId());
    sessions.deleteById(endless.getId());
    assertThat(kv.scan(KeyRange.all(), 1)).isEmpty();
  }

  @Test
  void requestsAtTheSameTimeKeepEachOthersChanges() {
    StoredSession session = login("ann");
    session.setAttribute("old", 0);
    sessions.save(session);
    StoredSession slow = read(session);
    StoredSession quick = read(session);
    quick.setAttribute("a", 1);
    quick.removeAttribute("old");
    quick.setMaxInactiveInterval(Duration.ofHours(1));
    quick.setLastAccessedTime(slow.getLastAccessedTime().plusSeconds(1));
    sessions.save(quick);
    slow.setAttribute("b", 2);
    sessions.save(slow);

    StoredSession both = read(session);
    assertThat(both.getAttributeNames()).containsOnly("a", "b", PRINCIPAL_NAME_INDEX_NAME);
    assertThat(both.getMaxInactiveInterval()).hasHours(1);
    assertThat(both.getLastAccessedTime()).isEqualTo(quick.getLastAccessedTime());

    sessions.deleteById(session.getId());
    slow.setAttribute("c", 3);
    sessions.save(slow);
    assertThat(kv.scan(KeyRange.all(), 1)).as("a logout is final").isEmpty();
  }

  @Test
  void aNewIdAndANewUserReplaceTheOldOnes() {
    StoredSession session = read(login("ann"));
    String oldId = session.getId();
    String newId = session.changeSessionId();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "bob");
    sessions.save(session);

    assertThat(sessions.findById(oldId)).isNull();
    assertThat(sessions.findByPrincipalName("bob")).containsOnlyKeys(newId);
    assertThat(sessions.findByIndexNameAndIndexValue("another", "bob")).isEmpty();
    assertThat(kv.scan(KeyRange.all(), 3)).hasSize(2);
  }

  @Test
  void aSessionThatCannotBeUsedIsAbsent() {
    StoredSession session = sessions.createSession();
    session.setAttribute("socket", new Object());
    assertThatThrownBy(() -> sessions.save(session))
        .isInstanceOf(SerializationFailedException.class);
    assertThat(sessions.findById(session.getId())).isNull();
    assertThat(sessions.findById("x".repeat(100_000))).isNull();

    store("imported", new SessionState(Instant.EPOCH, Instant.EPOCH, TIMEOUT, null, Map.of()));
    assertThat(sessions.findById("imported")).isNull();
    Instant now = Instant.now();
    store("changed", new SessionState(now, now, TIMEOUT, null, Map.of("a", new byte[] {1})));
    assertThat(sessions.findById("changed")).isNull();
    store("right", new SessionState(now, now, TIMEOUT, null, Map.of()));
    assertThat(sessions.findById("right")).isNotNull();
  }

  private void store(String id, SessionState state) {
    kv.put(("kvorum.session/id/" + id).getBytes(UTF_8), SessionState.CODEC.encode(state));
  }

  @Test
  void theFormatStays() {
    byte[] bytes =
        HexFormat.of()
            .parseHex(
                "01 0000000000000001 0000000000000002 0000000000000003 01 0000000175 00000001"
                        .replace(" ", "")
                    + "0000000161"
                    + "0000000109");
    SessionState state = SessionState.CODEC.decode(bytes);
    assertThat(state.created()).isEqualTo(Instant.ofEpochMilli(1));
    assertThat(state.accessed()).isEqualTo(Instant.ofEpochMilli(2));
    assertThat(state.timeout()).hasMillis(3);
    assertThat(state.user()).isEqualTo("u");
    assertThat(state.attributes()).containsOnlyKeys("a").containsEntry("a", new byte[] {9});
    assertThat(SessionState.CODEC.encode(state)).isEqualTo(bytes);
  }
}
