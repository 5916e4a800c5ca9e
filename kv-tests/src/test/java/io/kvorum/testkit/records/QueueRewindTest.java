// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.PATIENCE;
import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Job;
import io.kvorum.records.JobState;
import io.kvorum.records.QueuedJob;
import io.kvorum.records.Schedule;
import io.kvorum.records.SchemaException;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.tools.Reversal;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A queue is closed, or goes back in time, while its workers run. */
@Simulated
@Tag("slow")
class QueueRewindTest {

  record Task(String key) {}

  private static final KeyRange KEYS = KeyRange.prefix(bytes("q/"));
  private static final Duration LEASE = Duration.ofSeconds(30);

  private final List<Workers> workers = new ArrayList<>();
  private final List<Job<Task>> ran = new CopyOnWriteArrayList<>();
  private final CountDownLatch proceed = new CountDownLatch(1);
  private final CountDownLatch end = new CountDownLatch(1);
  private Instances all;
  private ReplicatedKv kv;
  private WorkQueue<Task> queue;

  private void start(Setup setup) {
    all = new Instances(setup);
    open(all.kv(2));
  }

  private void open(ReplicatedKv store) {
    kv = store;
    queue = tasks().open(kv);
  }

  private static WorkQueue.Builder<Task> tasks() {
    return WorkQueue.builder("q", Task.class).orderedBy(Task::key).maxAttempts(1).lease(LEASE);
  }

  /** Runs a and b, with c behind a. A job whose id begins with "long" runs until the test ends. */
  private Workers runTwoJobs() throws InterruptedException {
    Workers started =
        queue.work(
            3,
            job -> {
              ran.add(job);
              (job.id().startsWith("long") ? end : proceed).await();
              job.complete(tx -> kv.counter("q-done").add(tx, 1));
            });
    workers.add(started);
    queue.enqueueIfAbsent("a", new Task("x"));
    queue.enqueueIfAbsent("b", new Task("y"));
    queue.enqueueIfAbsent("c", new Task("x"));
    await(() -> Stream.of("a", "b").allMatch(id -> runsOf(id).size() == 1));
    return started;
  }

  private List<Integer> runsOf(String id) {
    return ran.stream().filter(job -> job.id().equals(id)).map(Job::attempt).toList();
  }

  @AfterEach
  void stop() {
    try (var _ = all) {
      proceed.countDown();
      end.countDown();
      workers.forEach(Workers::close);
    }
  }

  private void rewindTo(List<KeyValue> backup) {
    atomically(
        kv,
        tx -> {
          tx.scan(KEYS, 1000).forEach(each -> tx.delete(each.key()));
          backup.forEach(each -> tx.put(each.key(), each.value()));
        });
  }

  private void assertAllRunAgain(int stillRunning, int attempt) throws InterruptedException {
    await(() -> runsOf("c").size() == 2 && queue.statistics().depth() == stillRunning);
    assertThat(Stream.of("a", "b").map(this::runsOf)).containsOnly(List.of(1, attempt));
    assertThat(queue.statistics().deadLetters()).isZero();
  }

  enum Afterwards {
    IDLE,
    /** New jobs take the slots of the claims that have come back. */
    BUSY,
    STOPPING
  }

  @ParameterizedTest
  @EnumSource
  void jobsThatRanAtTheBackupRunAgain(Afterwards afterwards) throws Exception {
    start(Setup.CLIENTS);
    Workers first = runTwoJobs();
    List<KeyValue> backup = kv.scan(KEYS, 1000);
    proceed.countDown();
    await(() -> queue.statistics().depth() == 0);
    if (afterwards != Afterwards.STOPPING) {
      await(() -> all.keys("q/live/").isEmpty());
    }
    rewindTo(backup);

    if (afterwards == Afterwards.BUSY) {
      Stream.of("long 1", "long 2").forEach(id -> queue.enqueueIfAbsent(id, new Task(id)));
    } else if (afterwards == Afterwards.STOPPING) {
      first.close();
      assertThat(queue.jobs(JobState.WAITING, null, 9).items())
          .map(QueuedJob::id)
          .containsExactly("a", "b");
      // Only below its limit does attempt() show the earlier run.
      workers.add(tasks().maxAttempts(3).open(kv).work(1, ran::add));
    }
    assertAllRunAgain(
        afterwards == Afterwards.BUSY ? 2 : 0, afterwards == Afterwards.STOPPING ? 2 : 1);
  }

  @Test
  void aClaimThatComesBackUnderAnUnchangedHeartbeatIsFound() throws Exception {
    start(Setup.NODES);
    queue.enqueueIfAbsent("long", new Task("z"));
    runTwoJobs();
    List<KeyValue> backup = kv.scan(KEYS, 1000);
    proceed.countDown();
    await(() -> queue.statistics().depth() == 1);
    KeyRange records = KeyRange.prefix(bytes("q/live/worker/"));
    rewindTo(
        Stream.concat(
                backup.stream().filter(each -> !records.contains(each.key())),
                kv.scan(records, 1).stream())
            .toList());

    assertAllRunAgain(1, 1);
    assertThat(runsOf("long")).as("a claim that is held stays").containsExactly(1);
  }

  @Test
  @Simulated(false)
  void jobsRunAgainAfterTheirGroupIsRestored(@TempDir Path backup) throws Exception {
    all = new Instances(Setup.NODES);
    LocalCluster cluster = all.group.cluster();
    List<KvNode> nodes = cluster.running();
    KvNode lost = nodes.get(1);
    nodes.get(0).groups().route(Routes.all(KvGroups.FIRST));
    lost.groups().add("jobs", lost.id() + "=" + cluster.address(lost.id())).awaitLeader(PATIENCE);
    nodes.get(0).groups().move(KeyRange.prefix(bytes("q")), "jobs", PATIENCE);
    open(nodes.get(2).kv());
    runTwoJobs();
    var _ = nodes.get(0).backup(backup);
    proceed.countDown();
    await(() -> queue.statistics().depth() == 0);

    cluster.stop(lost.id());
    var _ = nodes.get(0).groups().restore("jobs", backup);

    assertAllRunAgain(0, 1);
    assertThat(kv.counter("q-done").get()).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource
  void aClosedQueueStopsProducersAndWorkersUntilItOpens(Setup setup) throws Exception {
    start(setup);
    Workers pool = runTwoJobs();
    workers.add(tasks().open(all.kv(1)).work(1, ran::add));
    queue.putRecurring("r", Schedule.every(Duration.ofSeconds(20)), new Task("r"));
    byte[] schema = kv.get(bytes("q/schema"));
    Reversal undo =
        Schemas.of(kv).reversal("q", new Reversal.History(schema, false, null, schema), true);
    undo.close();
    List<KeyValue> closed = kv.scan(KEYS, 1000);

    proceed.countDown();
    List<Runnable> writes =
        List.of(
            () -> queue.enqueue(new Task("x")),
            () -> atomically(kv, tx -> queue.in(tx).enqueueIfAbsent("d", new Task("x"))),
            () -> queue.cancel("c"),
            () -> queue.reschedule("c", LEASE),
            () -> queue.removeRecurring("r"));
    assertThat(writes)
        .allSatisfy(write -> assertThatThrownBy(write::run).isInstanceOf(SchemaException.class));
    await(() -> pool.failure().isPresent());
    assertThat(pool.failure()).containsInstanceOf(SchemaException.class);
    Thread.sleep(LEASE.multipliedBy(2).toMillis());
    assertThat(kv.scan(KEYS, 1000)).isEqualTo(closed);
    assertThat(queue.find("c")).isPresent();

    undo.abandon();
    await(() -> runsOf("c").size() == 1 && pool.failure().isEmpty());
    queue.removeRecurring("r");
    await(() -> queue.statistics().depth() == 0);
    assertThat(Stream.of("a", "b").map(this::runsOf)).containsOnly(List.of(1, 1));
    assertThat(queue.statistics().deadLetters()).isZero();
  }
}
