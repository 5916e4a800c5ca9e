// SPDX-License-Identifier: Apache-2.0
package sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.spring.AutoConfigureTestKvorum;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;

/** The service on throwaway replicas: no certificates, no fixed ports, no waiting. */
class NotesInOneProcessTest {

  @Test
  @KvorumTest
  void aNoteIsKept(ReplicatedKv kv) {
    Notes notes = new Notes(kv);
    notes.write("milk", "two bottles");
    assertEquals("two bottles", notes.read("milk").getBody());
  }

  @Nested
  @SpringBootTest
  @AutoConfigureTestKvorum
  class WithSpring {

    @Autowired SessionRepository<? extends Session> sessions;
    @Autowired TestClock clock;

    @Test
    void aSessionEndsAfterHalfAnHour() {
      String id = saveNew(sessions);
      assertNotNull(sessions.findById(id));

      clock.advance(Duration.ofMinutes(30));

      assertNull(sessions.findById(id));
    }

    private <S extends Session> String saveNew(SessionRepository<S> repository) {
      S session = repository.createSession();
      repository.save(session);
      return session.getId();
    }
  }
}
