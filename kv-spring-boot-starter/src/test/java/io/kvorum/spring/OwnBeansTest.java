// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.Lease;
import io.kvorum.metrics.KvorumMetrics;
import io.kvorum.metrics.QueueMetrics;
import io.kvorum.metrics.RecordsMetrics;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.FreePorts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.SessionRepository;

/** The starter takes no name of a service's bean, and replaces, creates and closes none. */
@Tag("slow")
@Timeout(240)
class OwnBeansTest {

  record User(String id) {}

  record Mail(String to) {}

  record Video(int number) {}

  record Report(int number) {}

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** The short names that the starter's beans have in a web service with all its features. */
  private static final List<String> SHORT_NAMES =
      List.of(
          "kvorumBinding",
          "kvorumLastToClose",
          "kvorumStartupInterrupter",
          "kvorumLogLevels",
          "kvorumTransactionObservations",
          "kvorumMetrics",
          "kvorumEndpoint",
          "kvorumProbes",
          "kvorumWrappedLockProvider",
          "kvorumLockProviderToWrap",
          "kvorumRecordBeans",
          "kvorumWorkers",
          "kvorumRecordsStatus",
          "kvorumJobObservations",
          "kvorumQueueMetrics",
          "kvorumRecordsMetrics",
          "kvorumSessionEvents",
          "kvorumOutageFilter",
          "kvorumOutageNotice");

  @TempDir Path dir;

  private ConfigurableApplicationContext start(
      Class<?> service, List<String> takenNames, String... properties) {
    SpringApplication application = new SpringApplication(service);
    application.addInitializers((GenericApplicationContext context) ->
        takenNames.forEach(name -> context.registerBean(name, User.class, () -> new User(name))));
    Stream<String> usual =
        Stream.of(
            "server.port=0",
            "server.address=127.0.0.1",
            "kvorum.session.enabled=true",
            "kvorum.data-dir=" + dir,
            "kvorum.request-timeout=1m",
            "management.endpoints.web.exposure.include=health,kvorum");
    return application.run(
        Stream.concat(usual, Stream.of(properties)).map("--"::concat).toArray(String[]::new));
  }

  static ObservationRegistry recording(List<String> names) {
    ObservationRegistry registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(context -> names.add(context.getName()));
    return registry;
  }

  @EnableAutoConfiguration
  static class Bare {}

  @Test
  void theShortNamesAreLeftToTheService() {
    try (var service = start(Bare.class, List.of())) {
      assertThat(SHORT_NAMES)
          .allMatch(name -> service.containsBean(BeanNames.PREFIX + name))
          .noneMatch(service::containsBean);
      assertThat(service.getBeanDefinitionNames())
          .filteredOn(name -> name.matches("kvorum\\w*"))
          .as("a further bean needs a qualified name")
          .containsExactlyInAnyOrder(
              "kvorumLive", "kvorumReady", "kvorumLockRegistry", "kvorumLockProvider");
    }
    List<String> taken =
        Stream.concat(SHORT_NAMES.stream(), Stream.of("kvorumLive", "kvorumReady")).toList();
    try (var service = start(Bare.class, taken)) {
      assertThat(taken).allMatch(name -> service.getBean(name).equals(new User(name)));
      assertThat(service.getBean(KvorumEndpoint.class).status()).containsKey("problems");
      assertThat(service.getBeansOfType(RecordsMetrics.class)).hasSize(1);
    }
  }

  /** Has a bean of each type that the starter provides, asks for or looks for. */
  @EnableAutoConfiguration
  static class Everything {
    final Map<String, Object> declared = new ConcurrentHashMap<>();
    final List<String> observed = new CopyOnWriteArrayList<>();
    final CountDownLatch begun = new CountDownLatch(1);
    final CountDownLatch ownerCloses = new CountDownLatch(1);
    volatile boolean hasFinished;

    private <T> T declare(String name, T bean) {
      declared.put(name, bean);
      return bean;
    }

    @Bean
    KvNode node(@Value("${kvorum.data-dir}") String dir, @Value("${address}") String address) {
      KvNode.Builder builder = KvNode.builder().dataDir(Path.of(dir)).requestTimeout(PATIENCE);
      return declare(
          "node", builder.peer("n1").address(address).seeds(address).replicas(1).start());
    }

    @Bean(destroyMethod = "")
    ReplicatedKv store(KvNode node) {
      return declare("store", node.kv());
    }

    @Bean
    @Lazy
    KvorumClient archive(@Value("${address}") String address) {
      return declare(
          "archive", KvorumClient.builder().seeds(address).requestTimeout(PATIENCE).start());
    }

    @Bean
    @Lazy
    KvNodeCustomizer customizer() {
      return declare("customizer", builder -> {});
    }

    @Bean
    Table<String, User> users(ReplicatedKv kv) {
      return declare("users", Table.builder("users", User.class, "id", String.class).open(kv));
    }

    @Bean
    @Lazy
    Table<String, User> guests(ReplicatedKv kv) {
      return declare("guests", Table.builder("guests", User.class, "id", String.class).open(kv));
    }

    @Bean
    WorkQueue<Mail> mails(ReplicatedKv kv) {
      return declare("mails", WorkQueue.builder("mails", Mail.class).open(kv));
    }

    @Bean
    @Lazy
    WorkQueue<Mail> newsletters(ReplicatedKv kv) {
      return declare("newsletters", WorkQueue.builder("newsletters", Mail.class).open(kv));
    }

    @Bean
    @Lazy
    WorkQueue<Report> reports(ReplicatedKv kv) {
      return declare("reports", WorkQueue.builder("reports", Report.class).open(kv));
    }

    @Bean
    WorkQueue<Video> videos(ReplicatedKv kv) {
      return declare("videos", WorkQueue.builder("videos", Video.class).open(kv));
    }

    @JobHandler(queue = "mails")
    void send(Mail mail) {}

    @Bean(destroyMethod = "")
    Workers kvorumWorkers(WorkQueue<Video> videos) {
      return declare(
          "kvorumWorkers",
          videos.work(
              1,
              job -> {
                begun.countDown();
                ownerCloses.await();
                hasFinished = true;
              }));
    }

    @Bean
    AutoCloseable owner(Workers workers) {
      return () -> {
        ownerCloses.countDown();
        workers.close(PATIENCE);
      };
    }

    @Bean
    QueueMetrics kvorumQueueMetrics(@Qualifier("mails") WorkQueue<Mail> mails) {
      return declare("kvorumQueueMetrics", new QueueMetrics(mails));
    }

    @Bean
    KvorumMetrics kvorumMetrics(KvNode node) {
      return declare("kvorumMetrics", new KvorumMetrics(node));
    }

    @Bean
    RecordsMetrics kvorumRecordsMetrics(ReplicatedKv kv) {
      return declare("kvorumRecordsMetrics", new RecordsMetrics(kv));
    }

    // guide: lease
    @Bean
    Lease lease(ReplicatedKv kv) {
      return Lease.open(kv, Duration.ofSeconds(10));
    }

    // guide ends

    @Bean
    MeterRegistry meters() {
      return declare("meters", new SimpleMeterRegistry());
    }

    @Bean
    ObservationRegistry observations() {
      return declare("observations", recording(observed));
    }

    @Bean
    LockProvider kvorumLockProvider(ReplicatedKv kv) {
      return declare("kvorumLockProvider", new KvorumLockProvider(kv, PATIENCE));
    }

    @Bean
    @SuppressWarnings("rawtypes") // it has no type parameter in Spring Integration 6
    LockRegistry kvorumLockRegistry(ReplicatedKv kv) {
      return declare("kvorumLockRegistry", new KvorumLockRegistry(kv, PATIENCE));
    }

    @Bean
    SessionRepository<?> sessionRepository() {
      return declare("sessionRepository", new MapSessionRepository(new ConcurrentHashMap<>()));
    }
  }

  @Test
  void aServiceKeepsItsOwnBeansOfEveryType() throws Exception {
    String address = "address=127.0.0.1:" + FreePorts.choose(1).get(0);
    Everything own;
    try (var service = start(Everything.class, List.of(), address, "kvorum.jobs.grace-period=0s")) {
      own = service.getBean(Everything.class);
      assertThat(own.declared)
          .doesNotContainKeys("archive", "customizer", "guests", "newsletters", "reports")
          .hasSize(14)
          .allSatisfy((name, bean) -> assertThat(service.getBean(name)).isSameAs(bean));

      @SuppressWarnings("unchecked")
      WorkQueue<Mail> mails = service.getBean("mails", WorkQueue.class);
      mails.enqueue(new Mail("ann"));
      await().atMost(PATIENCE).until(() -> mails.statistics().depth() == 0);
      assertThat(own.observed).containsOnlyOnce("kvorum.enqueue", "kvorum.job");

      ReplicatedKv archive = service.getBean(KvorumClient.class).kv();
      own.observed.clear();
      archive.transact(tx -> 0);
      assertThat(own.observed).as("a lazy client, once it exists").contains("kvorum.transaction");

      @SuppressWarnings("unchecked")
      WorkQueue<Video> videos = service.getBean("videos", WorkQueue.class);
      videos.enqueue(new Video(1));
      own.begun.await();
    }
    assertThat(own.hasFinished).as("the job of the workers that their owner closes").isTrue();
  }
}
