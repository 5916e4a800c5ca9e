// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Profile;

/** SIGTERM ends a service that is still starting. Each wait here would last for minutes. */
@Tag("slow")
@Timeout(240)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "signals: SIGTERM")
class SigtermTest {

  private static final String WAITING = "the start is waiting";
  private static final String FINISHED = "the migration has finished";

  record User(String id) {}

  @TempDir Path dir;

  private final List<String> seeds =
      FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();

  @ImportAutoConfiguration(KvorumAutoConfiguration.class)
  static class Service {

    public static void main(String[] arguments) {
      SpringApplication.run(Service.class, arguments);
    }

    @Bean
    @Profile("table")
    Table<String, User> users(ReplicatedKv kv) {
      System.out.println(WAITING);
      return Table.builder("users", User.class, "id", String.class).open(kv);
    }

    @Bean
    @Profile("migration")
    String migration() throws InterruptedException {
      CountDownLatch signalled = new CountDownLatch(1);
      Runtime.getRuntime().addShutdownHook(new Thread(signalled::countDown));
      System.out.println(WAITING);
      signalled.await();
      Thread.sleep(1000); // work that an interrupt would break
      System.out.println(FINISHED);
      return "";
    }
  }

  @Test
  void aNodeStopsWaitingForItsSeeds() throws Exception {
    assertThat(
            terminateAt(
                seeds.get(1),
                "--kvorum.id=n1",
                "--kvorum.address=" + seeds.get(0),
                "--kvorum.replicas=3"))
        .contains("the JVM is shutting down");
  }

  @Test
  void aTableStopsWaitingForTheCluster() throws Exception {
    assertThat(terminateAt(WAITING, "--kvorum.client=true", "--spring.profiles.active=table"))
        .contains("interrupted");
  }

  @Test
  void theServicesOwnWorkIsNotInterrupted() throws Exception {
    assertThat(terminateAt(WAITING, "--kvorum.client=true", "--spring.profiles.active=migration"))
        .contains(FINISHED);
  }

  /** Sends the signal once the service has printed a text, and returns all its output. */
  private String terminateAt(String text, String... arguments) throws Exception {
    Path log = dir.resolve("log");
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Service.class.getName(),
            "--spring.main.web-application-type=none",
            "--logging.level.io.kvorum=info",
            "--kvorum.data-dir=" + dir.resolve("data"),
            "--kvorum.seeds=" + String.join(",", seeds));
    command.command().addAll(List.of(arguments));
    Process service = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      await()
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(() -> assertThat(Files.readString(log)).contains(text));
      service.destroy();
      assertThat(service.waitFor(1, TimeUnit.MINUTES)).isTrue();
      return Files.readString(log);
    } finally {
      service.destroyForcibly().waitFor();
    }
  }
}
