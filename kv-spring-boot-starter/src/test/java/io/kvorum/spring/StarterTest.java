// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;

/** A service with nothing but the starter and a few properties. */
@Timeout(120)
class StarterTest {

  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path dir;
  private final HttpClient http =
      HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Service {
    @Bean
    @ConditionalOnWebApplication
    SecurityFilterChain open(HttpSecurity security) throws Exception {
      return security.authorizeHttpRequests(all -> all.anyRequest().permitAll()).build();
    }
  }

  private ConfigurableApplicationContext start(Class<?> service, String... properties) {
    List<String> arguments = new ArrayList<>();
    arguments.add("--server.port=0");
    arguments.add("--server.address=127.0.0.1");
    arguments.add("--spring.main.banner-mode=off");
    arguments.add("--kvorum.session.enabled=true"); // the JDBC store is on the class path, too
    arguments.add("--management.endpoints.web.exposure.include=health,metrics");
    arguments.add("--management.endpoint.health.show-details=always");
    arguments.add("--management.endpoint.health.probes.enabled=true");
    for (String property : properties) {
      arguments.add("--" + property);
    }
    return new SpringApplication(service).run(arguments.toArray(String[]::new));
  }

  private HttpResponse<String> get(ConfigurableApplicationContext context, String path)
      throws Exception {
    return http.send(request(context, path).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest.Builder request(ConfigurableApplicationContext context, String path) {
    String port = context.getEnvironment().getRequiredProperty("local.server.port");
    URI uri = URI.create("http://127.0.0.1:" + port + path);
    return HttpRequest.newBuilder(uri)
        .header("Accept", "application/json")
        .timeout(Duration.ofSeconds(20));
  }

  @Test
  void aServiceHasAStoreHealthAndMetrics() throws Exception {
    KvNode node;
    try (ConfigurableApplicationContext context =
        start(Service.class, "kvorum.data-dir=" + dir, "kvorum.request-timeout=20s")) {
      node = context.getBean(KvNode.class);
      ReplicatedKv kv = context.getBean(ReplicatedKv.class);
      kv.put(KEY, KEY);
      assertThat(kv.get(KEY)).isEqualTo(KEY);
      await()
          .untilAsserted(() ->
              assertThat(get(context, "/actuator/health/readiness").statusCode()).isEqualTo(200));
      assertThat(get(context, "/actuator/health").body())
          .contains("kvorumReady", "the replica leads", "kvorumLive", "the replica runs");
      assertThat(get(context, "/actuator/metrics/kvorum.writes").body()).contains("success");
    }
    assertThat(node.ready().reason()).isEqualTo("the replica is closed");
  }

  @Test
  void aClientHasTheStoreTheAdaptersHealthAndMetrics() throws Exception {
    KvNode node = KvNode.builder().dataDir(dir).cluster("orders").start();
    try (node;
        ConfigurableApplicationContext context =
            start(
                Service.class,
                "kvorum.client=yes",
                "kvorum.cluster=orders",
                "kvorum.request-timeout=60s",
                "kvorum.data-dir=" + dir.resolve("unused"),
                "kvorum.seeds[0]=" + Objects.requireNonNull(node.members().get("n1")).address())) {
      assertThat(context.getBeansOfType(KvNode.class)).isEmpty();
      assertThat(dir.resolve("unused")).doesNotExist();
      context.getBean(ReplicatedKv.class).put(KEY, KEY);
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);
      for (Class<?> adapter :
          List.of(
              KvorumSessionRepository.class, KvorumLockRegistry.class, KvorumLockProvider.class)) {
        assertThat(context.getBeansOfType(adapter)).hasSize(1);
      }
      assertThat(get(context, "/actuator/metrics/kvorum.writes").body()).contains("success");
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> get(context, "/actuator/health/readiness").statusCode() == 200);

      node.close();
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> get(context, "/actuator/health/readiness").statusCode() == 503);
      assertThat(get(context, "/actuator/health/liveness").statusCode()).isEqualTo(200);
      assertThat(get(context, "/actuator/health").body())
          .contains("the client runs", "no leader answers");
    }
  }

  /** Three replicas, of which one is alone: it has no leader. */
  @Test
  void aReplicaWithoutALeaderGetsNoRequests() throws Exception {
    try (ConfigurableApplicationContext context =
        start(
            Service.class,
            "kvorum.data-dir=" + dir,
            "management.endpoint.health.probes.add-additional-paths=true",
            "kvorum.id=n1",
            "kvorum.group=n1=127.0.0.1:17311,n2=127.0.0.1:17312,n3=127.0.0.1:17313")) {
      HttpResponse<String> readiness = get(context, "/actuator/health/readiness");
      assertThat(readiness.statusCode()).isEqualTo(503);
      assertThat(readiness.body()).contains("OUT_OF_SERVICE");
      assertThat(get(context, "/actuator/health/liveness").statusCode()).isEqualTo(200);
      assertThat(get(context, "/readyz").statusCode()).isEqualTo(503);
    }
  }

  @Test
  void theServiceMaySayItselfWhatAProbeAsksFor() throws Exception {
    try (ConfigurableApplicationContext context =
        start(
            Service.class,
            "kvorum.data-dir=" + dir,
            "management.endpoint.health.probes.add-additional-paths=true",
            "management.endpoint.health.group.readiness.exclude=kvorumReady",
            "management.endpoint.health.group.liveness.include[0]=ping")) {
      assertThat(
              context
                  .getBean(PathMappedEndpoints.class)
                  .getAdditionalPaths(WebServerNamespace.SERVER, EndpointId.of("health")))
          .as("the paths that Spring Security asks for")
          .contains("/livez", "/readyz");
      assertThat(get(context, "/actuator/health/readiness").body())
          .contains("ping")
          .doesNotContain("kvorumReady");
      assertThat(get(context, "/actuator/health/liveness").body())
          .contains("ping")
          .doesNotContain("kvorumLive");
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "expected.spring.boot", matches = ".+")
  void theBuildHasChosenThisSpringBoot() {
    assertThat(SpringApplication.class.getPackage().getImplementationVersion())
        .isEqualTo(System.getProperty("expected.spring.boot"));
  }

  /** Spring Security at its defaults. */
  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Secured {}

  @Test
  void springSecurityAnswersAsUsualAndKeepsItsLoginInTheStore() throws Exception {
    try (ConfigurableApplicationContext context =
        start(
            Secured.class,
            "kvorum.data-dir=" + dir,
            "spring.security.user.password=secret",
            "spring.session.timeout=2h")) {
      await().until(() -> get(context, "/actuator/health").statusCode() == 200);
      assertThat(get(context, "/actuator/metrics").statusCode()).isEqualTo(401);

      Matcher token =
          Pattern.compile("name=\"_csrf\"[^>]* value=\"([^\"]+)")
              .matcher(get(context, "/login").body());
      assertThat(token.find()).isTrue();
      HttpRequest login =
          request(context, "/login")
              .header("Content-Type", "application/x-www-form-urlencoded")
              .POST(
                  BodyPublishers.ofString("username=user&password=secret&_csrf=" + token.group(1)))
              .build();
      assertThat(http.send(login, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(302);
      assertThat(get(context, "/actuator/metrics").statusCode()).isEqualTo(200);

      KvorumSessionRepository sessions = context.getBean(KvorumSessionRepository.class);
      assertThat(sessions.findByPrincipalName("user").values())
          .singleElement()
          .satisfies(session -> assertThat(session.getMaxInactiveInterval()).hasHours(2));
      sessions.findByPrincipalName("user").keySet().forEach(sessions::deleteById);
      assertThat(get(context, "/actuator/metrics").statusCode()).isEqualTo(401);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Customized {
    @Bean
    KvNodeCustomizer cluster() {
      return builder -> builder.cluster("orders");
    }
  }

  @Test
  void aCustomizerHasTheLastWord() {
    try (ConfigurableApplicationContext context =
        start(Customized.class, "kvorum.data-dir=" + dir, "kvorum.cluster=ignored")) {
      assertThat(context.getBean(KvNode.class).statistics().cluster()).isEqualTo("orders");
    }
  }

  @Test
  void aFirstTryGoesOnWithSeedsAndWithoutAnId() {
    SpringApplication application = new SpringApplication(Service.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    try (ConfigurableApplicationContext context = application.run("--kvorum.data-dir=" + dir)) {
      context.getBean(ReplicatedKv.class).put(KEY, KEY);
    }
    List<String> seeds = FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();
    try (ConfigurableApplicationContext context =
        application.run(
            "--kvorum.data-dir=" + dir,
            "--kvorum.address=" + seeds.get(0),
            "--kvorum.seeds=" + String.join(",", seeds),
            "--kvorum.replicas=3")) {
      assertThat(context.getBean(KvNode.class).id()).isEqualTo("n1");
      assertThat(context.getBean(ReplicatedKv.class).get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void aServiceCanBeStartedWithoutTheReplica() {
    SpringApplication application = new SpringApplication(Service.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    try (ConfigurableApplicationContext context = application.run("--kvorum.enabled=false")) {
      assertThat(context.getBeansOfType(KvNode.class)).isEmpty();
    }
  }

  @Test
  void aMissingSettingIsToldInAFewWords() {
    assertThat(refusal())
        .isEqualTo(
            "The Kvorum replica cannot start: dataDir is missing: say where the replica keeps its"
                + " data");
    assertThat(refusal("--kvorum.data-dir=" + dir, "--kvorum.tls.cert=cert.pem"))
        .startsWith("The Kvorum replica cannot start: kvorum.tls.key is missing");
    assertThat(refusal("--kvorum.client=true"))
        .startsWith("The Kvorum client cannot start: seeds are missing");
    assertThat(refusal("--kvorum.client=ture")).contains("kvorum.client", "true and false");
    assertThat(refusal("--kvorum.retention=10")).endsWith("add a unit: ms, s, m or h");
    assertThat(new KvorumFailureAnalyzer().analyze(new IllegalStateException("else"))).isNull();
  }

  private static String refusal(String... arguments) {
    SpringApplication application = new SpringApplication(Service.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    Throwable failure = catchThrowable(() -> application.run(arguments));
    FailureAnalysis analysis = new KvorumFailureAnalyzer().analyze(failure);
    return Objects.requireNonNull(analysis).getDescription();
  }
}
