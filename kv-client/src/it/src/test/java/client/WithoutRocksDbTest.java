// SPDX-License-Identifier: Apache-2.0
package client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.contract.ReplicatedKvContract;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;

/** A client, alone and in Spring Boot, on the class path that the published poms give. */
@Timeout(300)
class WithoutRocksDbTest {

  @TempDir static Path folder;
  private static Process server;
  private static String address;
  private static KvorumClient client;

  @EnableAutoConfiguration
  static class Service {}

  @BeforeAll
  static void start() throws Exception {
    assertThrows(ClassNotFoundException.class, () -> Class.forName("org.rocksdb.RocksDB"));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath =
        System.getProperty("kvorum.jar") + File.pathSeparator + "target/test-classes";
    server =
        new ProcessBuilder(java, "-cp", classPath, Server.class.getName(), folder + "/server")
            .redirectError(new File("target/server.log"))
            .start();
    address = server.inputReader().readLine();
    assertNotNull(address, "the server starts");
    client = KvorumClient.builder().seeds(address).requestTimeout(Duration.ofMinutes(1)).start();
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    server.getOutputStream().close();
    assertTrue(server.waitFor(1, TimeUnit.MINUTES), "the server ends");
  }

  @TestFactory
  Stream<DynamicTest> theContractHolds() {
    return ReplicatedKvContract.promises().stream()
        .map(promise ->
            DynamicTest.dynamicTest(
                promise.words(), () -> promise.check(List.of(client.kv()), promise.words() + "/")));
  }

  @Test
  void aWriteSpansTwoGroups() {
    byte[] left = {'a'};
    byte[] right = {'z'};
    client.sharded().write(List.of(Mutation.put(left, right), Mutation.put(right, left)));
    assertArrayEquals(right, client.sharded().get(left));
    assertArrayEquals(left, client.sharded().get(right));
  }

  @Test
  void theStarterGivesAStoreHealthAndMetrics() {
    try (var context =
        SpringApplication.run(
            Service.class,
            "--kvorum.client=true",
            "--kvorum.seeds=" + address,
            "--kvorum.request-timeout=60s")) {
      assertEquals(1, context.getBean(ReplicatedKv.class).counter("visits").increment());
      assertFalse(context.getBean(MeterRegistry.class).find("kvorum.writes").meters().isEmpty());
      assertTrue(
          context.getBeansOfType(HealthIndicator.class).values().stream()
              .map(HealthIndicator::health)
              .toList()
              .toString()
              .contains("the client runs"));
    }
  }

  @Test
  void aNodeIsRefusedBeforeItWritesAnything() {
    Path directory = folder.resolve("node");
    Exception refusal = assertThrows(InvalidArgumentException.class, () -> KvNode.open(directory));
    assertTrue(refusal.getMessage().contains("kv-client"), refusal.getMessage());
    assertFalse(Files.exists(directory));
  }
}
