// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.KvorumTest;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** The warnings of workers. */
@KvorumTest
class JobLogTest {

  record Mail(int number) {}

  /**
   * @param observation the name of the one in scope, from which a tracer takes its ids
   */
  private record Warning(String text, String observation) {}

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Logger log = (Logger) LoggerFactory.getLogger("io.kvorum.records");
  private final ObservationRegistry registry = ObservationRegistry.create();
  private final List<Warning> warnings = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          Observation current = registry.getCurrentObservation();
          if (event.getLevel().equals(Level.WARN)) {
            warnings.add(
                new Warning(
                    event.getFormattedMessage(),
                    current == null ? "" : String.valueOf(current.getContext().getName())));
          }
        }
      };

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  @BeforeEach
  void listen() {
    registry.observationConfig().observationHandler(context -> true);
    appender.start();
    log.setLevel(Level.WARN);
    log.addAppender(appender);
  }

  @AfterEach
  void stopListening() {
    log.detachAppender(appender);
    log.setLevel(null);
  }

  @ImportAutoConfiguration({KvorumAutoConfiguration.class, KvorumRecordsAutoConfiguration.class})
  static class Failing {
    @JobHandler
    void send(Mail mail) {
      throw new IllegalStateException("not sent");
    }
  }

  @Test
  void aFailureIsLoggedOnceInsideTheObservationOfItsJob(KvNode node) {
    WorkQueue<Mail> mails = WorkQueue.builder("failing", Mail.class).maxAttempts(1).open(node.kv());
    try (var context = new AnnotationConfigApplicationContext()) {
      context.getBeanFactory().registerSingleton("node", node);
      context.registerBean(ObservationRegistry.class, () -> registry);
      context.registerBean("mails", WorkQueue.class, () -> mails);
      context.register(Failing.class);
      context.refresh();
      mails.enqueue(new Mail(1));
      await().atMost(PATIENCE).until(() -> mails.statistics().deadLetters() == 1);
    }
    assertThat(warnings).map(Warning::observation).containsExactly("kvorum.job");
  }

  @Test
  void theInterruptOfAShutdownIsNoWarning(ReplicatedKv kv) throws InterruptedException {
    WorkQueue<Mail> mails = WorkQueue.builder("stopped", Mail.class).open(kv);
    CompletableFuture<Thread> handler = new CompletableFuture<>();
    Workers workers =
        mails.work(
            1,
            job -> {
              handler.complete(Thread.currentThread());
              new CountDownLatch(1).await();
            });
    mails.enqueue(new Mail(1));
    await().atMost(PATIENCE).until(handler::isDone);
    workers.close(Duration.ZERO);
    handler.join().join();
    assertThat(warnings).isEmpty();
  }

  @Test
  void onlyDroppedOccurrencesAreLogged(ReplicatedKv kv) {
    Instant start = Instant.parse("2027-01-01T00:00:00Z");
    AtomicReference<Instant> now = new AtomicReference<>(start);
    WorkQueue<Mail> mails =
        WorkQueue.builder("late", Mail.class)
            .clock(now::get)
            .recurring("often", Schedule.every(Duration.ofMinutes(10)), new Mail(1))
            .recurring("hourly", Schedule.every(Duration.ofHours(1)), new Mail(2))
            .open(kv);
    now.set(start.plus(Duration.ofMinutes(65)));
    List<String> ran = new CopyOnWriteArrayList<>();
    try (Workers _ = mails.work(1, job -> ran.add(job.id()))) {
      await().atMost(PATIENCE).until(() -> ran.size() == 2);
    }
    assertThat(warnings)
        .map(Warning::text)
        .singleElement()
        .asString()
        .contains("often@2027-01-01T00:10:00Z", "2027-01-01T00:20:00Z");
  }
}
