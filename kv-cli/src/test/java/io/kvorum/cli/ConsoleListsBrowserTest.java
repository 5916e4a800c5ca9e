// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.cli.console.WebConsole;
import io.kvorum.cli.text.Advice;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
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

  record Note(String id, String text) {}

  private Browser page;
  private WebConsole console;

  @BeforeAll
  void openBrowser(@TempDir Path folder) throws IOException {
    page = new Browser(folder, false);
    console =
        new WebConsole(List.of(address), Connector.PLAIN, Advice.at(List.of(address)), 0, true);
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
    page.press("Previous page").sees("#rows", "100").press("Next page").sees("#rows", "150");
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
    String widths =
        "return [...document.querySelectorAll(arguments[0])].map((each) => each.offsetWidth)";
    assertThat((List<?>) page.run(widths, "#keys td a")).hasSize(4).doesNotHaveDuplicates();

    table("spaced", 0).put(new Note(" lead", "trail "));
    open("rows?table=spaced").sees("#rows", "lead");
    assertThat((List<?>) page.run(widths, "#rows .spaces"))
        .hasSize(2)
        .noneMatch(width -> width.equals(0L));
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
    page.press("Retry").press("Retry the job").sees("#outcome", "j150").sees("#jobs", "j151");
    page.press("Retry these 2").press("Retry the jobs").sees("#outcome", "2 jobs");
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
