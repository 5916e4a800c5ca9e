// SPDX-License-Identifier: Apache-2.0
package sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/** Three processes of the service on this host. Their logs are in the folder target. */
final class Replicas implements AutoCloseable {

  static final List<String> IDS = List.of("n1", "n2", "n3");

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private final Path dir;
  private final String name;
  private final List<String> settings;
  private final List<Integer> ports = freePorts(6);
  private final Map<String, Process> processes = new ConcurrentSkipListMap<>();
  private final HttpClient probes = HttpClient.newHttpClient();

  /**
   * Makes the certificates, and starts nothing.
   *
   * @param name what the names of the logs begin with
   */
  Replicas(Path dir, String name, String... settings) throws Exception {
    this.dir = dir;
    this.name = name;
    this.settings = List.of(settings);
    Process certificates =
        new ProcessBuilder("./certificates.sh", dir.resolve("tls").toString()).inheritIO().start();
    assertEquals(0, certificates.waitFor());
    for (String id : IDS) {
      Files.deleteIfExists(log(id));
    }
  }

  private static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> held = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }
    List<Integer> ports = held.stream().map(ServerSocket::getLocalPort).toList();
    for (ServerSocket each : held) {
      each.close();
    }
    return ports;
  }

  /** Starts the processes that do not run, and waits until all are ready. */
  void start() throws Exception {
    List<String> seeds = IDS.stream().map(id -> "127.0.0.1:" + ports.get(IDS.indexOf(id))).toList();
    for (String id : IDS) {
      if (!processes.containsKey(id)) {
        List<String> command =
            new ArrayList<>(
                List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx256m",
                    "-XX:TieredStopAtLevel=1", // it starts sooner
                    "-cp",
                    System.getProperty("java.class.path"),
                    Notes.class.getName(),
                    "--kvorum.id=" + id,
                    "--kvorum.address=" + seeds.get(IDS.indexOf(id)),
                    "--kvorum.seeds=" + String.join(",", seeds),
                    "--notes.report-every=50ms",
                    "--spring.security.user.password=secret",
                    "--server.port=" + port(id)));
        command.addAll(settings);
        processes.put(
            id,
            new ProcessBuilder(command)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(log(id).toFile()))
                .start());
      }
    }
    for (String id : IDS) {
      await(id + " is ready", () -> probe(id, "/actuator/health/readiness").statusCode() == 200);
    }
  }

  void stop(String id) throws InterruptedException {
    Process process = processes.get(id);
    process.destroy();
    assertTrue(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS), id + " stops");
    processes.remove(id);
  }

  void kill(String id) throws InterruptedException {
    processes.remove(id).destroyForcibly().waitFor();
  }

  List<String> running() {
    return List.copyOf(processes.keySet());
  }

  Path log(String id) {
    return Path.of("target", name + "-" + id + ".log");
  }

  String leader() throws Exception {
    List<String> leaders = new ArrayList<>();
    await(
        "a replica leads",
        () -> {
          for (String id : running()) {
            if (probe(id, "/actuator/health").body().contains("the replica leads")) {
              leaders.add(id);
            }
          }
          return !leaders.isEmpty();
        });
    return leaders.get(0);
  }

  private HttpResponse<String> probe(String id, String path) throws Exception {
    return probes.send(request(id, path).build(), BodyHandlers.ofString());
  }

  HttpRequest.Builder request(String id, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port(id) + path))
        .header("Accept", "application/json, text/plain;q=0.5")
        .timeout(Duration.ofSeconds(90));
  }

  private int port(String id) {
    return ports.get(IDS.size() + IDS.indexOf(id));
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    long end = System.nanoTime() + PATIENCE.toNanos();
    String trouble = "";
    while (System.nanoTime() < end) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (IOException e) {
        trouble = ": " + e;
      }
      Thread.sleep(100);
    }
    throw new AssertionError("not within " + PATIENCE + ": " + what + trouble);
  }

  @Override
  public void close() throws InterruptedException {
    processes.values().forEach(Process::destroy);
    for (Process process : processes.values()) {
      if (!process.waitFor(30, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    }
  }
}
