// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.tpcc.Enqueueing;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The table and the queue of a {@link KvTarget}. */
final class RecordLoads {

  private static final int PER_COMMIT = 500;
  private static final int CITIES = 1000;

  /** About 100 bytes as JSON, like the values of the other workloads. */
  private record User(long id, String email, String city, String name) {
    User(long id) {
      this(id, id + "@example.com", "city " + id % CITIES, "a name of some length");
    }
  }

  private record Task(String text) {}

  private final ReplicatedKv kv;
  private final Table<Long, User> users;
  private final WorkQueue<Task> tasks;

  RecordLoads(ReplicatedKv kv) {
    this.kv = kv;
    users =
        Table.builder("users", User.class, "id", Long.class)
            .uniqueIndex("email", "email")
            .index("city", "city")
            .open(kv);
    tasks = WorkQueue.builder("tasks", Task.class).open(kv);
  }

  void fillTable(int rows) {
    if (users.get(rows - 1L) == null) {
      inCommits(rows, (tx, id) -> users.in(tx).put(new User(id)));
    }
  }

  void fillQueue(int jobs) {
    Task task = new Task(Target.JOB_PAYLOAD);
    inCommits(
        jobs - tasks.statistics().depth(), (tx, any) -> Enqueueing.enqueue(tasks.in(tx), task));
  }

  private void inCommits(long count, ObjLongConsumer<Transaction> write) {
    for (long done = 0; done < count; done += PER_COMMIT) {
      long from = done;
      kv.transact(tx -> {
        LongStream.range(from, Math.min(count, from + PER_COMMIT))
            .forEach(i -> write.accept(tx, i));
        return null;
      });
    }
  }

  /* The id is not drawn from the seed, which all replicas share. */
  CompletableFuture<?> insert() {
    User user = new User(ThreadLocalRandom.current().nextLong(Integer.MAX_VALUE, Long.MAX_VALUE));
    return kv.transactAsync(tx -> {
      users.in(tx).insert(user);
      return user;
    });
  }

  @Nullable Object lookUp(int row) {
    return users.getBy("email", new User(row).email());
  }

  AutoCloseable work(int workers, Target.JobHandler handler) {
    return tasks.work(workers, job -> handler.run());
  }
}
