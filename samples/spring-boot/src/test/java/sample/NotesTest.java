// SPDX-License-Identifier: Apache-2.0
package sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static sample.Replicas.await;

import java.net.CookieManager;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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

  @TempDir Path dir;

  /** As a browser does, it sends the cookie of a host to all its ports. */
  private final HttpClient http =
      HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

  private String token = "none";

  private Replicas replicas;

  private record Run(Instant start, Instant end, String replica) {}

  @BeforeEach
  void start() throws Exception {
    replicas = new Replicas(dir, "notes", "--kvorum.request-timeout=60s");
    replicas.start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    replicas.close();
  }

  @Test
  void notesTheLoginAndTheJobOutliveTheLeader() throws Exception {
    assertEquals(302, get("n1", "/me").statusCode(), "sent to the form");
    logIn(replicas.leader());
    assertEquals(200, put("n1", "milk", "two bottles").statusCode());
    assertEquals("two bottles", get("n3", "/notes/milk").body());

    Set<Run> runs = new HashSet<>();
    await("the job runs", () -> collect(runs, Instant.MIN) >= 10);

    replicas.kill(replicas.leader());
    Instant killed = Instant.now();

    for (String id : replicas.running()) {
      await(id + " knows the login", () -> get(id, "/me").body().contains("\"user\":\"user\""));
      await(id + " writes", () -> put(id, "bread", "from " + id).statusCode() == 200);
      await(id + " reads", () -> get(id, "/notes/milk").body().equals("two bottles"));
    }
    for (String id : replicas.running()) {
      String metrics = get(id, "/actuator/prometheus").body();
      assertTrue(metrics.contains("kvorum_writes_seconds_count"), metrics);
      assertTrue(metrics.contains("kvorum_certificate_remaining_seconds"), metrics);
      assertTrue(get(id, "/actuator/health").body().contains("kvorumReady"));
      assertTrue(get(id, "/actuator/kvorum").body().contains("\"up\":false"));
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
        replicas
            .request(id, "/login")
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
    for (String id : replicas.running()) {
      HttpResponse<String> answer = get(id, "/reports");
      assertEquals(200, answer.statusCode(), answer.body());
      for (String line : answer.body().lines().toList()) {
        String[] times = line.split(" ");
        runs.add(new Run(Instant.parse(times[0]), Instant.parse(times[1]), id));
      }
    }
    return runs.stream().filter(run -> run.start().isAfter(after)).count();
  }

  private HttpResponse<String> get(String id, String path) throws Exception {
    return http.send(replicas.request(id, path).GET().build(), BodyHandlers.ofString());
  }

  private HttpResponse<String> put(String id, String note, String text) throws Exception {
    return http.send(
        replicas
            .request(id, "/notes/" + note)
            .header("X-CSRF-TOKEN", token)
            .PUT(BodyPublishers.ofString(text))
            .build(),
        BodyHandlers.ofString());
  }
}
