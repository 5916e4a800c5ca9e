// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Transaction;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.RecurringJob;
import io.kvorum.records.internal.schema.RowCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** One call of {@code WorkQueue.removeIf}. One thread. */
public final class JobRemoval<J> {
  /** Few, because each job may conflict with a worker. */
  private static final int STEP_JOBS = 16;

  private final QueueStore queue;
  private final RowCodec<J> codec;
  private final Predicate<? super J> test;
  private final List<String> unreadable = new ArrayList<>();

  public JobRemoval(QueueStore queue, RowCodec<J> codec, Predicate<? super J> test) {
    this.queue = queue;
    this.codec = codec;
    this.test = test;
  }

  /** Returns the number of removed jobs, dead letters and recurring jobs. */
  public long run() {
    long removed = 0;
    // The recurring jobs come first, because they add others.
    RecurringJobs recurring = new RecurringJobs(queue);
    for (RecurringJob job : recurring.list(JobReader.of(queue, null)).toList()) {
      if (matches(job.name(), job.json().getBytes(UTF_8))) {
        removed += queue.transact(tx -> recurring.remove(tx, job.name())) ? 1 : 0;
      }
    }
    // In one snapshot, a job is found whichever way it moves meanwhile.
    JobReader all = JobReader.of(queue, null);
    List<String> ids =
        Stream.concat(
                all.entries(QueueStore.JOB)
                    .filter(job -> matches(JobIds.decode(all.idAt(job.key())), job.value()))
                    .map(job -> all.idAt(job.key())),
                all.entries(QueueStore.DEAD)
                    .map(letter -> StoredDeadLetter.parse(letter.value()))
                    .filter(letter -> matches(letter.ticket().jobId(), letter.payload()))
                    .map(letter -> letter.ticket().id()))
            .toList();
    for (List<String> some : ids.stream().gather(Gatherers.windowFixed(STEP_JOBS)).toList()) {
      removed += queue.transact(tx -> some.stream().filter(id -> remove(tx, id)).count());
    }
    if (!unreadable.isEmpty()) {
      throw new SchemaException(
          queue.name,
          "this version cannot read the payload of job "
              + unreadable.getFirst()
              + ", so that job stays; the readable ones are removed. Cancel or discard it, or"
              + " call a version that can read it");
    }
    return removed;
  }

  /* The id may belong to another job by now. */
  private boolean remove(Transaction tx, String id) {
    JobReader.Located job = JobReader.of(queue, tx).locate(id);
    if (job == null) {
      return false;
    }
    StoredDeadLetter letter = job.letter();
    byte[] payload = letter != null ? letter.payload() : tx.get(queue.payloadKey(job.ticket()));
    return payload != null && matches(job.ticket().jobId(), payload) && queue.delete(tx, job);
  }

  private boolean matches(String name, byte[] payload) {
    J decoded;
    try {
      decoded = codec.decode(payload);
    } catch (RuntimeException e) {
      unreadable.add(name);
      return false;
    }
    return test.test(decoded);
  }
}
