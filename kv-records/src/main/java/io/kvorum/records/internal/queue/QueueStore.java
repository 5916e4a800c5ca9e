// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.listing.ListingOwner;
import io.kvorum.api.internal.time.Timestamps;
import io.kvorum.records.internal.JobFailure;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.schema.Schema;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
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
 * its id contains its due time, or release 0.5 has enqueued it; (6) no transition commits while the
 * queue is closed.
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
  static final String FAILING = "failing/";
  static final String COUNT = "count/";

  /** Releases before 0.7 add to the counters below this number, see {@link LegacyJobs}. */
  static final int FIRST_STRIPE = 64;

  /** A transaction over several groups locks the counter that it adds to, so there are many. */
  private static final ThreadLocal<Integer> STRIPE =
      ThreadLocal.withInitial(() -> FIRST_STRIPE + ThreadLocalRandom.current().nextInt(64));

  /**
   * The right of one process to run a job.
   *
   * @param slot the key of the claim. A process reuses its slots, so they leave few tombstones
   * @param round tells this claim from the others that the slot has held
   */
  public record Claim(String worker, int slot, long round) {}

  /**
   * A claim that has succeeded. A payload that was deleted from outside the queue is empty.
   *
   * @param attempt as in {@code Job.attempt}
   */
  public record Claimed(
      Claim claim, JobTicket ticket, byte[] payload, JobDetails details, int attempt) {

    /** About the memory that the job takes, in bytes; never 0. */
    int size() {
      return ticket.text().length() + payload.length + details.size();
    }
  }

  /** What a producer gives a job. The constructor checks the limits. */
  public record Content(byte[] payload, @Nullable String orderingKey, Map<String, String> headers) {
    public Content {
      Preconditions.between(payload.length, 0, MAX_PAYLOAD_BYTES, "the payload's size in bytes");
      if (orderingKey != null) {
        Preconditions.between(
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
    /** As failed, without further attempts. */
    GIVEN_UP,
    /** The job goes back as it was: it has not run, or its workers have stopped. */
    RELEASED,
    /** The job goes back after a run that is not its failure. */
    INTERRUPTED,
    /** As released, but after a pause: this worker cannot read the job, or use its tables. */
    DEFERRED
  }

  public record Settlement(Claim claim, Outcome outcome, String error, @Nullable String frame) {
    public Settlement(Claim claim, Outcome outcome, String error) {
      this(claim, outcome, error, null);
    }

    static Settlement release(Claim claim) {
      return new Settlement(claim, Outcome.RELEASED, "");
    }

    public static Settlement interrupt(Claim claim) {
      return new Settlement(claim, Outcome.INTERRUPTED, "");
    }
  }

  public final ReplicatedKv kv;
  public final String name;
  public final QueueSettings settings;
  public final KvMap<String, byte[]> payloads;
  public final KvMap<String, StoredDeadLetter> deadLetters;

  final LegacyJobs legacyJobs = new LegacyJobs(this);
  public final FailingJobs failing = new FailingJobs(this);
  private final byte[] schemaKey;

  /** Keeps the jobs that a process enqueues within one millisecond in their order. */
  private final AtomicInteger sequence = new AtomicInteger();

  public QueueStore(ReplicatedKv kv, String name, QueueSettings settings) {
    this.kv = kv;
    this.name = name;
    this.settings = settings;
    schemaKey = Schema.key(name);
    payloads = kv.unregisteredMap(name + "/" + JOB, Codec.utf8(), Codec.bytes());
    deadLetters =
        kv.unregisteredMap(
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

  /** This queue for reads with these options. At a timestamp, its clock stands there. */
  public QueueStore with(ReadOptions options) {
    InstantSource clock =
        options instanceof ReadOptions.At at
            ? InstantSource.fixed(Instant.ofEpochMilli(at.timestamp() >>> Timestamps.LOGICAL_BITS))
            : settings.clock();
    return new QueueStore(
        new ReadOnlyKv(kv, options),
        name,
        new QueueSettings(
            settings.maxAttempts(),
            settings.firstBackoff(),
            settings.maxBackoff(),
            settings.lease(),
            settings.timeout(),
            clock));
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

  /**
   * Refuses a queue that an undo or import has closed, and makes the transaction conflict with a
   * later closing. A deleted schema is no obstacle.
   *
   * @param nextReads keys that a client fetches in the same request
   */
  public void checkOpen(Transaction tx, byte[]... nextReads) {
    if (nextReads.length > 0) {
      prefetch(tx, Stream.concat(Stream.of(nextReads), Stream.of(schemaKey)));
    }
    Schema.checkOpen(name, tx.get(schemaKey));
  }

  /** Runs a transaction, unless the queue is closed. */
  <T> T transact(Function<Transaction, T> body, byte[]... firstReads) {
    return kv.transact(tx -> {
      checkOpen(tx, firstReads);
      return body.apply(tx);
    });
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
    return addIfAbsent(
        tx, JobIds.choose(jobId), content, nowMillis() + delayMillis, delayMillis > 0);
  }

  boolean addIfAbsent(
      Transaction tx, String id, Content content, long dueMillis, boolean isDelayed) {
    if (JobReader.of(this, tx).exists(id)) {
      return false;
    }
    add(tx, new JobTicket(id, dueMillis, isDelayed, 0, true, content.orderingKey()), content);
    return true;
  }

  /** The keys that {@link #addIfAbsent} reads for a new job. */
  Stream<byte[]> readsOfAdd(String id, Content content) {
    Stream<String> tail = Stream.ofNullable(content.orderingKey()).map(TAIL::concat);
    return Stream.concat(Stream.of(DEAD + id, DETAILS + id), tail).map(this::key);
  }

  private void add(Transaction tx, JobTicket ticket, Content content) {
    byte[] tailKey = ticket.orderingKey() == null ? null : key(TAIL + ticket.orderingKey());
    byte[] tail = tailKey == null ? null : tx.get(tailKey);
    byte[] ticketKey = tail == null ? laneKey(ticket) : key(NEXT + new String(tail, UTF_8));
    List<byte[]> keys = new ArrayList<>(List.of(payloadKey(ticket), ticketKey));
    if (ticket.mayHaveDetails()) {
      keys.add(detailsKey(ticket));
    }
    if (tailKey != null) {
      keys.add(tailKey);
    }
    // Only the tail can exist. Reading the other keys would cost a client a round trip.
    allOrNothing(
        tx,
        keys,
        key -> Arrays.equals(key, tailKey) ? tail : null,
        () -> {
          payloads.in(tx).put(ticket.position(), content.payload());
          tx.put(ticketKey, ticket.bytes());
          if (ticket.mayHaveDetails()) {
            putDetails(tx, ticketKey, ticket, JobDetails.of(content.headers()));
          }
          if (tailKey != null) {
            tx.put(tailKey, ticket.id().getBytes(UTF_8));
          }
          count(tx, JOB, 1);
        });
  }

  /** Deletes a job that is neither claimed nor dead. A claim reads the same ticket, so one wins. */
  public boolean cancel(Transaction tx, String jobId) {
    JobReader.Located job = JobReader.of(this, tx).locate(JobIds.encode(jobId));
    return job != null && job.isPending() && delete(tx, job);
  }

  /** Deletes a job in any state, and returns true. The worker of a running job loses its claim. */
  boolean delete(Transaction tx, JobReader.Located job) {
    if (job.letter() != null) {
      return resolve(tx, job.ticket().jobId(), false);
    }
    JobTicket ticket = job.ticket();
    byte[] ticketKey = key(job.path());
    List<byte[]> keys = new ArrayList<>(List.of(ticketKey, payloadKey(ticket), detailsKey(ticket)));
    keys.addAll(keysOfSuccession(tx, ticket));
    keys.addAll(failing.keys(ticket));
    allOrNothing(
        tx,
        keys,
        () -> {
          payloads.in(tx).remove(ticket.position());
          tx.delete(ticketKey);
          failing.remove(tx, ticket);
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
    return retime(tx, jobId, any -> true, old -> old.rescheduled(nowMillis(), delayMillis));
  }

  /**
   * Ends the pause of a job that has failed, and is neither claimed nor dead. The job gets its
   * place back, before those that became due after it.
   */
  public boolean retryNow(Transaction tx, String jobId) {
    return retime(tx, jobId, old -> old.failures() > 0, old -> old.dueBy(nowMillis()));
  }

  private boolean retime(
      Transaction tx, String jobId, Predicate<JobTicket> applies, UnaryOperator<JobTicket> change) {
    JobReader.Located job = JobReader.of(this, tx).locate(JobIds.encode(jobId));
    if (job == null || !job.isPending() || !applies.test(job.ticket())) {
      return false;
    }
    JobDetails details = JobDetails.parse(tx.get(detailsKey(job.ticket())));
    move(tx, key(job.path()), job.ticket(), change.apply(job.ticket()), details);
    return true;
  }

  /** Ends a claim, and gives its job a new due time. Returns false if the claim was lost. */
  public boolean postpone(Transaction tx, Claimed job, long delayMillis) {
    byte[] key = claimKey(job.claim());
    if (heldTicket(job.claim(), tx.get(key)) == null) {
      return false;
    }
    JobTicket later = job.ticket().rescheduled(nowMillis(), delayMillis);
    move(tx, key, job.ticket(), later, job.details().postponed());
    return true;
  }

  /* The payload moves too, because the age of the queue is read from its key. */
  private void move(
      Transaction tx, byte[] from, JobTicket old, JobTicket moved, JobDetails details) {
    byte[] to = path(from).startsWith(NEXT) ? from : laneKey(moved);
    byte[] payload = orEmpty(tx.get(payloadKey(old)));
    List<byte[]> keys = new ArrayList<>(failing.keys(old));
    keys.addAll(List.of(from, to, payloadKey(old), payloadKey(moved), detailsKey(old)));
    allOrNothing(
        tx,
        keys,
        () -> {
          payloads.in(tx).remove(old.position());
          tx.delete(from);
          tx.put(payloadKey(moved), payload);
          tx.put(to, moved.bytes());
          putDetails(tx, to, moved, details);
          failing.add(tx, moved, Math.max(0, moved.dueMillis() - nowMillis()));
        });
  }

  /**
   * Runs a round of workers as one transaction. It reads their record, so that an earlier round,
   * whose outcome is unknown, cannot commit after this one.
   */
  public WorkPlan.Answer commit(WorkPlan.Round round, ProcessWorkers process) {
    byte[] record = key(WORKER + round.worker());
    BooleanSupplier mayHoldSuspect =
        () -> !round.holdsSuspect() && process.reserveSuspect(round.worker());
    return transact(
        tx -> {
          byte[] previous = tx.get(record);
          // First, or a job that this round puts back could be taken for a wanted one.
          List<Claimed> claimed = claim(tx, round.claims(), mayHoldSuspect);
          settle(tx, round.settlements());
          boolean hasLeft =
              round.isLeaving() && giveBack(tx, tx.scan(claimKeys(round.worker()), BATCH)) < BATCH;
          if (hasLeft) {
            tx.delete(record);
          } else {
            tx.put(
                record,
                Heartbeat.bytes(
                    settings.lease().toMillis(),
                    round.number(),
                    nowMillis(),
                    process.hasSeveral()));
          }
          return new WorkPlan.Answer(
              previous == null ? 0 : Heartbeat.parse(previous).round(), claimed, hasLeft);
        },
        record);
  }

  /** The stored claims of one set of workers. Their number is bounded by its threads. */
  public List<Claim> claimsOf(String worker) {
    return kv.scan(claimKeys(worker), Integer.MAX_VALUE).stream().map(this::claimOf).toList();
  }

  private Claim claimOf(KeyValue stored) {
    String path = path(stored.key());
    int slot = Integer.parseInt(path.substring(path.lastIndexOf('/') + 1));
    return new Claim(JobReader.workerOf(path), slot, StoredClaim.parse(stored.value()).round());
  }

  /** Ends claims that a restore or an undo has brought back, and returns their number. */
  private int giveBack(Transaction tx, List<KeyValue> claims) {
    return settle(tx, claims.stream().map(this::claimOf).map(Settlement::interrupt).toList());
  }

  /**
   * Claims the tickets at these paths, except those that another process has taken.
   *
   * @param mayHoldSuspect asked when a job is a {@linkplain JobDetails#isSuspect suspect}
   */
  private List<Claimed> claim(
      Transaction tx, Map<String, Claim> wanted, BooleanSupplier mayHoldSuspect) {
    Map<Claim, JobTicket> tickets = new LinkedHashMap<>();
    List<KeyValue> forgotten = new ArrayList<>();
    Stream<byte[]> slots = wanted.values().stream().map(this::claimKey);
    for (KeyValue found :
        getAll(tx, Stream.concat(wanted.keySet().stream().map(this::key), slots))) {
      String path = path(found.key());
      if (path.startsWith(CLAIM)) {
        forgotten.add(found);
        continue;
      }
      try {
        tickets.put(requireNonNull(wanted.get(path)), JobTicket.parse(found.value()));
      } catch (NumberFormatException | IndexOutOfBoundsException damaged) {
        // It stays, and shows in the age. A failed round would hold up all other jobs.
        LOG.warn("queue {}: skipping a job whose stored data is damaged (key {})", name, path);
        continue;
      }
      tx.delete(found.key());
    }
    giveBack(tx, forgotten);
    ValuesByKey found =
        new ValuesByKey(
            getAll(
                tx,
                Stream.concat(
                    tickets.values().stream().map(this::payloadKey),
                    detailsKeys(tickets.values()))));
    List<Claimed> claimed = new ArrayList<>();
    boolean hasSuspect = false;
    for (Map.Entry<Claim, JobTicket> each : tickets.entrySet()) {
      Claim claim = each.getKey();
      JobTicket ticket = each.getValue();
      JobDetails details = detailsOf(ticket, found);
      if (details.isSuspect() && (hasSuspect || !mayHoldSuspect.getAsBoolean())) {
        putBack(tx, ticket, details, ThreadLocalRandom.current().nextLong(100, 2000));
      } else {
        hasSuspect |= details.isSuspect();
        tx.put(claimKey(claim), StoredClaim.bytes(claim.round(), nowMillis(), ticket));
        byte[] payload = orEmpty(found.get(payloadKey(ticket)));
        claimed.add(new Claimed(claim, ticket, payload, details, attempt(ticket, details)));
      }
    }
    return claimed;
  }

  /* Handlers give up at maxAttempts, so only failures may take the number there. */
  private int attempt(JobTicket ticket, JobDetails details) {
    // Details that 0.6 has stored count a lost run only in the losses.
    int run = Math.max(ticket.failures() + details.interruptions(), details.losses()) + 1;
    return Math.max(ticket.failures() + 1, Math.min(run, settings.maxAttempts() - 1));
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
          case FAILED, GIVEN_UP, DEFERRED, INTERRUPTED -> unfinished.put(ticket, settlement);
          case RELEASED -> tx.put(laneKey(ticket), ticket.bytes());
        }
      }
    }
    ValuesByKey found = new ValuesByKey(getAll(tx, detailsKeys(unfinished.keySet())));
    unfinished.forEach(
        (ticket, settlement) -> requeue(tx, ticket, detailsOf(ticket, found), settlement));
    done.forEach(ticket -> tx.delete(payloadKey(ticket)));
    done.forEach(ticket -> failing.remove(tx, ticket));
    detailsKeys(done).forEach(tx::delete);
    count(tx, JOB, -done.size());
    admitSuccessors(tx, done);
    return held;
  }

  private void requeue(
      Transaction tx, JobTicket ticket, JobDetails details, Settlement settlement) {
    JobFailure failure = failure(ProcessName.own(), settlement.frame());
    switch (settlement.outcome()) {
      case FAILED ->
          fail(tx, ticket, details.failed(settlement.error(), failure), settings.maxAttempts());
      case GIVEN_UP -> fail(tx, ticket, details.failed(settlement.error(), failure), 1);
      case DEFERRED ->
          putBack(
              tx,
              ticket,
              details.deferred(settlement.error(), failure),
              QueueSettings.deferralMillis(details.deferrals()));
      default -> putAt(tx, laneKey(ticket), ticket, details.interrupted());
    }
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
   * a failure only for a job that probably caused it: the process's only job, or its suspect.
   *
   * @return whether more jobs may be left
   */
  boolean reclaim(Transaction tx, String worker, byte[] heartbeat) {
    if (!Arrays.equals(tx.get(key(WORKER + worker)), heartbeat)) {
      return false;
    }
    List<KeyValue> claims = tx.scan(claimKeys(worker), BATCH);
    boolean hasMore = claims.size() == BATCH;
    // Two stay for the next batch, where a single one would be taken for the only job.
    List<KeyValue> batch = hasMore ? claims.subList(0, BATCH - 2) : claims;
    batch.forEach(claim -> tx.delete(claim.key()));
    List<JobTicket> tickets =
        batch.stream().map(claim -> StoredClaim.parse(claim.value()).ticket()).toList();
    ValuesByKey found = new ValuesByKey(getAll(tx, detailsKeys(tickets)));
    Heartbeat last = Heartbeat.parse(heartbeat);
    JobFailure failure = failure(last.process(), null);
    for (JobTicket lost : tickets) {
      JobDetails details = detailsOf(lost, found);
      if ((tickets.size() == 1 && !last.isShared()) || details.isSuspect()) {
        // The job may not have started, so it gets one attempt more.
        fail(tx, lost, details.lost(failure), settings.maxAttempts() + 1L);
      } else {
        putBack(tx, lost, details.lost(failure).interrupted(), settings.backoffMillis(1));
      }
    }
    if (!hasMore) {
      tx.delete(key(WORKER + worker));
    }
    return hasMore;
  }

  private void fail(Transaction tx, JobTicket claimed, JobDetails details, long maxFailures) {
    failing.remove(tx, claimed);
    JobTicket ticket = claimed.failed();
    if (ticket.failures() < maxFailures || !bury(tx, ticket, details.error(), details.failure())) {
      putBack(tx, ticket, details, settings.backoffMillis(ticket.failures()));
    }
  }

  private void putBack(Transaction tx, JobTicket ticket, JobDetails details, long pauseMillis) {
    putAt(
        tx,
        key(LATER + JobTicket.position(nowMillis() + pauseMillis, ticket.id())),
        ticket,
        details);
    failing.add(tx, ticket, pauseMillis);
  }

  private void putAt(Transaction tx, byte[] key, JobTicket ticket, JobDetails details) {
    tx.put(key, ticket.marked().bytes());
    try {
      putDetails(tx, key, ticket, details);
    } catch (InvalidArgumentException tooLong) {
      // The store limits its values to a few KiB. The stored due time and headers are still right,
      // and a failed round would be repeated for ever.
    }
  }

  /**
   * Makes a job a dead letter, without its failure if only that does not fit. Returns false if the
   * store does not take so long a value.
   */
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
      // A failed round would be repeated for ever, and hold up all jobs.
      return failure != null && bury(tx, ticket, error, null);
    }
    tx.delete(payloadKey(ticket));
    count(tx, JOB, -1);
    count(tx, DEAD, 1);
    return true;
  }

  /** A listing whose removal discards its letters. */
  public KvListing<KvEntry<String, StoredDeadLetter>> listDeadLetters() {
    return deadLetters
        .entries()
        .ownedBy(
            new ListingOwner() {
              @Override
              public ReplicatedKv store() {
                return kv;
              }

              @Override
              public List<byte[]> remove(Transaction tx, byte[] key) {
                checkOpen(tx);
                String id = new String(key, UTF_8).substring(deadLetters.prefix().length());
                return resolve(tx, JobIds.decode(id), false) ? List.of(key) : List.of();
              }
            });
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

  static void allOrNothing(Transaction tx, List<byte[]> keys, Runnable writes) {
    allOrNothing(tx, keys, new ValuesByKey(tx.getAll(keys))::get, writes);
  }

  /*
   * A body may catch the exception at a transaction's size limit, and commit what has fitted. So the
   * keys get their old values back. Rewriting them first reserves the room for that.
   */
  private static void allOrNothing(
      Transaction tx,
      List<byte[]> keys,
      Function<byte[], byte @Nullable []> before,
      Runnable writes) {
    Consumer<byte[]> restore =
        key -> {
          byte[] value = before.apply(key);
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

  private KeyRange claimKeys(String worker) {
    return range(CLAIM + worker + "/");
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
    try {
      tx.put(detailsKey(ticket), details.at(path(ticketKey), ticket).bytes());
    } catch (InvalidArgumentException tooLong) {
      if (details.failure() == null) {
        throw tooLong;
      }
      putDetails(tx, ticketKey, ticket, details.withoutFailure()); // only tools read the failure
    }
  }

  /** Lets a client fetch keys in one request, before the transaction reads them one by one. */
  static void prefetch(Transaction tx, Stream<byte[]> keys) {
    tx.internals().prefetch(keys::toList, List.of());
  }

  private static List<KeyValue> getAll(Transaction tx, Stream<byte[]> keys) {
    List<byte[]> all = keys.toList();
    return all.isEmpty() ? List.of() : tx.getAll(all);
  }

  static byte[] orEmpty(byte @Nullable [] bytes) {
    return bytes == null ? new byte[0] : bytes;
  }
}
