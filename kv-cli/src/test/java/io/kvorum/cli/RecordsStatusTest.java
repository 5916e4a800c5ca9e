// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code kv status} says about tables, queues, and a node that waits for a restore. */
@Tag("slow")
class RecordsStatusTest {

  record Mail(String id) {}

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir Path dir;

  private final String address = "127.0.0.1:" + FreePorts.choose(1).get(0);

  private KvNode.Builder node(String folder) {
    return KvNode.builder()
        .dataDir(dir.resolve(folder))
        .peer("n1", address)
        .seeds(address)
        .replicas(1);
  }

  private Run status() {
    return Run.of("status", "--at", address);
  }

  private static WorkQueue.Builder<Mail> queue(String name) {
    return WorkQueue.builder(name, Mail.class);
  }

  static void editSchema(ReplicatedKv kv, String table, String old, String edited) {
    byte[] key = (table + "/schema").getBytes(UTF_8);
    kv.put(
        key, new String(requireNonNull(kv.get(key)), UTF_8).replace(old, edited).getBytes(UTF_8));
  }

  @Test
  void eachIncidentIsNamedAndOrdinaryWorkIsNone() {
    try (KvNode node = node("data").start()) {
      ReplicatedKv kv = node.kv();
      Findings findings = new Findings(Schemas.of(kv));
      Table.builder("closed", Mail.class, "id", String.class).open(kv);
      Table.builder("building", Mail.class, "id", String.class).index("by-id", "id").open(kv);
      editSchema(kv, "building", "\"ready\":true", "\"ready\":false");
      queue("later").open(kv).enqueue(new Mail("a"), Duration.ofDays(1));
      WorkQueue<Mail> failing = queue("failing").maxAttempts(1).open(kv);
      failing.enqueue(new Mail("a"));
      assertThat(findings.find()).isEmpty();
      assertThat(findings.find(findings.search().found(), Instant.now().plusSeconds(120)))
          .singleElement()
          .asString()
          .contains("by-id", "kv tables repair building");

      editSchema(kv, "closed", "{\"format\"", "{\"undo\":\"reset\",\"format\"");
      InstantSource earlier = InstantSource.offset(InstantSource.system(), Duration.ofHours(-1));
      for (String name : List.of("forgotten", "slow")) {
        queue(name).clock(earlier).open(kv).enqueue(new Mail("a"));
      }
      WorkQueue<Mail> slow =
          queue("slow").backoff(Duration.ofHours(1), Duration.ofHours(1)).open(kv);
      try (Workers first = failing.work(1, job -> fail("down"));
          Workers second = slow.work(1, job -> fail("down"))) {
        await()
            .atMost(Duration.ofMinutes(1))
            .pollInterval(Duration.ofSeconds(1))
            .untilAsserted(() ->
                assertThat(status().out())
                    .containsSubsequence(
                        "kv tables repair closed --reopen",
                        "queue forgotten has jobs that are due, but no workers",
                        "queue slow has a job that was due 6",
                        "queue failing has a dead letter",
                        "tables_and_queues: 6 examined")
                    .doesNotContain("queue later"));
      }
    }
  }

  @Test
  void jobsThatKeepFailingAreAProblemAndAFewRetriesAreNone() throws InterruptedException {
    try (KvNode node = node("data").start()) {
      Findings findings = new Findings(Schemas.of(node.kv()));
      WorkQueue<Mail> mails =
          queue("mails").backoff(Duration.ofMillis(1), Duration.ofMillis(1)).open(node.kv());
      String id = mails.enqueue(new Mail("a"));
      BlockingQueue<Boolean> successes = new LinkedBlockingQueue<>(Collections.nCopies(4, false));
      try (Workers workers = mails.work(1, job -> assertThat(successes.take()).isTrue())) {
        await().atMost(PATIENCE).until(() -> mails.find(id).orElseThrow().attempts() == 4);
        assertThat(findings.find()).isEmpty();

        successes.put(false);
        await().atMost(PATIENCE).until(() -> mails.find(id).orElseThrow().attempts() == 5);
        assertThat(findings.find())
            .map(Findings.Finding::kind)
            .containsExactly(Findings.Kind.FAILING_JOBS);
        assertThat(status().out()).contains(findings.find().get(0).text().split("\\(kv", -1)[0]);
        assertThat(Run.pasted(status().out(), "queues jobs").code()).isZero();

        successes.put(true);
        await().atMost(PATIENCE).until(() -> mails.find(id).isEmpty());
        assertThat(findings.find()).isEmpty();
      }
    }
  }

  @Test
  void allTablesAreExaminedAndASearchThatWasCutGivesNoAllClear() {
    try (KvNode node = node("data").start()) {
      Table.builder("t", Mail.class, "id", String.class).open(node.kv());
      byte[] schema = requireNonNull(node.kv().get("t/schema".getBytes(UTF_8)));
      node.kv()
          .write(
              IntStream.range(0, 320)
                  .mapToObj(i -> Mutation.put(("t" + i + "/schema").getBytes(UTF_8), schema))
                  .toList());
      assertThat(status().out()).contains("tables_and_queues: 321 examined");

      Duration day = Duration.ofDays(1); // no growth
      for (int from = 0; from < 160_000; from += 8_000) {
        node.kv()
            .write(
                IntStream.range(from, from + 8_000)
                    .mapToObj(i -> Mutation.put(("a" + i).getBytes(UTF_8), new byte[0], day))
                    .toList());
      }
      assertThat(status().out()).contains("too many prefixes").doesNotContain("problems: none");
    }
  }

  @Test
  void aTableOverTwoGroupsIsImportedExportedAndExamined() throws IOException {
    try (KvNode node = node("data").start()) {
      await().atMost(Duration.ofMinutes(1)).until(() -> node.featureLevel() >= 4);
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().add("other", "n1=" + address);
      node.groups().move(KeyRange.from("t/row/b".getBytes(UTF_8)), "other", Duration.ofMinutes(1));
      Table.builder("t", Mail.class, "id", String.class).uniqueIndex("by-id", "id").open(node.kv());
      Path rows = Files.writeString(dir.resolve("in.csv"), "\"id\"\n\"a\"\n\"c\"\n");
      assertThat(Run.of("tables", "import", "t", rows.toString(), "--at", address).err())
          .contains("2 new");
      assertThat(
              Run.of(
                      "tables",
                      "export",
                      "--without-base",
                      "--without-expiries",
                      "t",
                      dir + "/out.csv",
                      "--at",
                      address)
                  .err())
          .contains("2 rows");
      assertThat(dir.resolve("out.csv")).hasSameBinaryContentAs(rows);
      assertThat(status().out()).contains("tables_and_queues: 1 examined");
    }
  }

  @Test
  void aNodeThatWaitsForARestoreSaysSo() throws InterruptedException {
    Path backups = dir.resolve("backups");
    try (KvNode node = node("lost").start()) {
      node.backup(backups);
    }
    Thread starter =
        new Thread(
            new FutureTask<>(
                node("new").checkBackupsBeforeFounding(backups).startTimeout(Duration.ofSeconds(20))
                    ::start));
    starter.start();
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(status().err()).contains(backups + " holds the backups", "kv restore"));
    } finally {

      starter.join();
    }
  }
}
