// SPDX-License-Identifier: Apache-2.0
package sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.CookieManager;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three processes of the service, on this host, asked over HTTP. */
@Tag("slow")
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class NotesTest {

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  @TempDir Path dir;

  /** As a browser does, it sends the cookie of a host to all its ports. */
  private final HttpClient http =
      HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

  private String token = "none";

  /** By the id of the replica. */
  private final Map<String, Replica> replicas = new LinkedHashMap<>();

  private record Replica(Process process, int port) {}

  private record Run(Instant start, Instant end, String replica) {}

  @BeforeEach
  void start() throws Exception {
    Process certificates =
        new ProcessBuilder("./certificates.sh", dir.resolve("tls").toString()).inheritIO().start();
    assertEquals(0, certificates.waitFor());
    List<Integer> ports = freePorts(6);
    String group =
        "n1=127.0.0.1:"
            + ports.get(0)
            + ",n2=127.0.0.1:"
            + ports.get(1)
            + ",n3=127.0.0.1:"
            + ports.get(2);
    for (int i = 1; i <= 3; i++) {
      String id = "n" + i;
      int port = ports.get(2 + i);
      Process process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx256m",
                  "-XX:TieredStopAtLevel=1", // it starts sooner
                  "-cp",
                  System.getProperty("java.class.path"),
                  Notes.class.getName(),
                  "--kvorum.id=" + id,
                  "--kvorum.group=" + group,
                  "--kvorum.request-timeout=60s",
                  "--notes.report-every=50ms",
                  "--spring.security.user.password=secret",
                  "--server.port=" + port)
              .directory(dir.toFile())
              .redirectErrorStream(true)
              .redirectOutput(new File("target", id + ".log"))
              .start();
      replicas.put(id, new Replica(process, port));
    }
    for (String id : replicas.keySet()) {
      await(id + " is ready", () -> get(id, "/actuator/health/readiness").statusCode() == 200);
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

  @AfterEach
  void stop() throws InterruptedException {
    for (Replica replica : replicas.values()) {
      replica.process().destroy();
    }
    for (Replica replica : replicas.values()) {
      if (!replica.process().waitFor(30, TimeUnit.SECONDS)) {
        replica.process().destroyForcibly();
      }
    }
  }

  @Test
  void notesTheLoginAndTheJobOutliveTheLeader() throws Exception {
    assertEquals(302, get("n1", "/me").statusCode(), "sent to the form");
    logIn(leader());
    assertEquals(200, put("n1", "milk", "two bottles").statusCode());
    assertEquals("two bottles", get("n3", "/notes/milk").body());

    Set<Run> runs = new HashSet<>();
    await("the job runs", () -> collect(runs, Instant.MIN) >= 10);

    String leader = leader();
    replicas.remove(leader).process().destroyForcibly().waitFor();
    Instant killed = Instant.now();

    for (String id : replicas.keySet()) {
      await(id + " knows the login", () -> get(id, "/me").body().contains("\"user\":\"user\""));
      await(id + " writes", () -> put(id, "bread", "from " + id).statusCode() == 200);
      await(id + " reads", () -> get(id, "/notes/milk").body().equals("two bottles"));
    }
    for (String id : replicas.keySet()) {
      String metrics = get(id, "/actuator/prometheus").body();
      assertTrue(metrics.contains("kvorum_writes_seconds_count"), metrics);
      assertTrue(metrics.contains("kvorum_certificate_remaining_seconds"), metrics);
      assertTrue(get(id, "/actuator/health").body().contains("kvorumReady"));
    }
    await("the job goes on", () -> collect(runs, killed) >= 10);
    List<Run> inOrder = runs.stream().sorted(Comparator.comparing(Run::start)).toList();
    for (int i = 1; i < inOrder.size(); i++) {
      Run earlier = inOrder.get(i - 1);
      Run later = inOrder.get(i);
      assertFalse(later.start().isBefore(earlier.end()), earlier + " overlaps " + later);
    }
  }

  private void logIn(String id) throws Exception {
    String field = find("name=\"_csrf\"[^>]* value=\"([^\"]+)", get(id, "/login").body());
    HttpRequest form =
        request(id, "/login")
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(BodyPublishers.ofString("username=user&password=secret&_csrf=" + field))
            .build();
    assertEquals(302, http.send(form, BodyHandlers.discarding()).statusCode());
    token = find("\"token\":\"([^\"]+)", get(id, "/me").body());
  }

  private static String find(String pattern, String text) {
    Matcher found = Pattern.compile(pattern).matcher(text);
    assertTrue(found.find(), text);
    return found.group(1);
  }

  /* Adds the runs that the replicas tell, and counts all that began after a moment. */
  private long collect(Set<Run> runs, Instant after) throws Exception {
    for (String id : replicas.keySet()) {
      HttpResponse<String> answer = get(id, "/reports");
      assertEquals(200, answer.statusCode(), answer.body());
      for (String line : answer.body().lines().toList()) {
        String[] times = line.split(" ");
        runs.add(new Run(Instant.parse(times[0]), Instant.parse(times[1]), id));
      }
    }
    return runs.stream().filter(run -> run.start().isAfter(after)).count();
  }

  private String leader() throws Exception {
    List<String> leaders = new ArrayList<>();
    await(
        "a replica leads",
        () -> {
          for (String id : replicas.keySet()) {
            if (get(id, "/actuator/health").body().contains("the replica leads")) {
              leaders.add(id);
            }
          }
          return !leaders.isEmpty();
        });
    return leaders.get(0);
  }

  private HttpResponse<String> get(String id, String path) throws Exception {
    return http.send(request(id, path).GET().build(), BodyHandlers.ofString());
  }

  private HttpResponse<String> put(String id, String note, String text) throws Exception {
    return http.send(
        request(id, "/notes/" + note)
            .header("X-CSRF-TOKEN", token)
            .PUT(BodyPublishers.ofString(text))
            .build(),
        BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String id, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + replicas.get(id).port() + path))
        .header("Accept", "application/json, text/plain;q=0.5")
        .timeout(Duration.ofSeconds(90));
  }

  private static void await(String what, Callable<Boolean> condition) throws Exception {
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
}
