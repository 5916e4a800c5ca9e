// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.records.JobState;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.tools.Reversal;
import io.kvorum.records.internal.tools.Schemas;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code kv queues reopen}. Each damaged queue has a new name, so it has no history to use. */
@Tag("slow")
@Timeout(400)
final class ReopenQueueTest extends OneNodeFixture {

  record Mail(String to, boolean fails) {}

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private int queues;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void everyPayloadRunsOnceWhereverTheUndoHasStopped(boolean isOrdered) {
    var old = state(isOrdered, "a", List.of("1x", "2x", "3x", "4y", "5y", "6y"));
    var present = state(isOrdered, "b", List.of("7x", "3x", "2x", "8y", "1y", "5x"));
    Set<String> stops = new TreeSet<>(old.keySet());
    stops.addAll(present.keySet());
    stops.removeIf(path -> path.matches("details/[^4]"));
    for (String stop : stops) { // an undo writes in the order of the keys
      Map<String, byte[]> mixed = new TreeMap<>(old.headMap(stop));
      mixed.putAll(present.tailMap(stop));
      String name = store(mixed);
      close(name);

      Schemas.of(kv).queue(name).reopen();

      assertRuns(open(name, isOrdered), idsWithPayload(mixed), stop);
    }
  }

  @Test
  void aSoundQueueStaysAsItIsAndTheUndoStops() {
    var sound = state(true, "a", List.of("1x", "2x", "3y", "4y", "5y"));
    String name = store(sound);
    Reversal undo = close(name);
    String command = "queues reopen " + name;
    assertThatThrownBy(() -> open(name, true)).hasMessageContaining("kv " + command);
    assertThat(run("status").out()).contains("kv " + command);

    try (AuditLines audit = new AuditLines()) {
      assertThat(run(command + " --json").out())
          .contains("\"depth\":4,", "\"closed\":false", "\"lost_jobs\":0");
      assertThat(audit.of("reopen-queue")).hasSize(2);
    }

    assertThat(keys(name)).containsExactlyEntriesOf(sound);
    assertThatThrownBy(() -> undo.open(defect -> {})).hasMessageContaining("taken over");
    assertThat(run(command).code()).isEqualTo(2);
  }

  @Test
  void anOpenQueueThatHasLostATicketIsRepairedUnderItsWorkers() {
    WorkQueue<Mail> queue = open("orphans", false);
    String id = queue.enqueue(new Mail("x", false));
    kv.deletePrefix(bytes("orphans/live/ready/"));
    List<String> ran = new CopyOnWriteArrayList<>();
    try (Workers _ = queue.work(1, job -> ran.add(job.id()))) {
      assertThat(run("queues reopen orphans").code()).isZero();
      await().atMost(PATIENCE).until(() -> queue.statistics().depth() == 0);
    }
    assertThat(ran).containsExactly(id);
  }

  @Test
  void theDetailsOfALostJobAreDeleted() {
    String name = store(state(false, "a", List.of("1x", "2y")));
    kv.deletePrefix(bytes(name + "/job/"));
    assertThat(keys(name)).containsKey("details/2");
    close(name);

    Schemas.of(kv).queue(name).reopen();

    assertThat(keys(name)).doesNotContainKey("details/2").containsKeys("dead/1", "details/1");
  }

  @Test
  void lossesAreReportedAndDelaysAreKept() {
    WorkQueue<Mail> queue = open("losses", false);
    queue.enqueue(new Mail("x", false));
    kv.deletePrefix(bytes("losses/job/"));
    String later = queue.enqueue(new Mail("x", false), Duration.ofDays(1));
    queue.putRecurring("r", Schedule.every(Duration.ofDays(1)), new Mail("x", false));
    kv.deletePrefix(bytes("losses/live/later/"));
    kv.deletePrefix(bytes("losses/recurring/"));
    close("losses");

    assertThat(run("queues reopen losses").out())
        .contains("depth 1,", "payload is missing: 1", "recurring job r;");
    assertThat(queue.find(later).orElseThrow().state()).isEqualTo(JobState.DELAYED);
  }

  private void assertRuns(WorkQueue<Mail> queue, List<String> ids, String stop) {
    WorkQueue.Statistics counts = queue.statistics();
    assertThat(counts.depth() + counts.deadLetters()).as(stop).isEqualTo(ids.size());
    assertThat(ids).as(stop).allMatch(id -> queue.find(id).isPresent());
    queue.deadLetters().stream().toList().forEach(dead -> queue.retry(dead.id()));
    List<String> all =
        Stream.concat(
                ids.stream(), Stream.of("x", "y").map(to -> queue.enqueue(new Mail(to, false))))
            .toList();
    List<String> ran = new CopyOnWriteArrayList<>();
    try (Workers _ = queue.work(4, job -> ran.add(job.id()))) {
      await(stop).atMost(PATIENCE).until(() -> queue.statistics().depth() == 0);
    }
    assertThat(ran).as(stop).containsExactlyInAnyOrderElementsOf(all);
    assertThat(keys(queue.name()).keySet())
        .as(stop)
        .noneMatch(path -> path.matches("(claim|dead|job|live/later|live/ready|next|tail)/.*"));
  }

  private static List<String> idsWithPayload(Map<String, byte[]> keys) {
    return keys.keySet().stream()
        .filter(path -> path.matches("(job|dead)/.*"))
        .map(path -> path.substring(path.length() - 1))
        .distinct()
        .toList();
  }

  /** The keys of a queue with a dead and a running job. Each job is an id and an ordering key. */
  private NavigableMap<String, byte[]> state(
      boolean isOrdered, String recurring, List<String> jobs) {
    WorkQueue<Mail> queue = open("q" + ++queues, isOrdered);
    queue.putRecurring(recurring, Schedule.every(Duration.ofDays(36_500)), new Mail("z", false));
    for (String job : jobs) {
      queue.enqueueIfAbsent(
          job.substring(0, 1), new Mail(job.substring(1), job.equals(jobs.get(0))));
    }
    Workers workers =
        queue.work(
            2,
            job -> {
              if (job.payload().fails()) {
                throw new IllegalStateException("not sent");
              }
              new CountDownLatch(1).await();
            });
    try {
      await()
          .atMost(PATIENCE)
          .until(queue::statistics, now -> now.deadLetters() == 1 && now.running() > 0);
      return keys(queue.name());
    } finally {
      workers.close(Duration.ZERO);
    }
  }

  private WorkQueue<Mail> open(String name, boolean isOrdered) {
    var builder =
        WorkQueue.builder(name, Mail.class)
            .maxAttempts(1)
            .lease(Duration.ofSeconds(1))
            .backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    return (isOrdered ? builder.orderedBy(Mail::to) : builder).open(kv);
  }

  private NavigableMap<String, byte[]> keys(String name) {
    NavigableMap<String, byte[]> keys = new TreeMap<>();
    kv.scan(KeyRange.prefix(bytes(name + "/")), 1000)
        .forEach(each ->
            keys.put(new String(each.key(), UTF_8).substring(name.length() + 1), each.value()));
    return keys;
  }

  private String store(Map<String, byte[]> keys) {
    String name = "q" + ++queues;
    return kv.transact(tx -> {
      keys.forEach((path, value) -> tx.put(bytes(name + "/" + path), value));
      return name;
    });
  }

  private Reversal close(String name) {
    byte[] schema = kv.get(bytes(name + "/schema"));
    Reversal undo =
        Schemas.of(kv).reversal(name, new Reversal.History(schema, false, null, schema), true);
    undo.close();
    return undo;
  }
}
