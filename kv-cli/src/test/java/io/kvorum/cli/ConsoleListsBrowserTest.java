// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.lock.Lease;
import io.kvorum.cli.console.WebConsole;
import io.kvorum.cli.data.TimeoutOption;
import io.kvorum.cli.text.Advice;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.records.JobState;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console's lists of keys, rows and jobs, in Chromium. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("NullAway.Init")
final class ConsoleListsBrowserTest extends OneNodeFixture {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String OWN_PROCESS = ", pid " + ProcessHandle.current().pid();

  record Note(String id, @Nullable String text) {}

  private Browser page;
  private WebConsole console;

  @BeforeAll
  void openBrowser(@TempDir Path folder) throws IOException {
    page = new Browser(folder, false);
    console =
        new WebConsole(
            List.of(address),
            Connector.PLAIN,
            TimeoutOption.DEFAULT,
            Advice.at(List.of(address)),
            0,
            true);
  }

  @AfterAll
  void closeBrowser() {
    try (Browser opened = page;
        WebConsole started = console) {
      // Both are null if Chromium is missing.
    }
  }

  private Browser open(String view) {
    return page.open(console.address() + "#" + view);
  }

  /** Its keys are "100", "101" and so on. */
  private Table<String, Note> table(String name, int rows) {
    Table<String, Note> table =
        Table.builder(name, Note.class, "id", String.class).index("by-text", "text").open(kv);
    table.insertAll(IntStream.range(100, 100 + rows).mapToObj(i -> new Note("" + i, "t")).toList());
    return table;
  }

  /** Runs the command of a problem that begins with these words, as a click selects it. */
  private Run paste(String start) {
    String command = page.copy("//*[@id='problems']//code[starts-with(., '" + start + "')]");
    return Run.of(command.substring("kv ".length()).split(" ", -1));
  }

  private static void enqueue(WorkQueue<Note> queue, int jobs) {
    for (int i = 100; i < 100 + jobs; i++) {
      queue.enqueueIfAbsent("j" + i, new Note("" + i, "a payload that is wider than its column"));
    }
  }

  private static void deliver() {
    throw new IllegalStateException(
        "the mail server smtp.example.com:587 refused the message",
        new IOException("451 4.7.1 Service unavailable, try again later"));
  }

  private WorkQueue<Note> deadJobs(String name, int jobs) {
    WorkQueue<Note> queue = WorkQueue.builder(name, Note.class).maxAttempts(1).open(kv);
    enqueue(queue, jobs);
    try (Workers workers = queue.work(4, job -> deliver())) {
      await().atMost(PATIENCE).until(() -> queue.statistics().deadLetters() == jobs);
    }
    return queue;
  }

  @Test
  void anEmptyPageIsNotAnEmptyList() {
    table("paged", 51);
    open("rows?table=paged").sees("#size", "51 rows").press("Next page").sees("#rows", "150");
    page.reload()
        .press("Previous page")
        .sees("#rows", "100")
        .press("Next page")
        .sees("#rows", "150");
    run(0, "tables delete paged 150");
    page.reload().sees("#rows", "No more rows").press("First page").sees("#rows", "149");

    WorkQueue<Note> queue = deadJobs("paged-jobs", 51);
    open("queue?queue=paged-jobs").press("Next page").sees("#jobs", "j150");
    queue.discard("j150");
    page.reload().sees("#jobs", "No more jobs").sees("#states", "Dead 50");
  }

  @Test
  void differentKeysLookDifferent() throws IOException {
    for (String key : List.of("a", "a ", "a b", "a  b")) {
      kv.put(("spaces/" + key).getBytes(UTF_8), new byte[] {'v'});
    }
    open("keys?prefix=spaces/").sees("#keys", "spaces/a  b", "spaces/a b").screenshot("spaces");
    assertThat(page.texts("#keys td a")).hasSize(4).contains("\"spaces/a \"");
  }

  @Test
  void differentValuesLookDifferentAndCanBePastedBack() throws IOException {
    List<String> texts =
        Arrays.asList(
            "\t", "\\u0009", "\\t", "", "\"\"", "null", null, " a", "a", "a\u00a0", "a\n",
            "a\u200b");
    Table<String, Note> table = table("odd", 0);
    for (int i = 0; i < texts.size(); i++) {
      table.put(new Note("k" + (10 + i), texts.get(i)));
    }
    open("rows?table=odd").sees("#rows", "k21").screenshot("odd-values");
    List<String> shown = page.texts("#rows td + td");
    assertThat(shown).hasSameSizeAs(texts).doesNotHaveDuplicates().doesNotContain("");
    for (int i = 0; i < texts.size(); i++) {
      page.submit("v0", " " + shown.get(i) + " ").sees("#rows", "k" + (10 + i));
      assertThat(page.texts("#rows td a")).containsExactly("k" + (10 + i));
      open("rows?table=odd").sees("#rows", "k10", "k21");
    }

    table.put(new Note(" a\\", "spaced key"));
    page.reload().sees("#rows", "spaced key").submit("key", page.texts("#rows td a").get(0));
    page.sees("#row", "spaced key");

    WorkQueue.builder("odd-jobs", Note.class).open(kv).enqueueIfAbsent("j\t1", new Note("1", "it"));
    open("queue?queue=odd-jobs&state=waiting").sees("#jobs", "j\\t1");
    page.submit("id", " j\\t1 ").sees("#job", "\"it\"");
  }

  record Seat(String hall, int number) {}

  record Booking(Seat seat, Instant at) {}

  @Test
  void aCompositeKeyAndATimeCanBePastedBack() throws IOException {
    Table.builder("bookings", Booking.class, "seat", Seat.class)
        .index("by-time", "at")
        .open(kv)
        .putAll(
            List.of(
                new Booking(new Seat("a\\b", 7), Instant.parse("2030-01-02T03:04:05Z")),
                new Booking(new Seat("other", 8), Instant.EPOCH)));
    open("rows?table=bookings")
        .sees("#schema", "{\"hall\": String, \"number\": int}")
        .sees("#rows", "other")
        .screenshot("composite-key");
    page.submit("v0", "2030-01-02 03:04:05 UTC").sees("h1", "by-time").sees("#rows", "2030");
    assertThat(page.text("#rows")).doesNotContain("other");
    page.submit("key", " " + page.text("#rows td a")).sees("#row", "2030-01-02T03:04:05Z");
  }

  @Test
  void aLongValueShowsItsChangeAndOpensWhole() throws IOException {
    Table<String, Note> table = table("essays", 0);
    String text = "Once " + "upon a time ".repeat(3_000);
    table.put(new Note("1", text + "old end"));
    long before = kv.readTimestamp(KeyRange.all(), ReadOptions.linearizable());
    table.put(new Note("1", text + "new end"));
    open("row?table=essays&key=1&at=" + before)
        .sees("#row", "old end", "new end")
        .screenshot("long-value");
    page.press("Show long").sees("#row", text + "old end", text + "new end");
    open("keys?prefix=essays/row/")
        .press("essays/row/1")
        .press("Show long")
        .sees("#value", "new end");
  }

  @Test
  void aMinuteAgoCountsFromTheClick() {
    table("clocked", 1);
    open("row?table=clocked&key=100")
        .reload()
        .sees("#row", "1 min ago")
        .has("#health .badge:not(.quiet)");
    Instant before = Instant.now();
    Object address =
        page.run(
            """
            const now = Date.now;
            Date.now = () => now() + 36e5; // an hour passes without an answer
            [...document.querySelectorAll("#row button")][1].click();
            Date.now = now;
            return new URLSearchParams(location.hash).get("at");
            """);
    assertThat(Instant.parse(String.valueOf(address))).isAfter(before.plus(Duration.ofMinutes(50)));
  }

  @Test
  void allTablesAndLocksCanBeReached() throws IOException {
    IntStream.range(100, 210).forEach(i -> table("zz" + i, 0));
    open("data").submit("prefix", "zz").sees("#tables", "zz100", "zz149");
    page.press("Next page").sees("#tables", "zz150", "zz199").press("Next page");
    page.sees("#tables", "zz200", "zz209").submit("prefix", "zz17").sees("#tables", "zz170");
    assertThat(page.texts("#tables td a")).hasSize(10);
    kv.deletePrefix("zz".getBytes(UTF_8));

    try (KvorumClient client = KvorumClient.builder().seeds(address).start();
        Lease lease = Lease.open(client.kv(), PATIENCE);
        Lease ofNode = Lease.open(kv, PATIENCE)) {
      IntStream.range(100, 210).forEach(i -> assertThat(lease.tryLock("order/" + i)).isNotNull());
      assertThat(ofNode.tryLock("report")).isNotNull();
      var _ = ofNode.lockAsync("order/205", PATIENCE);
      open("cluster").sees("#locks", "order/100", "order/149", OWN_PROCESS).press("Next page");
      page.sees("#locks", "order/150", "order/199");
      assertThat(page.text("#locks")).doesNotContain("waits");
      page.press("Next page").sees("#locks", "order/209", "waits", "report").screenshot("locks");
      assertThat(page.texts("#locks td:nth-child(3)")).allMatch(text -> text.contains(OWN_PROCESS));
      page.submit("prefix", "rep").sees("#locks tbody > :first-child", "report");
      assertThat(page.text("#locks")).doesNotContain("order");
      assertThat(output(0, "locks list --prefix=order/100")).contains(OWN_PROCESS);
    }
  }

  @Test
  void failingJobsAreFoundBehindOthersAndRunNow() throws IOException {
    Duration hour = Duration.ofHours(1);
    WorkQueue<Note> queue = WorkQueue.builder("hooks", Note.class).backoff(hour, hour).open(kv);
    enqueue(queue, 25);
    try (Workers workers = queue.work(4, job -> deliver())) {
      await()
          .atMost(PATIENCE)
          .until(() -> queue.jobs(JobState.DELAYED, null, 99).items().size() == 25);
    }
    kv.transact(tx ->
        IntStream.range(0, 1_000)
            .mapToObj(i -> queue.in(tx).enqueue(new Note("", ""), Duration.ofMinutes(30)))
            .toList());
    open("queue?queue=hooks").sees("#states [aria-current]", "Failing 25").sees("#jobs", "451");
    List<String> ids = new ArrayList<>(page.texts("#jobs td a"));
    assertThat(ids).hasSize(20);
    page.press("Next page").sees("#jobs", "First page");
    ids.addAll(page.texts("#jobs td a"));
    assertThat(ids).hasSize(25).doesNotHaveDuplicates();
    assertThat(page.text("#jobs")).doesNotContain("Next page", "may be more");
    page.press("First page").sees("#jobs", "Next page");
    page.submit("id", "j100").press("Retry").press("Yes").sees("#outcome", "Retried the job j100");
    assertThat(queue.find("j100").orElseThrow().state()).isEqualTo(JobState.WAITING);

    page.press("Failing").press("Retry all").screenshot("retry-all").press("Yes");
    page.sees("#outcome", "Retried 25 jobs").sees("#states", "Waiting 25", "Delayed 1,000");
    try (Workers workers = queue.work(4, job -> job.giveUp("410 Gone"))) {
      page.press("Dead").sees("#states", "Failing 0", "Dead 25").sees("#jobs", "410 Gone");
    }
  }

  @Test
  void aPhoneShowsDeadLettersAndTheResultOfARetry() throws IOException {
    WorkQueue<Note> queue = deadJobs("phone", 30);
    open("queues?prefix=phone").sees("#queues td .badge", "dead letters").screenshot("dead-badge");
    try {
      page.resize(Browser.NARROW).showsWhole("#queues td .badge");
      page.press("phone").sees("#jobs", "j129").press("Retry these 30");
      page.run("scrollTo(0, 1500)");
      assertThat(page.run("return scrollY")).isEqualTo(1500L);
      page.press("Yes").sees("#outcome", "Retried 30 jobs");
      String isInView =
          """
          const { top, bottom } = document.getElementById("outcome").getBoundingClientRect();
          return top >= 0 && bottom <= innerHeight + 1;
          """;
      assertThat(page.run(isInView)).isEqualTo(true);
    } finally {
      page.resize(Browser.WIDE);
    }
    assertThat(queue.statistics().deadLetters()).isZero();
  }

  @Test
  void thePageLooksAgainSoonAfterAChange() {
    WorkQueue<Note> queue = deadJobs("again", 1);
    open("job?queue=again&id=j100").reload().sees("#job", "dead").has("#health .warn");
    // Only short pauses end from now on.
    page.run(
        """
        const plain = setTimeout;
        setTimeout = (action, millis) => (millis < 25000 ? plain(action, millis) : 0);
        """);
    try {
      page.press("Retry").press("Yes").sees("#outcome", "j100").lacks(".problem");
      try (Workers workers = queue.work(1, job -> deliver())) {
        page.sees("#problems", "dead letter");
      }
    } finally {
      page.reload();
    }
  }

  /** Runs a script after the answer to each change has arrived. It knows the change's number. */
  private void afterEachChange(String script) {
    page.run(
        """
        const plain = fetch;
        let number = 0;
        fetch = async (url, options) => {
          const answer = await plain(url, options);
          if (options.method === "POST" && ++number) { @ }
          return answer;
        };
        """
            .replace("@", script));
  }

  @Test
  void aRunPassesOverAHandledJobAndReportsAStop() throws IOException {
    WorkQueue<Note> queue = deadJobs("shared", 6);
    open("queue?queue=shared&state=dead").reload().press("Retry these 6");
    queue.discard("j101");
    afterEachChange("if (number === 3) await new Promise((go) => { window.resume = go; });");
    page.press("Yes").sees("dialog", "2 of 6");
    await().atMost(PATIENCE).until(() -> Boolean.TRUE.equals(page.run("return !!window.resume")));
    page.escape().lacks("dialog").run("resume()");
    page.sees("#outcome", "Retried 2 jobs", "Passed over 1 job", "Left 3 jobs")
        .sees("#jobs", "Retry these 3")
        .screenshot("stopped-run");
    assertThat(queue.statistics().deadLetters()).isEqualTo(3);
  }

  @Test
  void aLostAnswerIsAnUnknownOutcome() throws IOException {
    deadJobs("lost", 1);
    open("job?queue=lost&id=j100").reload().sees("#job", "dead");
    afterEachChange("throw new TypeError('Failed to fetch');");
    page.press("Retry").press("Yes").sees("#outcome", "j100 is unknown").sees("#job", "waiting");
    assertThat(page.screenshot("lost-answer").texts("button"))
        .noneMatch(text -> text.contains("Retry"));
    page.reload();
  }

  @Test
  void thePageReadsItsOwnTimes() {
    Table<String, Note> table = table("timed", 1);
    long before = kv.readTimestamp(KeyRange.all(), ReadOptions.linearizable());
    open("row?table=timed&key=100&at=" + before).sees("#row th:nth-child(3)", "UTC");
    String heading = page.text("#row th:nth-child(3)");
    table.put(new Note("100", "new"));

    open("row?table=timed&key=100").lacks("#row .changed");
    page.submit("at", heading.substring("At ".length()))
        .sees("#row th:nth-child(3)", heading)
        .sees("#row tr:has(.changed)", "new");
  }

  @Test
  void goingBackKeepsThePosition() {
    table("long", 50);
    open("rows?table=long")
        .sees("#rows", "149")
        .sees("#size", "50 rows")
        .sees("#schema", "by-text");
    Object offset = page.run("scrollTo(0, 600); return scrollY");
    assertThat(offset).isEqualTo(600L);
    page.press("130").sees("#row", "130");
    assertThat(page.run("return scrollY")).isEqualTo(0L);
    page.back().sees("#rows", "149");
    assertThat(page.run("return scrollY")).isEqualTo(offset);
  }

  @Test
  void rowsAndKeysShowTheirExpiry() throws IOException {
    Table<String, Note> table = table("seats", 2);
    open("rows?table=seats").sees("#rows", "101");
    assertThat(page.text("#rows")).doesNotContain("Expires");

    table.put(new Note("102", "t"), Duration.ofDays(400));
    String day = table.expiryOf("102").orElseThrow().toString().substring(0, 10);
    for (String list : List.of("rows?table=seats&index=by-text&v0=t", "rows?table=seats")) {
      open(list).sees("#rows tbody > :nth-child(3)", day).sees("#rows tbody > tr", "never");
    }
    page.screenshot("expiring-rows").press("102").sees("#row", day).screenshot("expiring-row");
    open("keys?prefix=seats/row/").sees("#keys tbody > :nth-child(3)", day);
    page.screenshot("expiring-keys").press("seats/row/102").sees("#value", day);
  }

  @Test
  void aFailingQueueSaysWhichJobsFailWhereAndSinceWhen() throws IOException {
    WorkQueue<Note> queue =
        WorkQueue.builder("mails", Note.class)
            .maxAttempts(1_000)
            .backoff(Duration.ofMillis(20), Duration.ofMillis(20))
            .open(kv);
    enqueue(queue, 3);
    try (Workers workers = queue.work(3, job -> deliver())) {
      for (String id : List.of("j100", "j101", "j102")) {
        await().atMost(PATIENCE).until(() -> queue.find(id).orElseThrow().attempts() >= 6);
      }
    }
    open("queues").sees("#queues", "keeps failing").screenshot("failing-jobs-queues");
    page.press("mails")
        .sees("#states [aria-current]", "Failing 3")
        .sees(
            ".failure", "451 4.7.1", "deliver(ConsoleListsBrowserTest.java:", OWN_PROCESS, "since")
        .reload()
        .sees("#problems", "keep failing")
        .screenshot("failing-jobs");
    page.resize(Browser.NARROW).showsWhole(".failure").showsWhole("#jobs .scroll");
    assertThat(paste("kv queues jobs mails").out()).contains("451 4.7.1");
    page.press("j100").sees("#job", "Failing since", OWN_PROCESS).screenshot("failing-jobs-job");
  }

  @Test
  void aRunningJobSaysWhereItRuns() throws IOException {
    WorkQueue<Note> queue = WorkQueue.builder("busy", Note.class).open(kv);
    enqueue(queue, 1);
    CountDownLatch seen = new CountDownLatch(1);
    try (Workers workers = queue.work(1, job -> seen.await())) {
      try {
        open("queue?queue=busy&state=running")
            .sees("#jobs tbody", "UTC", OWN_PROCESS)
            .sees("#queue", OWN_PROCESS)
            .screenshot("running-jobs");
      } finally {
        seen.countDown();
      }
    }
  }

  @Test
  void aChangeIsConfirmedOnThePageWhereItBegan() {
    WorkQueue<Note> queue = deadJobs("retried", 53);
    open("queue?queue=retried").press("Next page").press("j150");
    page.press("Retry").press("Yes").sees("#outcome", "j150").sees("#jobs", "j151");
    page.press("Retry these 2").press("Yes").sees("#outcome", "2 jobs");
    assertThat(queue.statistics().deadLetters()).isEqualTo(50);
    page.sees("#states", "Waiting 3");
  }

  @Test
  void aClosedTableSaysSo() throws IOException {
    table("shut", 1);
    RecordsStatusTest.editSchema(kv, "shut", "{\"format\"", "{\"undo\":\"reset\",\"format\"");
    open("rows?table=shut")
        .reload()
        .sees("#schema .bad", "closed")
        .sees("#problems", "critical", "kv tables repair shut")
        .screenshot("closed-table");
    assertThat(paste("kv tables repair shut").code()).isZero();
    page.reload().sees("#schema", "by-text").lacks("#schema .bad");
  }
}
