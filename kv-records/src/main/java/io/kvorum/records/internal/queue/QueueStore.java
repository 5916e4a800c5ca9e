// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.records.internal.Arguments;
import io.kvorum.records.internal.JobFailure;
import io.kvorum.records.internal.ProcessName;
import io.kvorum.records.internal.ValuesByKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys of a queue, and every transition of a job. Thread-safe.
 *
 * <p>Invariants: (1) a job has exactly one ticket, and a transaction moves it only after reading
 * it; (2) the jobs of an ordering key form a linked list, and all but the first have their ticket
 * in the link of their predecessor; (3) a process with claims has a worker record; (4) the counters
 * add up to the numbers of payloads and of dead letters; (5) a job has {@link JobDetails} unless
 * its id contains its due time, or release 0.5 has enqueued it.
 */
public final class QueueStore {

  private static final Logger LOG = LoggerFactory.getLogger(QueueStore.class);

  /** Jobs in one transaction. With the longest payloads, they still fit one write. */
  public static final int BATCH = 128;

  private static final int MAX_PAYLOAD_BYTES = 64 * 1024;
  private static final int MAX_ORDERING_KEY_BYTES = 1024;

  // Workers watch the keys below LIVE, which hold no payloads.
  static final String LIVE = "live/";
  public static final String READY = LIVE + "ready/";
  public static final String LATER = LIVE + "later/";
  public static final String WORKER = LIVE + "worker/";
  public static final String OCCURRENCE = LIVE + "recurring/";
  public static final String RECURRING = "recurring/";
  public static final String DETAILS = "details/";
  public static final String JOB = "job/";
  public static final String CLAIM = "claim/";
  public static final String NEXT = "next/";
  public static final String TAIL = "tail/";
  public static final String DEAD = "dead/";
  static final String COUNT = "count/";

  /** A transaction over several groups locks the counter that it adds to, so there are many. */
  private static final ThreadLocal<Integer> STRIPE =
      ThreadLocal.withInitial(() -> ThreadLocalRandom.current().nextInt(64));

  /**
   * The right of one process to run a job.
   *
   * @param slot the key of the claim. A process reuses its slots, so they leave few tombstones
   * @param round tells this claim from the others that the slot has held
   */
  public record Claim(String worker, int slot, long round) {}

  /** A claim that has succeeded. A payload that was deleted from outside the queue is empty. */
  public record Claimed(Claim claim, JobTicket ticket, byte[] payload, JobDetails details) {}

  /** What a producer gives a job. The constructor checks the limits. */
  public record Content(byte[] payload, @Nullable String orderingKey, Map<String, String> headers) {
    public Content {
      Arguments.between(payload.length, 0, MAX_PAYLOAD_BYTES, "the payload's size in bytes");
      if (orderingKey != null) {
        Arguments.between(
            Codec.utf8().encode(orderingKey).length,
            0,
            MAX_ORDERING_KEY_BYTES,
            "the ordering key's size in bytes");
      }
      JobDetails.checkHeaders(headers);
    }
  }

  public enum Outcome {
    DONE,
    FAILED,
    /** The job goes back without counting an attempt. */
    RELEASED,
    /** As released, but after a pause: this worker cannot read the job. */
    DEFERRED
  }

  public record Settlement(Claim claim, Outcome outcome, String error, @Nullable String frame) {
    public Settlement(Claim claim, Outcome outcome, String error) {
      this(claim, outcome, error, null);
    }

    public static Settlement release(Claim claim) {
      return new Settlement(claim, Outcome.RELEASED, "");
    }
  }

  public final ReplicatedKv kv;
  public final String name;
  public final QueueSettings settings;
  public final KvMap<String, byte[]> payloads;
  public final KvMap<String, StoredDeadLetter> deadLetters;

  /** Keeps the jobs that a process enqueues within one millisecond in their order. */
  private final AtomicInteger sequence = new AtomicInteger();

  public QueueStore(ReplicatedKv kv, String name, QueueSettings settings) {
    this.kv = kv;
    this.name = name;
    this.settings = settings;
    payloads = kv.map(name + "/" + JOB, Codec.utf8(), Codec.bytes());
    deadLetters =
        kv.map(
            name + "/" + DEAD,
            Codec.utf8(),
            Codec.of(StoredDeadLetter::bytes, StoredDeadLetter::parse));
  }

  /** Whether producers or workers have written under this name. */
  public static boolean isInUse(Transaction tx, String name) {
    return Stream.of(COUNT + JOB, WORKER, OCCURRENCE)
        .map(path -> KeyRange.prefix((name + "/" + path).getBytes(UTF_8)))
        .anyMatch(keys -> !tx.scan(keys, 1).isEmpty());
  }

  public long nowMillis() {
    return settings.clock().millis();
  }

  public byte[] key(String path) {
    return (name + "/" + path).getBytes(UTF_8);
  }

  public KeyRange range(String prefix) {
    return KeyRange.prefix(key(prefix));
  }

  public String path(byte[] key) {
    return new String(key, name.length() + 1, key.length - name.length() - 1, UTF_8);
  }

  /** Adds a job, and returns its generated id. */
  public String enqueue(Transaction tx, Content content, long delayMillis) {
    long due = nowMillis() + delayMillis;
    boolean hasHeaders = !content.headers().isEmpty();
    String id = JobIds.generate(due, hasHeaders, sequence.getAndIncrement());
    add(tx, new JobTicket(id, due, delayMillis > 0, 0, hasHeaders, content.orderingKey()), content);
    return id;
  }

  /** Adds a job unless one with this id exists. */
  public boolean enqueueIfAbsent(Transaction tx, String jobId, Content content, long delayMillis) {
    String id = JobIds.choose(jobId);
    if (JobReader.of(this, tx).exists(id)) {
      return false;
    }
    long due = nowMillis() + delayMillis;
    add(tx, new JobTicket(id, due, delayMillis > 0, 0, true, content.orderingKey()), content);
    return true;
  }

  /* A body may catch the exception at a transaction's size limit, and commit what has fitted. */
  private void add(Transaction tx, JobTicket ticket, Content content) {
    byte[] tailKey = ticket.orderingKey() == null ? null : key(TAIL + ticket.orderingKey());
    byte[] tail = tailKey == null ? null : tx.get(tailKey);
    byte[] ticketKey = tail == null ? laneKey(ticket) : key(NEXT + new String(tail, UTF_8));
    List<Runnable> undo = new ArrayList<>();
    try {
      payloads.in(tx).put(ticket.position(), content.payload());
      undo.add(() -> tx.delete(payloadKey(ticket)));
      tx.put(ticketKey, ticket.bytes());
      undo.add(() -> tx.delete(ticketKey));
      if (ticket.mayHaveDetails()) {
        putDetails(tx, ticketKey, ticket, JobDetails.of(content.headers()));
        undo.add(() -> tx.delete(detailsKey(ticket)));
      }
      if (tailKey != null) {
        tx.put(tailKey, ticket.id().getBytes(UTF_8));
        undo.add(tail == null ? () -> tx.delete(tailKey) : () -> tx.put(tailKey, tail));
      }
      count(tx, JOB, 1);
    } catch (RuntimeException e) {
      undo.forEach(Runnable::run);
      throw e;
    }
  }

  /** Deletes a job that is neither claimed nor dead. A claim reads the same ticket, so one wins. */
  public boolean cancel(Transaction tx, String jobId) {
    JobReader.Located job = JobReader.of(this, tx).locate(JobIds.encode(jobId));
    if (job == null || !job.isPending()) {
      return false;
    }
    JobTicket ticket = job.ticket();
    byte[] ticketKey = key(job.path());
    List<byte[]> keys = new ArrayList<>(List.of(ticketKey, payloadKey(ticket), detailsKey(ticket)));
    keys.addAll(keysOfSuccession(tx, ticket));
    allOrNothing(
        tx,
        keys,
        () -> {
          payloads.in(tx).remove(ticket.position());
          tx.delete(ticketKey);
          tx.delete(detailsKey(ticket));
          if (job.path().startsWith(NEXT)) {
            unlink(tx, job.path().substring(NEXT.length()), ticket);
          } else {
            admitSuccessors(tx, List.of(ticket));
          }
          count(tx, JOB, -1);
        });
    return true;
  }

  private void unlink(Transaction tx, String predecessor, JobTicket ticket) {
    byte[] successor = tx.get(key(NEXT + ticket.id()));
    if (successor == null) {
      tx.put(key(TAIL + ticket.orderingKey()), predecessor.getBytes(UTF_8));
    } else {
      tx.delete(key(NEXT + ticket.id()));
      tx.put(key(NEXT + predecessor), successor);
    }
  }

  /** Gives a job that is neither claimed nor dead a new due time. */
  public boolean reschedule(Transaction tx, String jobId, long delayMillis) {
    JobReader.Located job = JobReader.of(this, tx).locate(JobIds.encode(jobId));
    if (job == null || !job.isPending()) {
      return false;
    }
    JobDetails details = JobDetails.parse(tx.get(detailsKey(job.ticket())));
    move(tx, key(job.path()), job.ticket(), details, delayMillis);
    return true;
  }

  /** Ends a claim, and gives its job a new due time. Returns false if the claim was lost. */
  public boolean postpone(Transaction tx, Claimed job, long delayMillis) {
    byte[] key = claimKey(job.claim());
    if (heldTicket(job.claim(), tx.get(key)) == null) {
      return false;
    }
    move(tx, key, job.ticket(), JobDetails.of(job.details().headers()), delayMillis);
    return true;
  }

  /* The payload moves too, because the age of the queue is read from its key. */
  private void move(
      Transaction tx, byte[] from, JobTicket old, JobDetails details, long delayMillis) {
    JobTicket moved = old.rescheduled(nowMillis(), delayMillis);
    byte[] to = path(from).startsWith(NEXT) ? from : laneKey(moved);
    byte[] payload = orEmpty(tx.get(payloadKey(old)));
    allOrNothing(
        tx,
        List.of(from, to, payloadKey(old), payloadKey(moved), detailsKey(old)),
        () -> {
          payloads.in(tx).remove(old.position());
          tx.delete(from);
          tx.put(payloadKey(moved), payload);
          tx.put(to, moved.bytes());
          putDetails(tx, to, moved, details);
        });
  }

  /**
   * Writes or deletes the record of a process. The read makes sure that an earlier round, whose
   * outcome is unknown, cannot commit after this one.
   *
   * @return whether the record existed
   */
  public boolean heartbeat(Transaction tx, String worker, long round, boolean isLeaving) {
    byte[] key = key(WORKER + worker);
    boolean existed = tx.exists(key);
    if (isLeaving) {
      tx.delete(key);
    } else {
      tx.put(key, Heartbeat.bytes(settings.lease().toMillis(), round, nowMillis()));
    }
    return existed;
  }

  /**
   * Claims the tickets at these paths, except those that another process has taken.
   *
   * @param holdsSuspect whether the process has a {@linkplain JobDetails#isSuspect suspect} already
   */
  public List<Claimed> claim(Transaction tx, Map<String, Claim> wanted, boolean holdsSuspect) {
    Map<Claim, JobTicket> tickets = new LinkedHashMap<>();
    for (KeyValue found : getAll(tx, wanted.keySet().stream().map(this::key))) {
      String path = path(found.key());
      try {
        tickets.put(requireNonNull(wanted.get(path)), JobTicket.parse(found.value()));
      } catch (NumberFormatException | IndexOutOfBoundsException damaged) {
        // It stays, and shows in the age. A failed round would hold up all other jobs.
        LOG.warn("queue {}: skipping a job whose stored data is damaged (key {})", name, path);
        continue;
      }
      tx.delete(found.key());
    }
    ValuesByKey found =
        new ValuesByKey(
            getAll(
                tx,
                Stream.concat(
                    tickets.values().stream().map(this::payloadKey),
                    detailsKeys(tickets.values()))));
    List<Claimed> claimed = new ArrayList<>();
    boolean hasSuspect = holdsSuspect;
    for (Map.Entry<Claim, JobTicket> each : tickets.entrySet()) {
      Claim claim = each.getKey();
      JobTicket ticket = each.getValue();
      JobDetails details = detailsOf(ticket, found);
      if (hasSuspect && details.isSuspect()) {
        putBack(tx, ticket, details, ThreadLocalRandom.current().nextLong(100, 2000));
      } else {
        hasSuspect |= details.isSuspect();
        tx.put(claimKey(claim), StoredClaim.bytes(claim.round(), nowMillis(), ticket));
        claimed.add(new Claimed(claim, ticket, orEmpty(found.get(payloadKey(ticket))), details));
      }
    }
    return claimed;
  }

  /** Ends those of the claims that still hold, and returns their number. This is the fence. */
  public int settle(Transaction tx, List<Settlement> settlements) {
    ValuesByKey claims =
        new ValuesByKey(getAll(tx, settlements.stream().map(each -> claimKey(each.claim()))));
    List<JobTicket> done = new ArrayList<>();
    Map<JobTicket, Settlement> unfinished = new LinkedHashMap<>();
    int held = 0;
    for (Settlement settlement : settlements) {
      byte[] key = claimKey(settlement.claim());
      JobTicket ticket = heldTicket(settlement.claim(), claims.get(key));
      if (ticket != null) {
        held++;
        tx.delete(key);
        switch (settlement.outcome()) {
          case DONE -> done.add(ticket);
          case FAILED, DEFERRED -> unfinished.put(ticket, settlement);
          case RELEASED -> tx.put(laneKey(ticket), ticket.bytes());
        }
      }
    }
    ValuesByKey found = new ValuesByKey(getAll(tx, detailsKeys(unfinished.keySet())));
    unfinished.forEach(
        (ticket, settlement) -> {
          JobDetails details = detailsOf(ticket, found);
          JobFailure failure =
              failure(ProcessName.parse(OwnProcess.processName()), settlement.frame());
          if (settlement.outcome() == Outcome.FAILED) {
            fail(
                tx,
                ticket.failed(),
                details.failed(settlement.error(), failure),
                settings.maxAttempts());
          } else {
            long pause = QueueSettings.deferralMillis(details.deferrals());
            putBack(tx, ticket, details.deferred(settlement.error(), failure), pause);
          }
        });
    done.forEach(ticket -> tx.delete(payloadKey(ticket)));
    detailsKeys(done).forEach(tx::delete);
    count(tx, JOB, -done.size());
    admitSuccessors(tx, done);
    return held;
  }

  private static @Nullable JobTicket heldTicket(Claim claim, byte @Nullable [] stored) {
    StoredClaim found = stored == null ? null : StoredClaim.parse(stored);
    return found != null && found.round() == claim.round() ? found.ticket() : null;
  }

  private JobFailure failure(@Nullable ProcessName process, @Nullable String frame) {
    Instant now = Instant.ofEpochMilli(nowMillis());
    return new JobFailure(now, now, process, frame);
  }

  /**
   * Takes a batch of jobs from a process whose record still has this heartbeat. The loss counts as
   * an attempt only for a job that probably caused it: the process's only job, or its suspect.
   *
   * @return whether more jobs may be left
   */
  boolean reclaim(Transaction tx, String worker, byte[] heartbeat) {
    if (!Arrays.equals(tx.get(key(WORKER + worker)), heartbeat)) {
      return false;
    }
    List<KeyValue> claims = tx.scan(range(CLAIM + worker + "/"), BATCH);
    boolean hasMore = claims.size() == BATCH;
    // Two stay for the next batch, where a single one would be taken for the only job.
    List<KeyValue> batch = hasMore ? claims.subList(0, BATCH - 2) : claims;
    batch.forEach(claim -> tx.delete(claim.key()));
    List<JobTicket> tickets =
        batch.stream().map(claim -> StoredClaim.parse(claim.value()).ticket()).toList();
    ValuesByKey found = new ValuesByKey(getAll(tx, detailsKeys(tickets)));
    JobFailure failure = failure(Heartbeat.parse(heartbeat).process(), null);
    for (JobTicket lost : tickets) {
      JobDetails details = detailsOf(lost, found);
      if (tickets.size() == 1 || details.isSuspect()) {
        // The job may not have started, so it gets one attempt more.
        fail(tx, lost.failed(), details.lost(failure), settings.maxAttempts() + 1L);
      } else {
        putBack(tx, lost, details.lost(failure), settings.backoffMillis(1));
      }
    }
    if (!hasMore) {
      tx.delete(key(WORKER + worker));
    }
    return hasMore;
  }

  private void fail(Transaction tx, JobTicket ticket, JobDetails details, long maxFailures) {
    if (ticket.failures() < maxFailures || !bury(tx, ticket, details.error(), details.failure())) {
      putBack(tx, ticket, details, settings.backoffMillis(ticket.failures()));
    }
  }

  private void putBack(Transaction tx, JobTicket ticket, JobDetails details, long pauseMillis) {
    byte[] key = key(LATER + JobTicket.position(nowMillis() + pauseMillis, ticket.id()));
    tx.put(key, ticket.marked().bytes());
    try {
      putDetails(tx, key, ticket, details);
    } catch (InvalidArgumentException tooLong) {
      // The store limits its values to a few KiB. The stored due time and headers are still right,
      // and a failed round would be repeated for ever.
    }
  }

  /** Makes a job a dead letter. Returns false if the store does not take so long a value. */
  public boolean bury(
      Transaction tx, JobTicket ticket, String error, @Nullable JobFailure failure) {
    StoredDeadLetter letter =
        new StoredDeadLetter(
            ticket,
            Instant.ofEpochMilli(nowMillis()),
            error,
            failure,
            orEmpty(tx.get(payloadKey(ticket))));
    try {
      deadLetters.in(tx).put(ticket.id(), letter);
    } catch (InvalidArgumentException tooLong) {
      return false; // a failed round would be repeated for ever, and hold up all jobs
    }
    tx.delete(payloadKey(ticket));
    count(tx, JOB, -1);
    count(tx, DEAD, 1);
    return true;
  }

  /** Runs a dead letter again, or discards it. */
  public boolean resolve(Transaction tx, String jobId, boolean runsAgain) {
    String id = JobIds.encode(jobId);
    StoredDeadLetter letter = deadLetters.in(tx).get(id);
    if (letter == null) {
      return false;
    }
    JobTicket ticket =
        new JobTicket(id, nowMillis(), false, 0, true, letter.ticket().orderingKey());
    List<byte[]> keys =
        new ArrayList<>(List.of(key(DEAD + id), counterKey(DEAD), detailsKey(ticket)));
    keys.addAll(
        runsAgain ? List.of(payloadKey(ticket), laneKey(ticket)) : keysOfSuccession(tx, ticket));
    deadLetters.in(tx).put(id, letter); // a guard takes its room here
    allOrNothing(
        tx,
        keys,
        () -> {
          deadLetters.in(tx).remove(id);
          count(tx, DEAD, -1);
          if (runsAgain) {
            tx.put(payloadKey(ticket), letter.payload());
            tx.put(laneKey(ticket), ticket.bytes());
            Map<String, String> headers = JobDetails.parse(tx.get(detailsKey(ticket))).headers();
            putDetails(tx, laneKey(ticket), ticket, JobDetails.of(headers));
            count(tx, JOB, 1);
          } else {
            tx.delete(detailsKey(ticket));
            admitSuccessors(tx, List.of(ticket));
          }
        });
    return true;
  }

  /** The keys that change when a job leaves the list of its ordering key. */
  private List<byte[]> keysOfSuccession(Transaction tx, JobTicket ticket) {
    if (ticket.orderingKey() == null) {
      return List.of();
    }
    byte[] link = key(NEXT + ticket.id());
    byte[] successor = tx.get(link);
    return List.of(
        link,
        successor == null ? key(TAIL + ticket.orderingKey()) : laneKey(JobTicket.parse(successor)));
  }

  /* Restores the keys if the writes reach the size limit. Rewriting them first reserves the room. */
  static void allOrNothing(Transaction tx, List<byte[]> keys, Runnable writes) {
    ValuesByKey before = new ValuesByKey(tx.getAll(keys));
    Consumer<byte[]> restore =
        key -> {
          byte[] value = before.get(key);
          if (value == null) {
            tx.delete(key);
          } else {
            tx.put(key, value);
          }
        };
    keys.forEach(restore);
    try {
      writes.run();
    } catch (InvalidArgumentException e) {
      keys.forEach(tx::delete);
      keys.forEach(restore);
      throw e;
    }
  }

  /* A concurrent enqueue writes the link that is read here, and reads the tail that is deleted. */
  private void admitSuccessors(Transaction tx, List<JobTicket> ended) {
    List<JobTicket> ordered =
        ended.stream().filter(ticket -> ticket.orderingKey() != null).toList();
    ValuesByKey links =
        new ValuesByKey(getAll(tx, ordered.stream().map(ticket -> key(NEXT + ticket.id()))));
    for (JobTicket ticket : ordered) {
      byte[] link = key(NEXT + ticket.id());
      byte[] successor = links.get(link);
      if (successor == null) {
        tx.delete(key(TAIL + ticket.orderingKey()));
      } else {
        tx.delete(link);
        tx.put(laneKey(JobTicket.parse(successor)), successor);
      }
    }
  }

  public void count(Transaction tx, String counter, long delta) {
    if (delta != 0) {
      tx.update(Update.add(counterKey(counter), delta));
    }
  }

  private byte[] counterKey(String counter) {
    return key(COUNT + counter + STRIPE.get());
  }

  public byte[] claimKey(Claim claim) {
    return key(CLAIM + claim.worker() + "/" + claim.slot());
  }

  public byte[] payloadKey(JobTicket ticket) {
    return key(JOB + ticket.position());
  }

  /* A job without a delay is ready whatever its time says, so a wrong clock cannot hold it up. */
  public byte[] laneKey(JobTicket ticket) {
    return key((ticket.isDelayed() ? LATER : READY) + ticket.position());
  }

  public byte[] detailsKey(JobTicket ticket) {
    return key(DETAILS + ticket.id());
  }

  Stream<byte[]> detailsKeys(Collection<JobTicket> tickets) {
    return tickets.stream().filter(JobTicket::mayHaveDetails).map(this::detailsKey);
  }

  JobDetails detailsOf(JobTicket ticket, ValuesByKey found) {
    try {
      return ticket.mayHaveDetails()
          ? JobDetails.parse(found.get(detailsKey(ticket)))
          : JobDetails.NONE;
    } catch (IllegalArgumentException damaged) {
      LOG.warn(
          "queue {}: ignoring the headers of job {}, because they are damaged", name, ticket.id());
      return JobDetails.NONE;
    }
  }

  private void putDetails(Transaction tx, byte[] ticketKey, JobTicket ticket, JobDetails details) {
    tx.put(detailsKey(ticket), details.at(path(ticketKey), ticket).bytes());
  }

  private static List<KeyValue> getAll(Transaction tx, Stream<byte[]> keys) {
    List<byte[]> all = keys.toList();
    return all.isEmpty() ? List.of() : tx.getAll(all);
  }

  static byte[] orEmpty(byte @Nullable [] bytes) {
    return bytes == null ? new byte[0] : bytes;
  }
}
