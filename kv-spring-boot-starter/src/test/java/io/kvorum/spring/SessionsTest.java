// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.kvorum.api.Change;
import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.session.MapSession;
import org.springframework.session.SaveMode;
import org.springframework.session.Session;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

/** What the session repository does beyond {@link SessionContract}. */
@KvorumTest
@Timeout(120)
class SessionsTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final byte[] MARK = {1};

  private final ReplicatedKv kv;
  private final KvorumSessionRepository sessions;

  /** Another instance, which only listens. */
  private final KvorumSessionRepository listening;

  private final BlockingQueue<AbstractSessionEvent> events = new LinkedBlockingQueue<>();

  SessionsTest(ReplicatedKv kv) {
    this.kv = kv;
    this.sessions = new KvorumSessionRepository(kv);
    this.listening = new KvorumSessionRepository(kv);
    listening.setApplicationEventPublisher(event -> {
      events.add((AbstractSessionEvent) event);
      if (event instanceof SessionDeletedEvent) {
        throw new IllegalStateException("a listener that fails ends no events");
      }
    });
    listening.cleanUp();
  }

  @AfterEach
  void close() {
    sessions.close();
    listening.close();
  }

  private Session login(String user) {
    Session session = sessions.createSession();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
    sessions.save(session);
    return session;
  }

  private Session read(String id) {
    return requireNonNull(sessions.findById(id));
  }

  private void touch(Session session) {
    session.setLastAccessedTime(Instant.now().plusMillis(1));
    sessions.save(session);
  }

  private void assertNext(Class<?> kind, Session session) throws InterruptedException {
    AbstractSessionEvent event = events.take();
    assertThat(event).isInstanceOf(kind);
    assertThat(event.getSessionId()).isEqualTo(session.getId());
    Session shown = event.getSession();
    assertThat(shown.<Object>getAttribute(PRINCIPAL_NAME_INDEX_NAME))
        .isEqualTo(session.getAttribute(PRINCIPAL_NAME_INDEX_NAME));
  }

  private List<String> keys() {
    return kv.scan(KeyRange.all(), 100).stream()
        .map(entry -> new String(entry.key(), UTF_8))
        .filter(key -> !key.startsWith("kvorum.session/event/"))
        .toList();
  }

  @Test
  void everyInstanceHearsOfEachBeginningAndEndOnceAndNothingStays(TestClock clock)
      throws Exception {
    Session idle = login("ann");
    Session used = login("bob");
    Session endless = login("cy");
    for (Session session : List.of(idle, used, endless)) {
      assertNext(SessionCreatedEvent.class, session);
    }
    endless.setMaxInactiveInterval(Duration.ofSeconds(-1));
    sessions.save(endless);

    clock.advance(TIMEOUT.dividedBy(2));
    used.changeSessionId();
    touch(used);
    clock.advance(TIMEOUT.dividedBy(2));
    assertThat(sessions.findById(idle.getId())).isNull();
    sessions.cleanUp();
    listening.cleanUp();
    assertNext(SessionExpiredEvent.class, idle);
    sessions.deleteById(idle.getId());
    assertThat(sessions.findByPrincipalName("bob")).containsOnlyKeys(used.getId());

    sessions.deleteById(endless.getId());
    assertNext(SessionDeletedEvent.class, endless);
    clock.advance(TIMEOUT);
    sessions.cleanUp();
    assertNext(SessionExpiredEvent.class, used);
    clock.advance(SessionChanges.GRACE);
    sessions.cleanUp();
    assertThat(keys()).isEmpty();
    Session last = login("di");
    assertNext(SessionCreatedEvent.class, last);
  }

  @Test
  void anExpiryIsPublishedInAStoreThatNobodyUses() throws Exception {
    sessions.setDefaultMaxInactiveInterval(Duration.ofMillis(300));
    Session session = login("ann");
    assertNext(SessionCreatedEvent.class, session);
    assertNext(SessionExpiredEvent.class, session);
  }

  @Test
  void aSlowRequestOutlastsTheExpiryAndTheCleanUpButNoLogout(TestClock clock) {
    Session slow = read(login("ann").getId());
    Session loggedOut = read(login("bob").getId());
    clock.advance(TIMEOUT);
    sessions.cleanUp();
    sessions.deleteById(loggedOut.getId());
    touch(loggedOut);
    slow.setAttribute("order", 7);
    touch(slow);
    clock.advance(SessionChanges.GRACE.multipliedBy(2));
    sessions.cleanUp();

    assertThat(sessions.findById(loggedOut.getId())).isNull();
    assertThat(read(slow.getId()).<Object>getAttribute("order")).isEqualTo(7);
    assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(slow.getId());
  }

  @Test
  void onlyChangesAreCommitted() throws Exception {
    sessions.setSaveMode(SaveMode.ALWAYS);
    Session created = login("ann");
    created.setAttribute("basket", new byte[100_000]);
    created.setAttribute("count", 0);
    sessions.save(created);

    assertThat(committedBy(() -> touch(read(created.getId())))).isBetween(1, 100);
    Session counting = read(created.getId());
    counting.setAttribute("count", 1);
    assertThat(committedBy(() -> touch(counting))).isBetween(100, 500);
    counting.changeSessionId();
    assertThat(committedBy(() -> touch(counting))).isBetween(100, 1_000);
  }

  /* The bytes of keys and values. */
  private int committedBy(Runnable request) throws Exception {
    long before = kv.readTimestamp();
    request.run();
    long after = kv.put(MARK, MARK).timestamp();
    CompletableFuture<Integer> sum = new CompletableFuture<>();
    kv.watch(KeyRange.all(), before)
        .subscribe(
            new Flow.Subscriber<>() {
              private int bytes;

              @Override
              public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
              }

              @Override
              public void onNext(CommitEvent commit) {
                if (commit.commitTs() >= after) {
                  sum.complete(bytes);
                }
                for (Change change : commit.changes()) {
                  bytes +=
                      change instanceof Change.Put put ? put.key().length + put.value().length : 0;
                }
              }

              @Override
              public void onError(Throwable why) {
                sum.completeExceptionally(why);
              }

              @Override
              public void onComplete() {}
            });
    return sum.get();
  }

  @Test
  void aSaveWithAnUnknownOutcomeMayBeRepeated() throws Exception {
    FaultyStore store = new FaultyStore(kv);
    try (KvorumSessionRepository unlucky = new KvorumSessionRepository(store.kv)) {
      Session session = unlucky.createSession();
      for (int i = 0; i < 2; i++) {
        session.changeSessionId();
        store.faults.add(FaultyStore.Fault.ANSWER_LOST);
        assertThatThrownBy(() -> unlucky.save(session)).isInstanceOf(OutcomeUnknownException.class);
        unlucky.save(session);
      }
      unlucky.deleteById(session.getId());
      assertThat(events.take()).isInstanceOf(SessionCreatedEvent.class);
      assertNext(SessionDeletedEvent.class, session);
      assertThat(keys()).isEmpty();
    }
  }

  @Test
  void anImportThatHasDroppedTheExpiryKeepsNoSessionAlive(TestClock clock) throws Exception {
    Session session = login("ann");
    kv.put(("kvorum.session/access/" + session.getId()).getBytes(UTF_8), Codec.int64().encode(0L));
    assertThat(sessions.findById(session.getId())).isNull();
    clock.advance(TIMEOUT);
    sessions.cleanUp();
    assertNext(SessionCreatedEvent.class, session);
    assertNext(SessionExpiredEvent.class, session);
  }

  @Test
  @SuppressWarnings("NullAway")
  void badArgumentsAreRefused() {
    assertThatThrownBy(() -> sessions.save(new MapSession()))
        .isInstanceOf(InvalidArgumentException.class);
    assertThatThrownBy(() -> sessions.setSaveMode(null)).hasMessageContaining("mode is null");
    assertThatThrownBy(() -> new KvorumSessionRepository(null)).hasMessageContaining("kv is null");
  }

  // ---- stored by 0.3 ---------------------------------------------------------------------------

  private KvMap<String, SessionState> ofOldVersion() {
    return kv.unregisteredMap("kvorum.session/id/", Codec.utf8(), SessionState.CODEC);
  }

  /* As version 0.3 saves: without the last field, and with no grace. */
  private void storeAsOldVersion(String id, Duration timeout) {
    Instant now = Instant.now();
    Map<String, byte[]> attributes =
        Map.of("a", new SerializingConverter().convert(1), "broken", new byte[] {1});
    ofOldVersion().put(id, new SessionState(now, now, timeout, null, attributes, null), timeout);
  }

  @Test
  void aSessionOfTheOldVersionStaysInItsFormat(TestClock clock) throws Exception {
    sessions.setConversionService(new GenericConversionService()); // is not asked
    storeAsOldVersion("old", Duration.ofMinutes(1));
    Session session = read("old");
    clock.advance(Duration.ofMinutes(2));
    assertThat(session.<Object>getAttribute("a")).isEqualTo(1);
    assertThat(session.<Object>getAttribute("broken")).isNull();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "ann");
    session.changeSessionId();
    touch(session);

    SessionState stored = requireNonNull(ofOldVersion().get(session.getId()));
    assertThat(stored.user()).isEqualTo("ann");
    assertThat(stored.attributes()).containsOnlyKeys("a", "broken", PRINCIPAL_NAME_INDEX_NAME);
    assertThat(sessions.findById("old")).isNull();
    assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(session.getId());
    sessions.deleteById(session.getId());
    assertNext(SessionDeletedEvent.class, session);
    touch(session);
    assertThat(keys()).isEmpty();
  }

  @Test
  void newSessionsHaveTheNewFormatBesideStoredOldOnes() {
    storeAsOldVersion("old", TIMEOUT);
    assertThat(ofOldVersion().containsKey(login("ann").getId())).isFalse();
  }

  @Test
  void theFormatsStay() {
    String first =
        "01 0000000000000001 0000000000000002 0000000000000003 01 0000000175 00000001 0000000161 0000000109";
    SessionState state = SessionState.CODEC.decode(bytes(first));
    assertThat(state.created()).isEqualTo(Instant.ofEpochMilli(1));
    assertThat(state.accessed()).isEqualTo(Instant.ofEpochMilli(2));
    assertThat(state.timeout()).hasMillis(3);
    assertThat(state.user()).isEqualTo("u");
    assertThat(state.attributes()).containsOnlyKeys("a").containsEntry("a", new byte[] {9});
    assertThat(state.shared()).isNull();
    assertThat(SessionState.CODEC.encode(state.sharedAt(Instant.ofEpochMilli(4))))
        .isEqualTo(bytes(first + "0000000000000004"));

    SessionHead head =
        new SessionHead(
            new UUID(1, 2),
            "i",
            Instant.ofEpochMilli(3),
            Duration.ofMillis(4),
            "u",
            Set.of("a"),
            5,
            true);
    byte[] second =
        bytes(
            "02 0000000000000001 0000000000000002 0000000169 0000000000000003 0000000000000004"
                + "0000000000000005 01 01 0000000175 00000001 0000000161");
    assertThat(SessionHead.CODEC.encode(head)).isEqualTo(second);
    assertThat(SessionHead.CODEC.decode(second)).isEqualTo(head);
  }

  private static byte[] bytes(String hex) {
    return HexFormat.of().parseHex(hex.replace(" ", ""));
  }
}
