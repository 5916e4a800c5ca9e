// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.ConflictException;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.messaging.simp.config.MessageBrokerRegistry;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.session.Session;
import org.springframework.session.config.SessionRepositoryCustomizer;
import org.springframework.session.web.socket.config.annotation.AbstractSessionWebSocketMessageBrokerConfigurer;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.socket.config.annotation.EnableWebSocketMessageBroker;
import org.springframework.web.socket.config.annotation.StompEndpointRegistry;

/** What users and operators see of a running service. */
@Timeout(180)
class ServiceTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir Path dir;
  private final HttpClient http =
      HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

  private static ConfigurableApplicationContext start(
      Class<?> service, @Nullable KvNode node, String... properties) {
    SpringApplication application = new SpringApplication(service);
    if (node != null) {
      application.addInitializers(
          context -> context.getBeanFactory().registerSingleton("node", node));
    }
    Stream<String> usual =
        Stream.of(
            "server.port=0",
            "server.address=127.0.0.1",
            "spring.main.banner-mode=off",
            "kvorum.session.enabled=true");
    return application.run(
        Stream.concat(usual, Stream.of(properties)).map("--"::concat).toArray(String[]::new));
  }

  private static URI uri(String scheme, ApplicationContext service, String path) {
    String port = service.getEnvironment().getRequiredProperty("local.server.port");
    return URI.create(scheme + "://127.0.0.1:" + port + path);
  }

  private HttpResponse<String> get(ApplicationContext service, String path) throws Exception {
    return http.send(
        HttpRequest.newBuilder(uri("http", service, path)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @RestController
  static class Shop {
    volatile Runnable duringRequest = () -> {};

    @Bean
    SecurityFilterChain open(HttpSecurity security) throws Exception {
      return security.authorizeHttpRequests(all -> all.anyRequest().permitAll()).build();
    }

    @GetMapping("/order")
    String order(HttpSession session, HttpServletResponse response) {
      response.addHeader("Set-Cookie", "seen=1");
      response.addHeader("ETag", "\"order\"");
      session.setAttribute("order", UUID.randomUUID());
      duringRequest.run();
      return "ordered";
    }

    @GetMapping("/about")
    String about() {
      return "needs no session";
    }
  }

  @Test
  @Tag("slow")
  void anOutageAnswers503AfterOneCallAndTheEndpointStillAnswers() throws Exception {
    try (LocalCluster cluster = LocalCluster.start(dir, 2);
        ConfigurableApplicationContext service =
            start(
                Impatient.class,
                cluster.awaitLeader(),
                "management.endpoints.web.exposure.include=kvorum")) {
      KvNode node = service.getBean(KvNode.class);
      Impatient shop = service.getBean(Impatient.class);
      await().atMost(PATIENCE).until(() -> get(service, "/order").statusCode() == 200);
      try (Lease lease = Lease.open(node.kv(), PATIENCE);
          KvorumLockProvider jobs = new KvorumLockProvider(node.kv(), PATIENCE)) {
        assertThat(lease.tryLock("stock")).isNotNull();
        var _ = lease.lockAsync("stock", PATIENCE);
        SimpleLock job =
            jobs.lock(new LockConfiguration(Instant.now(), "report", PATIENCE, Duration.ZERO))
                .orElseThrow();
        String claim = "{\"holder\":\"" + node.id() + "\",\"lock\":\"stock\",\"state\":";
        await()
            .atMost(PATIENCE)
            .untilAsserted(() ->
                assertThat(get(service, "/actuator/kvorum").body())
                    .contains(
                        "\"locks\":[" + claim + "\"holds\"}," + claim + "\"waits\"}]",
                        "{\"problems\":[",
                        "\"jobs\":[\"report\"]",
                        "\"voters\":[\"n1\",\"n2\"]",
                        "\"canStop\":false"));
        job.unlock();
      }

      for (ConflictException hotKey :
          List.of(
              new WriteConflictException(ConflictKind.WRITE, new byte[] {1}),
              new KeyLockedException(new byte[] {1}))) {
        shop.duringRequest =
            () -> {
              throw hotKey;
            };
        HttpResponse<String> overloaded = get(service, "/order");
        assertThat(overloaded.statusCode()).isEqualTo(503);
        assertThat(overloaded.headers().firstValue("Retry-After")).hasValue("1");
      }

      long before = node.kv().readTimestamp();
      shop.duringRequest =
          () -> {
            throw new UnavailableException("a call of the service has timed out", null);
          };
      assertThat(get(service, "/order").statusCode()).isEqualTo(503);
      KeyRange attributes = KeyRange.prefix("kvorum.session/attribute/".getBytes(UTF_8));
      assertThat(node.kv().scan(attributes, 9))
          .as("no second call is made for the session")
          .isEqualTo(node.kv().scan(attributes, 9, ReadOptions.at(before)));

      String other = node.id().equals("n1") ? "n2" : "n1";
      shop.duringRequest = () -> cluster.stop(other);
      HttpResponse<String> unsaved = assertOneFailedCall(service, "/order");
      assertThat(unsaved.headers().allValues("Set-Cookie")).contains("seen=1");
      assertThat(unsaved.headers().firstValue("ETag")).isEmpty();
      assertOneFailedCall(service, "/about");

      HttpRequest noCookie =
          HttpRequest.newBuilder(uri("http", service, "/actuator/kvorum")).build();
      assertThat(
              HttpClient.newHttpClient()
                  .send(noCookie, HttpResponse.BodyHandlers.ofString())
                  .body())
          .contains("\"up\":false", "\"incomplete\"", other + " does not answer at ");
    }
  }

  private HttpResponse<String> assertOneFailedCall(ApplicationContext service, String path)
      throws Exception {
    AtomicInteger failed = service.getBean(Impatient.class).failedCalls;
    failed.set(0);
    HttpResponse<String> answer = get(service, path);
    assertThat(answer.statusCode()).isEqualTo(503);
    assertThat(answer.headers().firstValue("Retry-After")).hasValue("1");
    assertThat(answer.body()).contains("Try again");
    assertThat(failed).hasValue(1);
    return answer;
  }

  /** Its store has a short timeout, and counts the calls of requests that fail. */
  @Configuration(proxyBeanMethods = false)
  static class Impatient extends Shop {
    final AtomicInteger failedCalls = new AtomicInteger();

    @Bean
    ReplicatedKv counting(KvNode node) {
      ReplicatedKv real = node.kv().withTimeout(Duration.ofSeconds(1));
      InvocationHandler calls =
          (proxy, method, arguments) -> {
            try {
              return method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
              failedCalls.addAndGet(Thread.currentThread().getName().startsWith("http") ? 1 : 0);
              throw requireNonNull(e.getCause());
            }
          };
      Class<?>[] types = {ReplicatedKv.class};
      return (ReplicatedKv) Proxy.newProxyInstance(getClass().getClassLoader(), types, calls);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @EnableWebSocketMessageBroker
  @RestController
  static class Chat extends AbstractSessionWebSocketMessageBrokerConfigurer<Session> {
    final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

    @Override
    protected void configureStompEndpoints(StompEndpointRegistry registry) {
      registry.addEndpoint("/chat");
    }

    @Override
    public void configureMessageBroker(MessageBrokerRegistry registry) {
      registry.enableSimpleBroker("/topic");
    }

    @Bean
    SecurityFilterChain basic(HttpSecurity security) throws Exception {
      return security
          .authorizeHttpRequests(all -> all.anyRequest().authenticated())
          .httpBasic(Customizer.withDefaults())
          .build();
    }

    @Bean
    HttpSessionListener listener() {
      return new HttpSessionListener() {
        @Override
        public void sessionCreated(HttpSessionEvent event) {
          heard.add("created");
        }

        @Override
        public void sessionDestroyed(HttpSessionEvent event) {
          heard.add("destroyed in " + event.getSession().getAttribute("room"));
        }
      };
    }

    @Bean
    static ConversionService springSessionConversionService() {
      GenericConversionService texts = new GenericConversionService();
      texts.addConverter(Object.class, byte[].class, value -> value.toString().getBytes(UTF_8));
      texts.addConverter(byte[].class, Object.class, bytes -> "room " + new String(bytes, UTF_8));
      return texts;
    }

    @Bean
    static SessionRepositoryCustomizer<KvorumSessionRepository> longer() {
      return sessions -> sessions.setDefaultMaxInactiveInterval(Duration.ofHours(5));
    }
  }

  @Test
  void aLogoutAtAnotherInstanceClosesTheWebSocket() throws Exception {
    try (ConfigurableApplicationContext service =
            start(
                Chat.class,
                null,
                "kvorum.data-dir=" + dir,
                "kvorum.session.flush-mode=immediate",
                "spring.security.user.password=secret");
        KvorumSessionRepository elsewhere =
            new KvorumSessionRepository(service.getBean(ReplicatedKv.class))) {
      assertThat(service.containsBean(BeanNames.PREFIX + "kvorumEndpoint"))
          .as("not exposed by default")
          .isFalse();
      Session session = service.getBean(KvorumSessionRepository.class).createSession();
      session.setAttribute("room", 7);
      assertThat(session.getMaxInactiveInterval()).hasHours(5);
      CompletableFuture<String> connected = new CompletableFuture<>();
      CompletableFuture<Integer> closed = new CompletableFuture<>();
      WebSocket socket =
          http.newWebSocketBuilder()
              .header("Authorization", "Basic " + base64("user:secret"))
              .header("Cookie", "SESSION=" + base64(session.getId()))
              .buildAsync(
                  uri("ws", service, "/chat"),
                  new WebSocket.Listener() {
                    @Override
                    public @Nullable CompletionStage<?> onText(
                        WebSocket from, CharSequence text, boolean last) {
                      connected.complete(text.toString());
                      from.request(1);
                      return null;
                    }

                    @Override
                    public @Nullable CompletionStage<?> onClose(
                        WebSocket from, int code, String why) {
                      closed.complete(code);
                      return null;
                    }
                  })
              .get();
      var _ = socket.sendText("CONNECT\naccept-version:1.2\n\n\0", true);
      assertThat(connected.get()).startsWith("CONNECTED");

      elsewhere.deleteById(session.getId());

      assertThat(closed.get()).as("policy violation").isEqualTo(1008);
      BlockingQueue<String> heard = service.getBean(Chat.class).heard;
      assertThat(List.of(heard.take(), heard.take()))
          .containsExactly("created", "destroyed in room 7");
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /** Its scheduler is made before the replica, and awaits its job. The provider is wrapped. */
  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @EnableScheduling
  @EnableSchedulerLock(defaultLockAtMostFor = "10m")
  static class Billing {
    static final CountDownLatch BEGUN = new CountDownLatch(1);
    static final CountDownLatch AWAITED = new CountDownLatch(1);
    static final CountDownLatch MAY_END = new CountDownLatch(1);

    @Bean
    ThreadPoolTaskScheduler taskScheduler() {
      ThreadPoolTaskScheduler scheduler =
          new ThreadPoolTaskScheduler() {
            @Override
            public void destroy() {
              AWAITED.countDown();
              super.destroy();
            }
          };
      scheduler.setWaitForTasksToCompleteOnShutdown(true);
      scheduler.setAwaitTerminationSeconds(120);
      return scheduler;
    }

    @Bean
    LockProvider keepAlive(ExtensibleLockProvider ofTheStore) {
      return new KeepAliveLockProvider(
          ofTheStore,
          Executors.newSingleThreadScheduledExecutor(
              Daemons.factory("keep-alive", Daemons.OWN_LOADER)));
    }

    @Scheduled(fixedDelay = 3_600_000)
    @SchedulerLock(name = "billing")
    public void bill() throws InterruptedException {
      BEGUN.countDown();
      MAY_END.await();
    }
  }

  @Test
  void theReplicaClosesAfterTheSchedulerThatAwaitsAJob() throws Exception {
    ConfigurableApplicationContext service =
        start(
            Billing.class, null, "kvorum.data-dir=" + dir, "spring.main.web-application-type=none");
    KvNode node = service.getBean(KvNode.class);
    assertThat(Billing.BEGUN.await(1, TimeUnit.MINUTES)).isTrue();
    Future<String> stop = Outcome.elsewhere(() -> Outcome.of(service::close));
    try {
      Billing.AWAITED.await();
      assertThat(new JobLocks(node.kv()).running(2)).containsExactly("billing");
    } finally {
      Billing.MAY_END.countDown();
      assertThat(stop.get()).isEqualTo(Outcome.DONE);
    }
    assertThat(node.ready().reason()).isEqualTo("the replica is closed");
    try (KvNode again = KvNode.open(dir)) {
      assertThat(new JobLocks(again.kv()).running(2)).isEmpty();
    }
  }

  @Test
  void ratisGetsTheRecommendedLevelsUnlessTheServiceHasSetOthers() {
    assertThat(levels("INFO", null, null)).isEqualTo("WARN WARN");
    assertThat(levels("INFO", "WARN", null)).isEqualTo("WARN WARN");
    assertThat(levels("INFO", "DEBUG", null)).isEqualTo("DEBUG DEBUG");
    assertThat(levels("INFO", null, "INFO")).isEqualTo("WARN INFO");
    assertThat(levels("OFF", null, null)).isEqualTo("OFF OFF");
  }

  private static String levels(String root, @Nullable String ratis, @Nullable String appender) {
    LoggingSystem logging = LoggingSystem.get(ServiceTest.class.getClassLoader());
    List<String> loggers = List.of("ROOT", "org.apache.ratis", "org.apache.ratis.grpc");
    Consumer<List<@Nullable String>> set =
        levels -> {
          for (int i = 0; i < loggers.size(); i++) {
            String level = levels.get(i);
            logging.setLogLevel(loggers.get(i), level == null ? null : LogLevel.valueOf(level));
          }
        };
    set.accept(Arrays.asList(root, ratis, appender));
    try {
      DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
      beans.registerSingleton(LoggingApplicationListener.LOGGING_SYSTEM_BEAN_NAME, logging);
      KvorumAutoConfiguration.kvorumLogLevels().postProcessBeanFactory(beans);
      return loggers.stream()
          .skip(1)
          .map(name ->
              requireNonNull(logging.getLoggerConfiguration(name)).getEffectiveLevel().name())
          .collect(Collectors.joining(" "));
    } finally {
      set.accept(Arrays.asList("WARN", "ERROR", null));
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class Trained extends Shop {
    @Bean
    KvMap<String, String> notes(ReplicatedKv kv) {
      return kv.withTimeout(PATIENCE).map("notes/", Codec.utf8(), Codec.utf8());
    }
  }

  /* Spring has read the property before, so this process does not end with the run. */
  @Test
  void aTrainingRunStartsNoReplica() throws Exception {
    Class.forName(DefaultLifecycleProcessor.class.getName());
    SpringProperties.setProperty("spring.context.exit", "onRefresh");
    try (ConfigurableApplicationContext service =
        start(
            Trained.class,
            null,
            "kvorum.data-dir=" + dir.resolve("data"),
            "kvorum.id=n1",
            "management.endpoints.web.exposure.include=*")) {
      assertThat(service.getBeanFactory().containsSingleton(KvorumAutoConfiguration.NODE))
          .isFalse();
      assertThatThrownBy(() -> service.getBean(ReplicatedKv.class).get(new byte[] {1}))
          .hasMessageContaining("training run");
      assertThat(service.getBean(KvNode.class).ready().reason()).isEqualTo("the replica is closed");
      assertThat(dir).isEmptyDirectory();
    } finally {
      SpringProperties.setProperty("spring.context.exit", null);
    }
  }
}
