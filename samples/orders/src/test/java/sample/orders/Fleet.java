// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** Three processes of the service on this host. Their logs are in the folder target. */
final class Fleet implements AutoCloseable {

  static final List<Integer> ALL = List.of(0, 1, 2);
  static final Duration CHECK_EVERY = Duration.ofSeconds(5);

  private static final Duration PATIENCE = Duration.ofMinutes(4);
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final Path folder;
  private final List<Integer> ports = FreePorts.choose(6);
  private final Map<Integer, Process> processes = new HashMap<>();

  Fleet(Path folder) throws IOException {
    this.folder = folder;
    for (int instance : ALL) {
      Files.deleteIfExists(log(instance));
    }
  }

  void start(int instance, String classPath, String... properties) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1", // it starts sooner
            "-XX:+UseSerialGC",
            "-cp",
            classPath,
            OrderService.class.getName(),
            "--instance=" + instance,
            "--kvorum.address=" + address(instance),
            "--kvorum.seeds=" + seeds(),
            "--logging.pattern.console=%d{yyyy-MM-dd'T'HH:mm:ss.SSSSSS,UTC} %level %msg%n",
            "--shop.pay-within=10s",
            "--shop.check-every=" + CHECK_EVERY,
            "--server.port=" + port(instance));
    command.command().addAll(List.of(properties));
    command.directory(folder.toFile()).redirectErrorStream(true);
    command.redirectOutput(Redirect.appendTo(log(instance).toFile()));
    processes.put(instance, command.start());
  }

  void awaitReady() throws Exception {
    for (int instance : ALL) {
      await(
          "instance " + instance,
          () -> {
            assertTrue(processes.get(instance).isAlive(), "see " + log(instance));
            return get(port(instance), "/actuator/health/readiness").statusCode() == 200;
          });
    }
  }

  void stop(int instance) throws InterruptedException {
    processes.get(instance).destroy();
    assertTrue(processes.get(instance).waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS));
  }

  void kill(int instance) throws InterruptedException {
    processes.get(instance).destroyForcibly().waitFor();
  }

  int leader() throws Exception {
    AtomicInteger asked = new AtomicInteger();
    await(
        "a leader",
        () ->
            get(port(asked.incrementAndGet() % 3), "/actuator/health")
                .body()
                .contains("the replica leads"));
    return asked.get() % 3;
  }

  String seeds() {
    return ALL.stream().map(this::address).collect(Collectors.joining(","));
  }

  private String address(int instance) {
    return "127.0.0.1:" + ports.get(instance);
  }

  int port(int instance) {
    return ports.get(ALL.size() + instance);
  }

  static Path log(int instance) {
    return Path.of("target", "drill-" + instance + ".log");
  }

  static HttpResponse<String> get(int port, String path) throws Exception {
    return send(port, path, HttpRequest.newBuilder());
  }

  /** The JSON may have single quotes. */
  static HttpResponse<String> put(int port, String path, String json) throws Exception {
    var body = HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'));
    return send(
        port, path, HttpRequest.newBuilder().header("Content-Type", "application/json").PUT(body));
  }

  private static HttpResponse<String> send(int port, String path, HttpRequest.Builder request)
      throws Exception {
    request.uri(URI.create("http://127.0.0.1:" + port + path)).timeout(Duration.ofMinutes(1));
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    long end = System.nanoTime() + PATIENCE.toNanos();
    IOException trouble = null;
    while (System.nanoTime() - end < 0) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (IOException e) {
        trouble = e;
      }
      Thread.sleep(100);
    }
    throw new AssertionError("waited " + PATIENCE + " for " + what, trouble);
  }

  @Override
  public void close() throws InterruptedException {
    for (Process process : processes.values()) {
      process.destroyForcibly().waitFor();
    }
  }
}
