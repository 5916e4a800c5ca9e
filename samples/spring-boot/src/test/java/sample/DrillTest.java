// SPDX-License-Identifier: Apache-2.0
package sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static sample.Replicas.await;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Users log in and write, and the job runs, through a rolling restart, a killed leader and an
 * outage of the majority. No two runs overlap, no login is lost, and the only error is 503.
 */
@Tag("nightly")
@Timeout(1_800)
class DrillTest {

  private static final int USERS_AT_ONCE = 3;
  private static final Pattern REPORT = Pattern.compile("report (begins|ends) at (\\S+Z)$");

  @TempDir Path dir;

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Browser> loggedIn = new CopyOnWriteArrayList<>();
  private final Map<Integer, Integer> answers = new ConcurrentSkipListMap<>();
  private final List<Future<?>> users = new ArrayList<>();
  private final List<Kill> kills = new ArrayList<>();
  private Replicas replicas;
  private volatile boolean isOver;

  private record Run(Instant start, Instant end, String replica) {}

  private record Kill(String replica, Instant time) {}

  /** The replica is down or has answered with 503; the user tries something else. */
  private static final class NotServed extends IOException {}

  @Test
  void loginsAndTheJobOutlastRestartsAKilledLeaderAndAnOutage() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (Replicas all =
        new Replicas(
            dir, "drill", "--kvorum.request-timeout=5s", "--logging.level.sample.Report=debug")) {
      replicas = all;
      replicas.start();
      for (int i = 0; i < USERS_AT_ONCE; i++) {
        users.add(threads.submit(this::use));
      }
      awaitService();

      for (String id : Replicas.IDS) {
        replicas.stop(id);
        replicas.start();
        awaitService();
      }

      kill(replicas.leader());
      awaitService();
      replicas.start();

      String survivor = replicas.leader();
      for (String id : Replicas.IDS) {
        if (!id.equals(survivor)) {
          kill(id);
        }
      }
      int refused = count(503);
      await("requests are refused", () -> count(503) >= refused + 4 * USERS_AT_ONCE);
      replicas.start();
      awaitService();

      isOver = true;
      for (Future<?> user : users) {
        user.get();
      }
      for (Browser browser : loggedIn) {
        await("a login holds", () -> !browser.token().isEmpty());
      }
    } finally {
      threads.shutdownNow();
    }
    List<Run> runs = runs();
    for (int i = 1; i < runs.size(); i++) {
      Run earlier = runs.get(i - 1);
      assertFalse(
          runs.get(i).start().isBefore(earlier.end()), earlier + " overlaps " + runs.get(i));
    }
    System.out.println(loggedIn.size() + " logins, " + runs.size() + " runs, answers: " + answers);
  }

  private void kill(String id) throws InterruptedException {
    replicas.kill(id);
    kills.add(new Kill(id, Instant.now()));
  }

  /* The failure of a user ends the wait. */
  private int count(int status) throws Exception {
    for (Future<?> user : users) {
      if (user.isDone()) {
        user.get();
      }
    }
    return answers.getOrDefault(status, 0);
  }

  private void awaitService() throws Exception {
    int served = count(200);
    int logins = loggedIn.size();
    int runs = runs().size();
    await("users are served", () -> count(200) >= served + 50 && loggedIn.size() >= logins + 3);
    await("the job runs", () -> runs().size() >= runs + 10);
  }

  private Void use() throws InterruptedException {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    while (!isOver) {
      try {
        if (loggedIn.isEmpty() || random.nextInt(10) == 0) {
          Browser browser = new Browser();
          browser.logIn();
          loggedIn.add(browser);
        } else {
          loggedIn.get(random.nextInt(loggedIn.size())).write();
        }
      } catch (IOException e) {
        // As a person would, the user goes on.
      }
      Thread.sleep(100);
    }
    return null;
  }

  /* From the logs, in order. A run without an end has lasted until its process was killed. */
  private List<Run> runs() throws IOException {
    List<Run> runs = new ArrayList<>();
    for (String id : Replicas.IDS) {
      Instant start = null;
      for (String line : Files.readAllLines(replicas.log(id))) {
        Matcher report = REPORT.matcher(line);
        if (report.find()) {
          Instant time = Instant.parse(report.group(2));
          boolean begins = report.group(1).equals("begins");
          if (start != null) {
            runs.add(new Run(start, begins ? killedAfter(id, start, time) : time, id));
          }
          start = begins ? time : null;
        }
      }
    }
    runs.sort(Comparator.comparing(Run::start));
    return runs;
  }

  private Instant killedAfter(String id, Instant start, Instant next) {
    return kills.stream()
        .filter(kill -> kill.replica().equals(id))
        .map(Kill::time)
        .filter(time -> time.isAfter(start) && time.isBefore(next))
        .findFirst()
        .orElseThrow(() -> new AssertionError("a stop of " + id + " has cut the run of " + start));
  }

  /** One user's cookie. Each request goes to any replica. */
  private final class Browser {
    private volatile String cookie = "none=yet";

    void logIn() throws IOException, InterruptedException {
      String field = find("name=\"_csrf\"[^>]* value=\"([^\"]+)", send(request("/login"), 200));
      HttpResponse<String> answer =
          send(
              request("/login")
                  .header("Content-Type", "application/x-www-form-urlencoded")
                  .POST(BodyPublishers.ofString("username=user&password=secret&_csrf=" + field)),
              302);
      assertFalse(answer.headers().firstValue("Location").orElseThrow().contains("/login"));
    }

    /** A lost login is answered with 302. */
    String token() throws IOException, InterruptedException {
      return find("\"token\":\"([^\"]+)", send(request("/me"), 200));
    }

    /** Two first requests of a session would each make a token, so they take turns. */
    synchronized void write() throws IOException, InterruptedException {
      String token = token();
      send(
          request("/notes/milk").header("X-CSRF-TOKEN", token).PUT(BodyPublishers.ofString("one")),
          200);
    }

    private HttpRequest.Builder request(String path) {
      String id = Replicas.IDS.get(ThreadLocalRandom.current().nextInt(Replicas.IDS.size()));
      return replicas.request(id, path).header("Cookie", cookie);
    }

    private HttpResponse<String> send(HttpRequest.Builder request, int expected)
        throws IOException, InterruptedException {
      HttpResponse<String> answer = http.send(request.build(), BodyHandlers.ofString());
      answers.merge(answer.statusCode(), 1, Integer::sum);
      answer.headers().firstValue("Set-Cookie").ifPresent(set -> cookie = set.split(";")[0]);
      if (answer.statusCode() == 503) {
        assertTrue(answer.headers().firstValue("Retry-After").isPresent(), answer.toString());
        throw new NotServed();
      }
      assertEquals(expected, answer.statusCode(), answer + " " + answer.body());
      return answer;
    }

    private static String find(String pattern, HttpResponse<String> answer) {
      Matcher found = Pattern.compile(pattern).matcher(answer.body());
      assertTrue(found.find(), answer.body());
      return found.group(1);
    }
  }
}
