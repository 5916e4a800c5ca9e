// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.records.JobState;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.Json;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv queues} over TLS, on a queue that is split over two groups. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QueuesCommandTest {

  record Mail(String to) {}

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String READER = "127.0.0.2";
  private static final String MEMBER = "127.0.0.1";

  private final String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
  private Path folder;
  private KvNode node;
  private WorkQueue<Mail> queue;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    folder = temporary;
    StringBuilder trusted = new StringBuilder();
    for (String host : List.of(MEMBER, READER)) {
      UndoFromBackupsTest.certify(
          folder.resolve(host), folder.resolve(host + ".key"), "IP:" + host);
      trusted.append(Files.readString(folder.resolve(host)));
    }
    Path ca = Files.writeString(folder.resolve("ca"), trusted);
    TlsOptions tls = TlsOptions.pem(folder.resolve(MEMBER), folder.resolve(MEMBER + ".key"), ca);
    node =
        KvNode.builder()
            .dataDir(folder.resolve("node"))
            .peer("n1", address)
            .seeds(address)
            .replicas(1)
            .requestTimeout(PATIENCE)
            .tls(tls.allowJoin(MEMBER).allowRead(READER))
            .start();
    await().atMost(PATIENCE).until(() -> node.featureLevel() >= 4);
    node.groups().route(Routes.all(KvGroups.FIRST));
    node.cluster().createGroup("second", PATIENCE);
    node.groups().move(KeyRange.from("q/job/".getBytes(UTF_8)), "second", PATIENCE);
  }

  @AfterAll
  void stop() {
    if (node != null) {
      node.close();
    }
  }

  @BeforeEach
  void open() {
    node.kv().deletePrefix("q/".getBytes(UTF_8));
    queue = mails().open(node.kv());
  }

  private static WorkQueue.Builder<Mail> mails() {
    return WorkQueue.builder("q", Mail.class).orderedBy(Mail::to).maxAttempts(1);
  }

  private String[] words(String host, String command) {
    Stream<String> reach =
        Stream.of(
            "--at=" + address,
            "--tls-cert=" + folder.resolve(host),
            "--tls-key=" + folder.resolve(host + ".key"),
            "--tls-ca=" + folder.resolve("ca"));
    return Stream.concat(Stream.of(("queues " + command).strip().split(" ", -1)), reach)
        .toArray(String[]::new);
  }

  private String run(String host, int code, String command) {
    Run run = Run.of(words(host, command));
    assertThat(run.code()).as("%s", run).isEqualTo(code);
    return code == 0 ? run.out() : run.err();
  }

  private Workers failing() {
    return queue.work(
        2,
        job -> {
          throw new IllegalStateException("not sent", new IOException("refused \u001b[2J"));
        });
  }

  private void bury(List<String> ids) {
    node.kv()
        .transact(
            tx -> ids.stream().allMatch(id -> queue.in(tx).enqueueIfAbsent(id, new Mail(id))));
    try (var _ = failing()) {
      await().atMost(PATIENCE).until(() -> queue.statistics().deadLetters() == ids.size());
    }
  }

  @Test
  void aReaderSeesEverythingAndChangesNothing() {
    bury(List.of("a\nb"));
    queue.enqueue(new Mail("a\nb"));
    queue.enqueue(new Mail("later"), Duration.ofDays(1));
    queue.putRecurring("r", Schedule.every(Duration.ofDays(36_500)), new Mail("all"));
    assertThat(run(READER, 0, ""))
        .startsWith("q: depth 2, running 0, dead letters 1")
        .doesNotContain("no workers");
    var anHourAgo = mails().clock(() -> Instant.now().minusSeconds(3600)).open(node.kv());
    List.of("x", "y").forEach(to -> anHourAgo.enqueue(new Mail(to)));
    assertThat(run(READER, 0, "")).contains("age 1h", "no workers");

    Workers busy = queue.work(1, job -> new CountDownLatch(1).await());
    try {
      await().atMost(PATIENCE).until(() -> queue.statistics().running() == 1);
      assertThat(run(READER, 0, "show q"))
          .contains(": jobs 1", "recurring r: every PT876000H, next at 2069-")
          .doesNotContain("no workers", "silent");
      assertThat(run(READER, 0, "show q --json")).contains("\"depth\":4,", "\"alive\":true");
      assertThat(
              run(READER, 0, "jobs q --json")
                  .lines()
                  .map(line -> Json.object(Json.parse(line)).get("state")))
          .containsExactly("waiting", "delayed", "blocked", "running", "dead");
    } finally {
      busy.close(Duration.ZERO);
    }
    assertThat(run(READER, 0, "jobs q --state dead"))
        .startsWith("a\\nb  dead since")
        .contains("    Caused by: java.io.IOException: refused \\u001b[2J")
        .isEqualTo(run(READER, 0, "show q a\\nb"));
    assertThat(run(READER, 1, "retry q --all")).contains("access rule");
    assertThat(run(READER, 1, "discard q a\\nb")).contains("access rule");
    assertThat(queue.statistics().deadLetters()).isOne();
  }

  @Test
  void deadLettersAreRetriedOnceOrDiscardedWithAuditLines() {
    bury(IntStream.range(0, 210).mapToObj(i -> "m/" + i).toList());
    String blocked = queue.enqueue(new Mail("m/1"));
    assertThat(run(READER, 0, "jobs q --state dead --json --limit 205")).hasLineCount(205);
    try (AuditLines audit = new AuditLines()) {
      try (var _ = failing()) {
        assertThat(run(MEMBER, 0, "retry q --all --json")).contains("\"retried\":210");
        await().atMost(PATIENCE).until(() -> queue.statistics().deadLetters() == 210);
      }
      assertThat(run(MEMBER, 0, "discard q m/1")).contains("discarded 1 dead letter");
      assertThat(queue.find(blocked).orElseThrow().state()).isEqualTo(JobState.WAITING);
      assertThat(Run.answering("no\n", () -> {}, words(MEMBER, "discard q --all")).code()).isOne();
      assertThat(run(MEMBER, 0, "discard q --all --yes")).contains("discarded 209");

      assertThat(audit.of("retry-jobs"))
          .hasSize(2)
          .last()
          .asString()
          .contains("prefix=q/", "outcome=done", "until=");
      assertThat(audit.of("discard-jobs")).hasSize(4).first().asString().contains("jobs=m/1");
    }
    assertThat(run(READER, 0, "list --json")).contains("\"depth\":1,", "\"dead_letters\":0,");
  }

  @Test
  void failingJobsAreListedAndRunNow() {
    Duration hour = Duration.ofHours(1);
    queue = mails().maxAttempts(9).backoff(hour, hour).open(node.kv());
    List<String> ids = List.of("a", "b", "c");
    ids.forEach(id -> queue.enqueueIfAbsent(id, new Mail(id)));
    queue.enqueueIfAbsent("reminder", new Mail("r"), hour);
    try (var _ = failing()) {
      await()
          .atMost(PATIENCE)
          .until(() -> ids.stream().allMatch(id -> queue.find(id).orElseThrow().attempts() == 1));
    }
    assertThat(run(READER, 0, "jobs q --failing --json")).hasLineCount(3);
    assertThat(Run.of(words(READER, "jobs q --failing --limit 2")).err()).contains("more failing");
    assertThat(run(MEMBER, 1, "retry q a reminder")).contains("job reminder", "has not failed");
    assertThat(run(MEMBER, 1, "discard q a")).contains("job a", "delayed, not dead", "cancel");
    assertThat(run(READER, 1, "retry q --failing")).contains("access rule");

    assertThat(run(MEMBER, 0, "retry q a")).contains("retried 1 job");
    Workers busy = queue.work(1, job -> new CountDownLatch(1).await());
    try {
      await().atMost(PATIENCE).until(() -> queue.statistics().running() == 1);
      assertThat(run(MEMBER, 0, "retry q --failing")).contains("retried 2 jobs; passed over 1");
    } finally {
      busy.close(Duration.ZERO);
    }
    assertThat(queue.jobs(JobState.DELAYED, null, 9).items()).hasSize(1);
  }

  @Test
  void badInputAndAClosedQueueChangeNothing() {
    bury(List.of("a"));
    Table.builder("t", Mail.class, "to", String.class).open(node.kv());
    assertThat(run(MEMBER, 2, "show t")).contains("use kv tables");
    assertThat(run(MEMBER, 1, "discard q a b")).contains("no job b");
    assertThat(run(MEMBER, 1, "show q b")).contains("no job b");
    for (String bad :
        List.of(
            "jobs none",
            "jobs q --state done",
            "jobs q --limit 0",
            "retry q",
            "retry q a --all",
            "retry q a --failing",
            "jobs q --failing --state dead",
            "retry q \\xff",
            "discard q --all --json")) {
      assertThat(run(MEMBER, 2, bad)).isNotBlank();
    }
    node.kv()
        .overlappingMap("q/", Codec.utf8(), Codec.utf8())
        .merge("schema", "{\"undo\":\"merge\",", (schema, mark) -> mark + schema.substring(1));
    assertThat(run(MEMBER, 1, "retry q a")).contains("kv undo");
    assertThat(run(READER, 0, "")).contains("dead letters 1", "closed by kv undo");
    assertThat(run(READER, 1, "reopen q")).contains("access rule");
    node.kv().deletePrefix("q/tail/".getBytes(UTF_8));
    node.kv().deletePrefix("q/count/".getBytes(UTF_8));
    assertThat(run(MEMBER, 0, "reopen q")).contains("dead letters 1").doesNotContain("closed");
  }
}
