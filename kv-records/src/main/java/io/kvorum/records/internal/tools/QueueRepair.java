// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static io.kvorum.records.internal.queue.QueueStore.CLAIM;
import static io.kvorum.records.internal.queue.QueueStore.DEAD;
import static io.kvorum.records.internal.queue.QueueStore.DETAILS;
import static io.kvorum.records.internal.queue.QueueStore.JOB;
import static io.kvorum.records.internal.queue.QueueStore.NEXT;
import static io.kvorum.records.internal.queue.QueueStore.OCCURRENCE;
import static io.kvorum.records.internal.queue.QueueStore.RECURRING;
import static io.kvorum.records.internal.queue.QueueStore.TAIL;
import static io.kvorum.records.internal.queue.QueueStore.WORKER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.records.internal.queue.JobDetails;
import io.kvorum.records.internal.queue.JobIds;
import io.kvorum.records.internal.queue.JobReader;
import io.kvorum.records.internal.queue.JobReader.Located;
import io.kvorum.records.internal.queue.JobTicket;
import io.kvorum.records.internal.queue.QueueGauges;
import io.kvorum.records.internal.queue.QueueStore;
import io.kvorum.records.internal.queue.RecurringJobs;
import io.kvorum.records.internal.queue.StoredDeadLetter;
import io.kvorum.records.internal.schema.Schema;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Restores the invariants of {@link QueueStore} after an interrupted undo, or the restore of one of
 * its groups, has mixed the keys of two states. Every id that still has a payload stays a job.
 * Holds all tickets in memory. One thread.
 *
 * <p>Each pass reads one snapshot, and corrects the first kind of defect that it finds. Only a pass
 * without a defect ends the repair, so it can be interrupted, and leaves a sound queue unchanged.
 */
final class QueueRepair {

  /** Twice what a queue needs that nobody else writes to. */
  private static final int MAX_PASSES = 12;

  private static final int STEP_CORRECTIONS = 32;
  private static final String UNORDERED =
      "an interrupted undo has lost its ordering key; a retry runs it out of order";

  private final QueueStore queue;
  private final boolean isOrdered;
  private final Set<String> lostJobs = new HashSet<>();
  private final Set<String> lostRecurring = new TreeSet<>();

  QueueRepair(QueueStore queue, boolean isOrdered) {
    this.queue = queue;
    this.isOrdered = isOrdered;
  }

  boolean isNeeded() {
    return !new Pass().plan().isEmpty();
  }

  Jobs.Repair run(ClosingMark closure) {
    String work = "the repair of queue \"" + queue.name + "\"";
    StepLoop loop = new StepLoop(queue.kv, work, STEP_CORRECTIONS, Long.MAX_VALUE);
    long done = 0;
    for (int pass = 0; pass < MAX_PASSES; pass++) {
      List<Consumer<Transaction>> planned = new Pass().plan();
      if (planned.isEmpty()) {
        loop.finished();
        return new Jobs.Repair(done, lostJobs.size(), List.copyOf(lostRecurring));
      }
      for (int from = 0; from < planned.size(); ) {
        List<Consumer<Transaction>> rest = planned.subList(from, planned.size());
        from += loop.commit((tx, step) -> correct(tx, step, closure, rest));
      }
      done += planned.size();
    }
    throw inUse();
  }

  /** Makes the leading corrections that fit into a step, and returns their number. */
  private int correct(
      Transaction tx, Step step, ClosingMark closure, List<Consumer<Transaction>> corrections) {
    closure.check(tx.get(Schema.key(queue.name)));
    int count = 0;
    while (count < corrections.size() && step.admit()) {
      corrections.get(count++).accept(tx);
    }
    return count;
  }

  private KvException inUse() {
    return new KvException(
        "cannot repair queue \""
            + queue.name
            + "\": it is still in use. Stop its producers and workers, and run the command"
            + " again. Until then, the queue stays closed");
  }

  private void checkUnchanged(boolean isUnchanged) {
    if (!isUnchanged) {
      throw inUse();
    }
  }

  private final class Pass {
    private final JobReader snapshot = JobReader.snapshot(queue, ReadOptions.linearizable());
    private final Set<String> payloads = names(JOB);
    private final Map<String, Located> jobs = new TreeMap<>();
    private final List<Consumer<Transaction>> corrections = new ArrayList<>();

    List<Consumer<Transaction>> plan() {
      for (Runnable kind :
          List.<Runnable>of(this::tickets, this::payloads, this::lists, this::bookkeeping)) {
        if (corrections.isEmpty()) {
          kind.run();
        }
      }
      return corrections;
    }

    /** Keeps one ticket for each id, and none that lacks its payload. */
    private void tickets() {
      Stream.concat(
              snapshot
                  .entries(DEAD)
                  .map(snapshot::located)
                  .map(dead -> new Located(dead.path(), dead.ticket(), null, null)),
              snapshot.tickets())
          .forEach(job -> {
            boolean hasPayload = isDead(job) || payloads.contains(job.ticket().position());
            if (!hasPayload || jobs.putIfAbsent(job.ticket().id(), job) != null) {
              lostJobs.add(job.ticket().id());
              corrections.add(tx -> take(tx, job));
            }
          });
      jobs.keySet().forEach(lostJobs::remove);
    }

    /** Gives each payload a ticket. Only the application could compute its ordering key. */
    private void payloads() {
      Set<String> ids = new HashSet<>(jobs.keySet());
      for (String position : payloads) {
        JobTicket ticket =
            new JobTicket(
                JobTicket.idOf(position), JobTicket.millisOf(position), true, 0, true, null);
        Located job = jobs.get(ticket.id());
        if (ids.add(ticket.id())) {
          corrections.add(tx -> {
            if (!isOrdered || !queue.bury(tx, ticket, UNORDERED, null)) {
              tx.put(queue.laneKey(ticket), ticket.bytes());
            }
          });
        } else if (job == null || isDead(job) || !job.ticket().position().equals(position)) {
          corrections.add(tx -> tx.delete(queue.payloadKey(ticket)));
        }
      }
    }

    /** Joins the pieces of each ordering key's list, in the order of their due times. */
    private void lists() {
      Map<String, Located> byPath = new HashMap<>();
      jobs.values().forEach(job -> byPath.put(job.path(), job));
      Map<String, String> tails = new HashMap<>();
      Set<String> workers = names(WORKER);
      List<Located> heads = new ArrayList<>(jobs.values());
      heads.removeIf(this::hasPredecessor);
      heads.sort(
          Comparator.comparing((Located job) -> !isDead(job))
              .thenComparing(job -> job.path().startsWith(NEXT))
              .thenComparing(job -> job.ticket().position()));
      for (Located head : heads) {
        String key = head.ticket().orderingKey();
        String tail = tails.get(key);
        if (tail != null && isDead(head)) { // only the first job of a list can be dead
          corrections.add(tx -> dropOrderingKey(tx, head));
        } else if (tail != null) {
          move(head, queue.key(NEXT + tail));
        } else if (head.path().startsWith(NEXT)
            || (head.path().startsWith(CLAIM)
                && !workers.contains(JobReader.workerOf(head.path())))) {
          move(head, queue.laneKey(head.ticket()));
        }
        byPath.remove(head.path());
        for (Located job = head;
            key != null && job != null && key.equals(job.ticket().orderingKey());
            job = byPath.get(NEXT + job.ticket().id())) {
          byPath.remove(job.path());
          tails.put(key, job.ticket().id());
        }
      }
      if (byPath.isEmpty()) {
        tails(tails);
      } else { // Reused ids have formed a cycle, or have linked the lists of two keys.
        corrections.clear();
        byPath.values().forEach(job -> move(job, queue.laneKey(job.ticket())));
      }
    }

    private boolean hasPredecessor(Located job) {
      Located before =
          job.path().startsWith(NEXT) ? jobs.get(job.path().substring(NEXT.length())) : null;
      return before != null && before.ticket().orderingKey() != null;
    }

    private void tails(Map<String, String> wanted) {
      Map<String, byte[]> stored = read(TAIL, KeyValue::value);
      Set<String> keys = new TreeSet<>(stored.keySet());
      keys.addAll(wanted.keySet());
      for (String key : keys) {
        byte[] tail = wanted.containsKey(key) ? wanted.get(key).getBytes(UTF_8) : null;
        if (!Arrays.equals(tail, stored.get(key))) {
          corrections.add(tx -> {
            checkUnchanged(Arrays.equals(tx.get(queue.key(TAIL + key)), stored.get(key)));
            if (tail == null) {
              tx.delete(queue.key(TAIL + key));
            } else {
              tx.put(queue.key(TAIL + key), tail);
            }
          });
        }
      }
    }

    /** Corrects details, counters and recurring jobs. */
    private void bookkeeping() {
      Map<String, byte[]> details = read(DETAILS, KeyValue::value);
      details.forEach((id, spare) -> {
        if (!jobs.containsKey(id)) {
          corrections.add(tx -> {
            checkUnchanged(Arrays.equals(tx.get(queue.key(DETAILS + id)), spare));
            tx.delete(queue.key(DETAILS + id));
          });
        }
      });
      for (Located job : jobs.values()) {
        JobTicket ticket = job.ticket();
        byte[] stored = details.get(ticket.id());
        boolean canBeFound =
            stored != null
                ? JobDetails.parse(stored).dueMillis() == ticket.dueMillis()
                : !ticket.mayHaveDetails() || (!ticket.isMarked() && JobIds.isLegacy(ticket.id()));
        if (!canBeFound && !isDead(job)) {
          corrections.add(tx -> {
            read(tx, job);
            byte[] key = queue.detailsKey(ticket);
            tx.put(key, JobDetails.parse(tx.get(key)).at(job.path(), ticket).bytes());
          });
        }
      }
      count(JOB, payloads.size());
      count(DEAD, jobs.size() - payloads.size());
      Set<String> defined = names(RECURRING);
      Set<String> timed = names(OCCURRENCE);
      for (String name : Stream.concat(defined.stream(), timed.stream()).toList()) {
        if (!defined.contains(name) || !timed.contains(name)) {
          lostRecurring.add(name);
          corrections.add(tx -> new RecurringJobs(queue).remove(tx, name));
        }
      }
    }

    private void count(String counter, long wanted) {
      long missing = wanted - QueueGauges.sum(snapshot, counter);
      if (missing != 0) {
        corrections.add(tx -> queue.count(tx, counter, missing));
      }
    }

    private void dropOrderingKey(Transaction tx, Located dead) {
      StoredDeadLetter old = requireNonNull(read(tx, dead).letter());
      StoredDeadLetter letter =
          new StoredDeadLetter(
              old.ticket().unordered(), old.failedAt(), old.error(), old.failure(), old.payload());
      tx.put(queue.key(dead.path()), letter.bytes());
    }

    private void move(Located job, byte[] to) {
      corrections.add(tx -> {
        take(tx, job);
        checkUnchanged(!tx.exists(to));
        tx.put(to, job.ticket().bytes());
      });
    }

    private void take(Transaction tx, Located job) {
      tx.delete(queue.key(read(tx, job).path()));
    }

    private Located read(Transaction tx, Located job) {
      Located now = JobReader.of(queue, tx).ticketAt(job.ticket().id(), job.path());
      checkUnchanged(now != null && now.ticket().equals(job.ticket()));
      return requireNonNull(now);
    }

    /** The entries below a path, by the rest of their keys. */
    private <T> Map<String, T> read(String prefix, Function<KeyValue, T> value) {
      Map<String, T> found = new TreeMap<>();
      snapshot
          .entries(prefix)
          .forEach(each ->
              found.put(queue.path(each.key()).substring(prefix.length()), value.apply(each)));
      return found;
    }

    private Set<String> names(String prefix) {
      return read(prefix, each -> true).keySet();
    }

    private static boolean isDead(Located job) {
      return job.path().startsWith(DEAD);
    }
  }
}
