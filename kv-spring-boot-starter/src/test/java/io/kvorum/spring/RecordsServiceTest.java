// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import brave.Tracing;
import brave.baggage.BaggageField;
import brave.baggage.BaggagePropagation;
import brave.baggage.BaggagePropagationConfig.SingleBaggageField;
import brave.context.slf4j.MDCScopeDecorator;
import brave.handler.MutableSpan;
import brave.handler.SpanHandler;
import brave.propagation.B3Propagation;
import brave.propagation.ThreadLocalCurrentTraceContext;
import brave.propagation.TraceContext;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Job;
import io.kvorum.records.JobState;
import io.kvorum.records.Migration;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.FreePorts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.brave.bridge.BraveCurrentTraceContext;
import io.micrometer.tracing.brave.bridge.BravePropagator;
import io.micrometer.tracing.brave.bridge.BraveTracer;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingSenderTracingObservationHandler;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** What users and operators see of a web service with tables and queues. */
@Tag("slow")
@Timeout(300)
class RecordsServiceTest {

  record User(String id, String email) {}

  record Welcome(String user) {}

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path dir;
  private final HttpClient http = HttpClient.newHttpClient();

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import(Pages.class)
  static class Service {
    volatile Consumer<Job<Welcome>> mailer = job -> {};

    // guide: beans
    @Bean
    Table<String, User> users(ReplicatedKv kv) {
      return Table.builder("users", User.class, "id", String.class).openInBackground(kv);
    }

    @Bean
    WorkQueue<Welcome> mails(ReplicatedKv kv) {
      return WorkQueue.builder("mails", Welcome.class).openInBackground(kv);
    }

    @JobHandler(threads = 8) // finds its queue by the payload's type
    void send(Job<Welcome> job) {
      mailer.accept(job);
    }

    // guide ends

    @Bean
    SecurityFilterChain open(HttpSecurity security) throws Exception {
      return security.authorizeHttpRequests(all -> all.anyRequest().permitAll()).build();
    }
  }

  @RestController
  record Pages(ReplicatedKv kv, Table<String, User> users, WorkQueue<Welcome> mails) {

    @GetMapping("/register")
    String register() {
      return kv.transact(tx -> {
        users.in(tx).put(new User("ann", "ann@example.com"));
        return mails.in(tx).enqueue(new Welcome("ann"));
      });
    }

    @GetMapping("/admin")
    List<Object> admin() {
      return List.of(
          users.entries().page(null, 9),
          mails.statistics(),
          mails.deadLetters().page(null, 9),
          mails.jobs(JobState.WAITING, null, 9));
    }
  }

  private ConfigurableApplicationContext start(String... properties) {
    Stream<String> usual =
        Stream.of(
            "server.port=0",
            "server.address=127.0.0.1",
            "kvorum.session.enabled=true", // the JDBC store is on the class path, too
            "kvorum.data-dir=" + dir,
            "management.endpoints.web.exposure.include=health,kvorum",
            "management.endpoint.health.show-details=always",
            "management.endpoint.health.probes.enabled=true");
    return SpringApplication.run(
        Service.class,
        Stream.concat(usual, Stream.of(properties)).map("--"::concat).toArray(String[]::new));
  }

  /** The status, a space and the body. */
  private String get(ApplicationContext service, String path, String... headers) throws Exception {
    String port = service.getEnvironment().getRequiredProperty("local.server.port");
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    var response =
        http.send(
            (headers.length == 0 ? request : request.headers(headers)).build(),
            HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(PATIENCE).untilAsserted(assertion);
  }

  private void assertLiveButUnavailable(ApplicationContext service) throws Exception {
    assertThat(get(service, "/actuator/health/liveness")).startsWith("200");
    assertThat(get(service, "/actuator/health/readiness")).startsWith("503");
    assertThat(get(service, "/register")).startsWith("503");
    assertThat(get(service, "/admin")).startsWith("503");
  }

  private void assertRecovers(ApplicationContext service) {
    eventually(() -> assertThat(get(service, "/actuator/health/readiness")).startsWith("200"));
    eventually(() -> assertThat(get(service, "/register")).startsWith("200"));
    eventually(() -> assertThat(get(service, "/admin")).contains("\"depth\":0"));
  }

  @Test
  void aServiceStartsWhileItsClusterIsDown() throws Exception {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (var service =
        start("kvorum.client=true", "kvorum.seeds=" + address, "kvorum.request-timeout=2s")) {
      assertLiveButUnavailable(service);
      assertThat(get(service, "/actuator/kvorum")).contains("users", "is not open");

      try (var _ =
          KvNode.builder()
              .dataDir(dir)
              .peer("n1")
              .address(address)
              .seeds(address)
              .replicas(1)
              .start()) {
        assertRecovers(service);
        service.stop();
      }
    }
  }

  /* A shutdown that waited for one request to time out would take ten minutes. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aShutdownWaitsForNoClusterThatIsDown(boolean isClient, @TempDir Path otherDir)
      throws Exception {
    List<String> addresses = FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();
    int replicas = isClient ? 1 : 2;
    String seeds = String.join(",", addresses.subList(0, replicas));
    KvNode.Builder settings = KvNode.builder().dataDir(otherDir).seeds(seeds).replicas(replicas);
    var starting =
        CompletableFuture.supplyAsync(settings.peer("n1").address(addresses.get(0))::start);
    try (var service =
            start(
                "kvorum.client=" + isClient,
                "kvorum.id=n2",
                "kvorum.address=" + addresses.get(1),
                "kvorum.seeds=" + seeds,
                "kvorum.replicas=" + replicas,
                "kvorum.request-timeout=10m",
                "kvorum.jobs.grace-period=1s");
        KvNode other = starting.join()) {
      CompletableFuture<Thread> handler = new CompletableFuture<>();
      service.getBean(Service.class).mailer =
          job -> {
            handler.complete(Thread.currentThread());
            while (!Thread.currentThread().isInterrupted()) {
              LockSupport.park();
            }
          };
      assertThat(get(service, "/register")).startsWith("200");
      assertThat(handler).succeedsWithin(PATIENCE);
      other.close();

      assertThat(CompletableFuture.runAsync(service::close)).succeedsWithin(Duration.ofSeconds(50));
      await().atMost(PATIENCE).until(() -> !handler.join().isAlive());
    }
  }

  private static Migration migration(ReplicatedKv kv) {
    Table<String, User> users = Table.builder("users", User.class, "id", String.class).open(kv);
    return Table.builder("people", User.class, "id", String.class)
        .migratedFrom(users, same -> same, same -> same)
        .open(kv)
        .migration();
  }

  @Test
  void aWrongPhaseIsAProblemOfARunningServiceAndKeepsAStartingOneUnready() throws Exception {
    try (var running = start()) {
      assertRecovers(running);
      assertThat(get(running, "/actuator/kvorum")).doesNotContain("cannot use table");

      migration(running.getBean(ReplicatedKv.class)).start();

      assertThat(get(running, "/actuator/health/readiness")).startsWith("200");
      assertThat(get(running, "/actuator/kvorum")).contains("cannot use table", "migratedFrom");
    }
    try (var starting = start()) {
      eventually(() -> assertThat(get(starting, "/actuator/health")).contains("migratedFrom"));
      assertThat(get(starting, "/actuator/health/readiness")).startsWith("503");

      migration(starting.getBean(ReplicatedKv.class)).rollBack();
      assertRecovers(starting);
    }
  }

  @Test
  void aWrongSchemaKeepsTheServiceUnreadyAndItsJobsWaiting() throws Exception {
    record OldUser(String id) {}
    try (KvNode node = KvNode.open(dir)) {
      Table.builder("users", OldUser.class, "id", String.class).open(node.kv());
      WorkQueue.builder("mails", Welcome.class).open(node.kv()).enqueue(new Welcome("bob"));
    }
    try (var service = start()) {
      eventually(() -> assertThat(get(service, "/actuator/health")).contains("email", "is new"));
      assertLiveButUnavailable(service);
      assertThat(get(service, "/actuator/kvorum")).contains("\"ready\":false", "is new");
      assertThat(service.getBean(Pages.class).mails().statistics().depth()).isOne();

      service.getBean(ReplicatedKv.class).deletePrefix("users/".getBytes(UTF_8));
      assertRecovers(service);
    }
  }

  @Test
  void aDeadLetterShowsInJsonMetersAndProblemsButNotInHealth() throws Exception {
    try (var service = start("kvorum.jobs.enabled=false", "kvorum.request-timeout=1m")) {
      assertThat(get(service, "/register")).startsWith("200");
      assertThat(get(service, "/actuator/kvorum")).doesNotContain("mails");
      WorkQueue<Welcome> mails =
          WorkQueue.builder("mails", Welcome.class)
              .maxAttempts(1)
              .open(service.getBean(ReplicatedKv.class));
      try (Workers _ =
          mails.work(
              1,
              job -> {
                throw new IOException("no server");
              })) {
        eventually(() -> assertThat(mails.statistics().deadLetters()).isOne());
      }
      mails.enqueue(new Welcome("bob"));

      assertThat(get(service, "/admin"))
          .contains(
              "\"email\":\"ann@example.com\"",
              "\"depth\":1",
              "\"deadLetters\":1",
              "no server",
              "\"payload\":{\"user\":\"ann\"}",
              "\"payload\":{\"user\":\"bob\"}");
      eventually(
          () -> assertThat(get(service, "/actuator/kvorum")).contains("mails", "dead letter"));
      assertThat(get(service, "/actuator/health/readiness")).startsWith("200");
      MeterRegistry meters = service.getBean(MeterRegistry.class);
      eventually(() -> {
        assertThat(meters.get("kvorum.queue.dead.letters").tag("queue", "mails").gauge().value())
            .isOne();
        assertThat(meters.get("kvorum.records.problems").gauges())
            .filteredOn(gauge -> gauge.value() != 0)
            .extracting(gauge -> gauge.getId().getTag("kind"))
            .containsExactly("dead_letters");
      });
    }
  }

  @Test
  void aTraceFollowsAJobThroughItsAttempts() throws Exception {
    String trace = "4bf92f3577b34da6a3ce929d0e0e4736";
    List<MutableSpan> spans = new CopyOnWriteArrayList<>();
    SpanHandler reporter =
        new SpanHandler() {
          @Override
          public boolean end(TraceContext context, MutableSpan span, Cause cause) {
            return spans.add(span);
          }
        };
    // Spring Boot 3 would configure a second tracer.
    try (var service =
            start(
                "kvorum.request-timeout=1m",
                "spring.autoconfigure.exclude=org.springframework.boot.actuate.autoconfigure.tracing.MicrometerTracingAutoConfiguration");
        Tracing tracing =
            Tracing.newBuilder()
                .addSpanHandler(reporter)
                .currentTraceContext(
                    ThreadLocalCurrentTraceContext.newBuilder()
                        .addScopeDecorator(MDCScopeDecorator.get())
                        .build())
                .propagationFactory(
                    BaggagePropagation.newFactoryBuilder(B3Propagation.FACTORY)
                        .add(SingleBaggageField.remote(BaggageField.create("note")))
                        .build())
                .build()) {
      BraveTracer tracer =
          new BraveTracer(
              tracing.tracer(), new BraveCurrentTraceContext(tracing.currentTraceContext()));
      BravePropagator propagator = new BravePropagator(tracing);
      service
          .getBean(ObservationRegistry.class)
          .observationConfig()
          .observationHandler(
              new FirstMatchingCompositeObservationHandler(
                  new PropagatingSenderTracingObservationHandler<>(tracer, propagator),
                  new PropagatingReceiverTracingObservationHandler<>(tracer, propagator),
                  new DefaultTracingObservationHandler(tracer)));
      List<String> seen = new CopyOnWriteArrayList<>();
      ListAppender<ILoggingEvent> log =
          new ListAppender<>() {
            @Override
            protected void append(ILoggingEvent event) {
              event.prepareForDeferredProcessing(); // reads this thread's MDC
              super.append(event);
            }
          };
      log.start();
      Logger records = (Logger) LoggerFactory.getLogger("io.kvorum.records");
      records.setLevel(Level.WARN);
      records.addAppender(log);
      service.getBean(Service.class).mailer =
          job -> {
            seen.add(tracing.currentTraceContext().get().traceIdString());
            assertThat(job.attempt()).isEqualTo(2);
            job.complete(tx -> {});
          };

      // As JSON, this baggage exceeds the limit for a job's headers.
      assertThat(
              get(
                  service,
                  "/register",
                  "b3",
                  trace + "-00f067aa0ba902b7-1",
                  "note",
                  "\"".repeat(5000)))
          .startsWith("200");

      eventually(() ->
          assertThat(spans)
              .filteredOn(span -> "process mails".equals(span.name()))
              .extracting(span -> span.error() != null)
              .containsExactly(true, false));
      assertThat(seen).containsExactly(trace, trace);
      records.detachAppender(log);
      records.setLevel(null);
      assertThat(log.list)
          .as("the line of the failed attempt")
          .extracting(line -> line.getMDCPropertyMap().get("traceId"))
          .containsExactly(trace);
      assertThat(spans)
          .as("the request's and the completion, but no claim")
          .filteredOn(span -> "kvorum.transaction".equals(span.name()))
          .extracting(MutableSpan::traceId)
          .containsExactly(trace, trace);

      spans.clear();
      RuntimeException refusal = new IllegalStateException("sold out");
      var _ =
          service
              .getBean(ReplicatedKv.class)
              .transactAsync(tx -> {
                throw refusal;
              });
      assertThat(tracer.currentSpan()).isNull();
      eventually(() -> assertThat(spans).extracting(MutableSpan::error).contains(refusal));
    }
  }

  /* Spring has read the property before, so this process does not end with the run. */
  @Test
  void aTrainingRunNeedsNoStore() throws Exception {
    Class.forName(DefaultLifecycleProcessor.class.getName());
    SpringProperties.setProperty("spring.context.exit", "onRefresh");
    try (var service = start()) {
      assertThat(get(service, "/admin")).startsWith("503");
      assertThat(dir).isEmptyDirectory();
    } finally {
      SpringProperties.setProperty("spring.context.exit", null);
    }
  }
}
