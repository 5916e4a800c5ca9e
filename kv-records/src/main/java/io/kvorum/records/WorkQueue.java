// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonValue;
import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.records.internal.Arguments;
import io.kvorum.records.internal.JarVersions;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.QueueHook;
import io.kvorum.records.internal.queue.JobReader;
import io.kvorum.records.internal.queue.JobRemoval;
import io.kvorum.records.internal.queue.NodeClock;
import io.kvorum.records.internal.queue.PayloadReader;
import io.kvorum.records.internal.queue.QueueGauges;
import io.kvorum.records.internal.queue.QueueSettings;
import io.kvorum.records.internal.queue.QueueStore;
import io.kvorum.records.internal.queue.RecurringJobs;
import io.kvorum.records.internal.queue.StoredDeadLetter;
import io.kvorum.records.internal.schema.Binder;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.Opening;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A durable queue of jobs, which any process may enqueue and any process may run. Open it once, and
 * share it between threads. It need not be closed.
 *
 * <p>A job's handler runs <b>at least once</b>. The writes that it passes to {@link Job#complete}
 * commit <b>exactly once</b>. A job whose handler throws is retried with a backoff, and finally
 * becomes a {@link DeadLetter}. So does a payload that cannot be decoded. A job with a field or an
 * enum constant that this version does not know waits for another version, and uses no attempt.
 * Jobs start roughly in the order in which they became due; {@link Builder#orderedBy} gives a
 * strict order.
 *
 * <p>While {@code kv undo} or {@code kv import} has closed the queue, each call that writes throws
 * {@link SchemaException}; reads still work. The workers claim nothing, report the exception in
 * {@link Workers#failure} once they have work, and go on when the queue opens.
 *
 * <p>A payload is a record of up to 64 KiB as JSON, with the field types of a {@link Table}. Its
 * type may also be a sealed interface of such records. The paths of its fields then begin with
 * their case, as in {@code "Refund.reason"}.
 *
 * <pre>{@code
 * record Charge(String order, long cents) {}
 * WorkQueue<Charge> charges = WorkQueue.builder("charges", Charge.class).open(kv);
 *
 * kv.transact(tx -> charges.in(tx).enqueue(new Charge("o1", 450))); // with other writes
 * charges.enqueue(new Charge("o2", 900), Duration.ofDays(14)); // for later
 *
 * Workers workers =
 *     charges.work(
 *         8, // threads in this process
 *         job -> {
 *           Charge charge = job.payload();
 *           String receipt = chargeCard(job.id(), charge.cents()); // at least once
 *           job.complete(tx -> receipts.in(tx).put(charge.order(), receipt)); // exactly once
 *         });
 * }</pre>
 *
 * @param <J> the type of the payloads
 */
public final class WorkQueue<J> {

  static final Duration MAX_DELAY = Duration.ofDays(36_500);
  private static final int MAX_THREADS = 1024;

  /** Runs jobs. It is called by several threads at once. */
  @FunctionalInterface
  public interface Handler<J> {

    /**
     * Runs a job. Returning normally completes it, and any throwable fails this attempt. But if the
     * phase of a {@link Migration} has refused a call, the job waits without a failure.
     */
    void handle(Job<J> job) throws Exception;
  }

  /** What depends on the stored schema. */
  private record Opened<J>(RowCodec<J> codec, Schema schema) {}

  private final QueueStore store;
  private final QueueGauges gauges;
  private final Class<J> type;
  private final Opening<Opened<J>> opening;
  private final Function<? super J, @Nullable String> orderingKey;
  private final QueueHook<WorkQueue<?>> hook;
  private final Supplier<Map<String, String>> headers;
  private final @Nullable Transaction transaction;

  private WorkQueue(
      QueueStore store,
      Class<J> type,
      Opening<Opened<J>> opening,
      Function<? super J, @Nullable String> orderingKey) {
    this.store = store;
    this.type = type;
    this.opening = opening;
    this.orderingKey = orderingKey;
    gauges = new QueueGauges(store);
    hook = new QueueHook<>(this);
    headers = hook::headers;
    transaction = null;
  }

  private WorkQueue(
      WorkQueue<J> queue,
      Supplier<Map<String, String>> headers,
      @Nullable Transaction transaction) {
    store = queue.store;
    gauges = queue.gauges;
    type = queue.type;
    opening = queue.opening;
    orderingKey = queue.orderingKey;
    hook = queue.hook;
    this.headers = headers;
    this.transaction = transaction;
  }

  /**
   * Begins the definition of a queue.
   *
   * @param name letters, digits, dots, hyphens and underscores. The queue owns all keys that begin
   *     with this name and a slash
   * @param type a record, or a sealed interface of records
   */
  public static <J> Builder<J> builder(String name, Class<J> type) {
    JarVersions.check();
    return new Builder<>(name, type);
  }

  /**
   * For the Spring Boot starter. It is static so that a mock or spy records no call; null for a
   * mock.
   *
   * @hidden
   */
  public static @Nullable QueueHook<WorkQueue<?>> hookOf(WorkQueue<?> queue) {
    return queue.hook;
  }

  /** Returns the name that the builder was given. */
  public String name() {
    return store.name;
  }

  /**
   * Returns the class of the payloads.
   *
   * @since 0.6
   */
  public Class<J> type() {
    return type;
  }

  /**
   * Returns a view of this queue inside a transaction: its jobs exist only if the transaction
   * commits. Use the result only in that run of the body. {@link #work} ignores the transaction.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store
   */
  public WorkQueue<J> in(Transaction transaction) {
    var _ = store.payloads.in(transaction);
    return new WorkQueue<>(this, headers, transaction);
  }

  /**
   * Returns a view of this queue whose reads all have these options, see {@link
   * io.kvorum.api.KvMap#with}. In a view of one timestamp, that timestamp decides the age, and
   * which jobs are still delayed.
   *
   * @since 0.11
   */
  public WorkQueue<J> with(ReadOptions options) {
    return new WorkQueue<>(store.with(options), type, opening, orderingKey);
  }

  /**
   * Returns a view of this queue that gives its jobs {@linkplain Job#headers headers}, such as a
   * trace id. They are added to the headers of this view, and may take 8 KiB as JSON in all.
   * Recurring jobs get none.
   *
   * @param more called for each job, in the thread that enqueues it
   * @since 0.6
   */
  public WorkQueue<J> withHeaders(Supplier<Map<String, String>> more) {
    Preconditions.notNull(more, "headers");
    Supplier<Map<String, String>> both =
        () -> {
          Map<String, String> all = new LinkedHashMap<>(headers.get());
          all.putAll(Preconditions.notNull(more.get(), "headers"));
          return all;
        };
    return new WorkQueue<>(this, both, transaction);
  }

  /**
   * Adds a job, and returns its {@link Job#id}. That is one commit, which reads the queue's schema
   * and, with an ordering key, the last job of that key.
   */
  public String enqueue(J payload) {
    return enqueue(payload, Duration.ZERO);
  }

  /**
   * Adds a job that runs after a delay, and returns its {@link Job#id}.
   *
   * @param delay counted from this call, see {@link Builder#clock}; up to 36,500 days. A negative
   *     delay counts as zero
   */
  public String enqueue(J payload, Duration delay) {
    long delayMillis = millisOf(delay);
    QueueStore.Content content = content(payload, headers.get());
    return transact(tx -> store.enqueue(tx, content, delayMillis));
  }

  /**
   * As {@link #enqueueIfAbsent(String, Object, Duration)}, without a delay.
   *
   * @since 0.6
   */
  public boolean enqueueIfAbsent(String id, J payload) {
    return enqueueIfAbsent(id, payload, Duration.ZERO);
  }

  /**
   * Adds a job with the given id, unless the queue has a job with that id in any {@link JobState}.
   * The id is free again once its job is completed, cancelled or discarded.
   *
   * <p>A running job may already have read the data that you have just changed. If each change
   * needs a later run, put the data's version into the id.
   *
   * @param id any text of 1 to 256 bytes
   * @param delay as in {@link #enqueue(Object, Duration)}
   * @return false if the job exists; it keeps its payload and its time
   * @since 0.6
   */
  public boolean enqueueIfAbsent(String id, J payload, Duration delay) {
    long delayMillis = millisOf(delay);
    QueueStore.Content content = content(payload, headers.get());
    return transact(tx -> store.enqueueIfAbsent(tx, id, content, delayMillis));
  }

  /**
   * Deletes a job that is waiting, delayed or blocked. If a worker claims the job at the same time,
   * exactly one of them succeeds.
   *
   * @return true if no further attempt will start; false if the job is running, is dead or does not
   *     exist, which {@link #find} distinguishes
   * @since 0.6
   */
  public boolean cancel(String id) {
    return transact(tx -> store.cancel(tx, id));
  }

  /**
   * Deletes the jobs whose payload passes a test, in every state: running jobs, dead letters and
   * recurring jobs too. The handler of a running job goes on, but can no longer {@linkplain
   * Job#complete complete} it, and the next job of its ordering key may start beside it. The call
   * reads all payloads, deletes in small transactions, and can be repeated. A job that is enqueued
   * meanwhile may stay.
   *
   * @param test may run more than once for a job
   * @return the number of deleted jobs
   * @throws SchemaException at the end, if this version could not read a payload; that job stays
   * @throws IllegalStateException in the body of a transaction
   * @since 0.12
   */
  public long removeIf(Predicate<? super J> test) {
    Preconditions.notNull(test, "test");
    ReadOnlyKv.refuse(store.kv);
    if (transaction != null) {
      throw new IllegalStateException(
          "removeIf makes its own transactions; call it on the queue, not on in(tx)");
    }
    return new JobRemoval<>(store, opened().codec(), test).run();
  }

  /**
   * Changes when a waiting, delayed or blocked job is due. The job keeps its count of attempts, and
   * its place among the jobs of its ordering key.
   *
   * @param delay as in {@link #enqueue(Object, Duration)}
   * @return false if the job is running, is dead or does not exist
   * @since 0.6
   */
  public boolean reschedule(String id, Duration delay) {
    long delayMillis = millisOf(delay);
    return transact(tx -> store.reschedule(tx, id, delayMillis));
  }

  /**
   * Returns the job with this id, in any state. Like {@link #cancel} and {@link #reschedule}, this
   * takes a few reads, except that a running or blocked job may need a scan of the jobs in those
   * states.
   *
   * @since 0.6
   */
  public Optional<QueuedJob<J>> find(String id) {
    Codec<J> codec = opened().codec();
    return JobReader.of(store, transaction).find(id).map(job -> new QueuedJob<>(job, codec));
  }

  /**
   * Reads one page of the jobs in a state. Delayed jobs are sorted by their due time. So are
   * waiting jobs, but those that were delayed come first. Each page is a read of its own, so a job
   * that changes between two pages may be missed or appear twice.
   *
   * @param token {@link KvPage#next} of the previous page; null or empty for the first page. It is
   *     URL-safe, and safe to accept from a browser
   * @param limit from 1 to 10,000. The page holds the payloads of that many jobs in memory
   * @throws InvalidArgumentException if the token is malformed, or is for another queue or state
   * @since 0.6
   */
  public KvPage<QueuedJob<J>> jobs(JobState state, @Nullable String token, int limit) {
    Codec<J> codec = opened().codec();
    KvPage<JobEntry> page =
        JobReader.of(store, transaction).page(state, token, limit, Long.MAX_VALUE);
    return new KvPage<>(
        page.items().stream().map(job -> new QueuedJob<>(job, codec)).toList(), page.next());
  }

  /**
   * Creates or changes a recurring job at run time, see {@link Builder#recurring}.
   *
   * @return the time of the next occurrence
   * @since 0.6
   */
  public Instant putRecurring(String name, Schedule schedule, J payload) {
    Arguments.name(name);
    Preconditions.notNull(schedule, "schedule");
    QueueStore.Content content = content(payload, Map.of());
    return transact(tx -> new RecurringJobs(store).put(tx, name, schedule, content));
  }

  /**
   * Ends a recurring job. Occurrences that are already enqueued stay.
   *
   * @return false if there is none with this name
   * @since 0.6
   */
  public boolean removeRecurring(String name) {
    Arguments.name(name);
    return transact(tx -> new RecurringJobs(store).remove(tx, name));
  }

  /**
   * Returns the time of each recurring job's next occurrence, sorted by name.
   *
   * @since 0.6
   */
  public Map<String, Instant> nextOccurrences() {
    opened(); // the open stores the declared jobs
    Map<String, Instant> next = new TreeMap<>();
    new RecurringJobs(store)
        .list(JobReader.of(store, transaction))
        .forEach(job -> next.put(job.name(), job.next()));
    return Collections.unmodifiableMap(next);
  }

  /**
   * Starts threads that run jobs until they are closed. They share the jobs with the workers of all
   * other processes. Idle workers wait on a watch, and neither read nor write. Beyond the jobs that
   * their threads run, the workers claim up to 256 jobs, and about 4 MiB.
   *
   * <p>When they start, the workers scan past the jobs that were finished within the store's
   * retention. If that exceeds the timeout of a call, they go on in smaller steps, and {@link
   * Workers#failure} shows the timeouts meanwhile.
   *
   * <p>A handler that ignores the interrupt of its {@linkplain Builder#timeout timeout} or of a
   * lost lease is replaced by a new thread, and goes on beside it. So even one thread may run two
   * handlers at once. If they must never overlap, put the handler's body into a {@code
   * synchronized} block. The wait for its lock counts towards the timeout of the waiting job. A job
   * with 32 hanging attempts in a process fails there without running.
   *
   * @param threads how many attempts run at once in this process, from 1 to 1,024
   */
  public Workers work(int threads, Handler<J> handler) {
    return startWorkers(threads, false, handler);
  }

  /**
   * As {@link #work}, for many handlers that mostly wait for other services. A handler that
   * computes, or reads data from the disk, occupies one of the JVM's few carrier threads meanwhile.
   * The timeout of a job also runs while its handler waits for a carrier.
   *
   * @since 0.12
   */
  public Workers workOnVirtualThreads(int threads, Handler<J> handler) {
    return startWorkers(threads, true, handler);
  }

  private Workers startWorkers(int threads, boolean isVirtual, Handler<J> handler) {
    StackReserve.check();
    Preconditions.between(threads, 1, MAX_THREADS, "threads");
    Preconditions.notNull(handler, "handler");
    ReadOnlyKv.refuse(store.kv);
    PayloadReader<J> payloads = new PayloadReader<>(store, opened().codec(), opened().schema());
    return new Workers(
        store, threads, isVirtual, attempt -> Job.run(store, hook, attempt, payloads, handler));
  }

  /**
   * Returns the jobs that have used up their attempts or were {@linkplain Job#giveUp given up}, by
   * id. They stay until retried or discarded; {@link KvListing#removeAll} discards them.
   */
  public KvListing<DeadLetter<J>> deadLetters() {
    Codec<J> codec = opened().codec();
    KvListing<DeadLetter<J>> all =
        store.listDeadLetters().map(letter -> new DeadLetter<>(letter.getValue(), codec));
    return transaction == null ? all : all.in(transaction);
  }

  /** Gives a dead letter all its attempts again. Returns false if there is none with this id. */
  public boolean retry(String id) {
    return transact(tx -> store.resolve(tx, id, true));
  }

  /**
   * Deletes a dead letter, so that the next job of its ordering key can run. Returns false if there
   * is none with this id.
   */
  public boolean discard(String id) {
    return transact(tx -> store.resolve(tx, id, false));
  }

  /**
   * Reads the depth and age of the queue. The cost does not grow with the depth: a few reads, and a
   * scan of the running jobs and of the times of the recurring jobs.
   *
   * <p>In the body of a transaction the commit checks this read, so it conflicts with every job
   * that is added or finished meanwhile. Call it on {@link #in} there, which shows the
   * transaction's own jobs too.
   */
  public Statistics statistics() {
    return new Statistics(gauges.read(JobReader.of(store, transaction)));
  }

  /**
   * As {@link Table#awaitOpen}, for a queue from {@link Builder#openInBackground}.
   *
   * @since 0.6
   */
  public void awaitOpen(Duration wait) {
    opening.await(wait);
  }

  private Opened<J> opened() {
    return opening.get();
  }

  private QueueStore.Content content(J payload, Map<String, String> jobHeaders) {
    byte[] json = opened().codec().encode(Preconditions.notNull(payload, "payload"));
    return new QueueStore.Content(json, orderingKey.apply(payload), jobHeaders);
  }

  static long millisOf(Duration delay) {
    return Preconditions.notNull(delay, "delay").isNegative()
        ? 0
        : Preconditions.between(delay, Duration.ZERO, MAX_DELAY, "delay").toMillis();
  }

  private <T> T transact(Function<Transaction, T> body) {
    opened(); // until then, the keys may belong to someone else
    Function<Transaction, T> checked =
        tx -> {
          store.checkOpen(tx);
          return body.apply(tx);
        };
    return transaction == null ? store.kv.transact(checked) : checked.apply(transaction);
  }

  /** The state of a queue at one moment, over all processes. Jackson can serialize it. */
  public static final class Statistics {
    private final QueueGauges.Reading reading;

    Statistics(QueueGauges.Reading reading) {
      this.reading = reading;
    }

    /**
     * Returns the jobs that are waiting, delayed, blocked or running. Dead letters do not count.
     */
    public long depth() {
      return reading.depth();
    }

    /** Returns the number of dead letters. */
    public long deadLetters() {
      return reading.deadLetters();
    }

    /**
     * Returns how long ago the oldest job of the {@link #depth} first became due; zero if none has.
     * An occurrence counts from its time on, also while no worker has enqueued it. It is wrong by
     * at most the difference between the clocks of the producer and this process.
     */
    public Duration age() {
      return reading.age();
    }

    /**
     * Returns the number of jobs that workers have claimed.
     *
     * @since 0.6
     */
    public long running() {
      return reading.running();
    }

    @JsonValue
    Map<String, Object> properties() {
      return new TreeMap<>(
          Map.of(
              "depth",
              depth(),
              "running",
              running(),
              "deadLetters",
              deadLetters(),
              "age",
              age().toString()));
    }

    @Override
    public String toString() {
      return "Statistics[depth="
          + depth()
          + ", deadLetters="
          + deadLetters()
          + ", age="
          + age()
          + "]";
    }
  }

  /** A job that has used up its attempts, or was given up. Jackson can serialize it. */
  public static final class DeadLetter<J> {
    private final StoredDeadLetter letter;
    private final Codec<J> codec;

    DeadLetter(StoredDeadLetter letter, Codec<J> codec) {
      this.letter = letter;
      this.codec = codec;
    }

    /** Returns the {@link Job#id}. */
    public String id() {
      return letter.ticket().jobId();
    }

    /** Returns the payload; empty if this version cannot decode it. */
    public Optional<J> payload() {
      return QueuedJob.decode(codec, letter.payload());
    }

    /** Returns the payload as it is stored. */
    public String json() {
      return new String(letter.payload(), UTF_8);
    }

    /** Returns the number of failed attempts. */
    public int attempts() {
      return letter.ticket().failures();
    }

    /** Returns the time at which the last attempt failed. */
    public Instant failedAt() {
      return letter.failedAt();
    }

    /**
     * Returns why the last attempt failed, with the causes of the exception, in up to 1,000
     * characters.
     */
    public String error() {
      return letter.error();
    }

    @JsonValue
    Map<String, Object> properties() {
      Map<String, Object> all = new LinkedHashMap<>();
      all.put("id", id());
      all.put("payload", payload().orElse(null));
      all.put("json", json());
      all.put("attempts", attempts());
      all.put("failedAt", failedAt().toString());
      all.put("error", error());
      return all;
    }

    @Override
    public String toString() {
      return "DeadLetter[id=" + id() + ", error=" + error() + "]";
    }
  }

  /**
   * The definition of a queue. Not thread-safe. The store records only the payload's fields,
   * whether the queue is ordered, and the recurring jobs. All other settings are local to each
   * process.
   */
  public static final class Builder<J> {

    private static final Duration MILLISECOND = Duration.ofMillis(1);

    private record Recurring<J>(Schedule schedule, J payload) {}

    private final String name;
    private final Class<J> type;
    private final Binder binder;
    private final Map<String, Recurring<J>> recurring = new LinkedHashMap<>();
    private Function<? super J, @Nullable String> orderingKey = payload -> null;
    private boolean isOrdered;
    private int maxAttempts = QueueSettings.DEFAULTS.maxAttempts();
    private Duration firstBackoff = QueueSettings.DEFAULTS.firstBackoff();
    private Duration maxBackoff = QueueSettings.DEFAULTS.maxBackoff();
    private Duration lease = QueueSettings.DEFAULTS.lease();
    private Duration timeout = QueueSettings.DEFAULTS.timeout();
    private @Nullable InstantSource clock;

    private Builder(String name, Class<J> type) {
      this.name = Arguments.name(name);
      this.type = type;
      binder = new Binder(name, type);
    }

    /** Copies the stored part of a definition, without the settings of this process. */
    private Builder(Builder<J> other) {
      name = other.name;
      type = other.type;
      binder = other.binder.copy();
      recurring.putAll(other.recurring);
      orderingKey = other.orderingKey;
      isOrdered = other.isOrdered;
    }

    /**
     * Makes the jobs with the same key run one at a time, in the order of the commits that enqueued
     * them. A job that is delayed, waits for a retry or is a dead letter holds up the later jobs of
     * its key, and no others. Transactions that enqueue with the same key take turns.
     *
     * <p>A queue is permanently either ordered or unordered: {@link #open} refuses a definition
     * that differs in this from the first one.
     *
     * @param key called when a job is enqueued; returns up to 1,024 bytes, or null for no order
     */
    public Builder<J> orderedBy(Function<? super J, @Nullable String> key) {
      orderingKey = Preconditions.notNull(key, "key");
      isOrdered = true;
      return this;
    }

    /**
     * Declares a recurring job, which {@link #open} creates or changes. The queue's workers enqueue
     * each occurrence once in the cluster, as an ordinary job with an id such as {@code
     * report@2027-03-01T06:00:00Z}. Occurrences may overlap, unless they have an ordering key.
     *
     * <p>Occurrences that are up to a minute late are all enqueued. After a longer time without
     * workers, the first missed occurrence stands for all of them, and a warning in the log names
     * the dropped ones. One commit enqueues up to 128 occurrences.
     *
     * <p>If versions declare different schedules, the last {@code open} or {@link
     * WorkQueue#putRecurring} wins. An occurrence that is already due still runs. A worker that
     * cannot read a stored schedule logs a warning each minute, and leaves the job to other
     * instances.
     *
     * <p>A worker whose clock is over an hour ahead of the cluster's enqueues occurrences early.
     * Once its clock is corrected, the next occurrence by the right time is left out, because it
     * has already run. The schedule resumes with the occurrence after that.
     *
     * <p>The job is stored, and recurs until {@link WorkQueue#removeRecurring} is called, even if
     * no version declares it any more.
     *
     * @param name 1 to 100 letters, digits, dots, hyphens and underscores
     * @since 0.6
     */
    public Builder<J> recurring(String name, Schedule schedule, J payload) {
      var job =
          new Recurring<J>(
              Preconditions.notNull(schedule, "schedule"),
              Preconditions.notNull(payload, "payload"));
      if (recurring.putIfAbsent(Arguments.name(name), job) != null) {
        throw new InvalidArgumentException("the recurring job " + name + " is declared twice");
      }
      return this;
    }

    /**
     * Sets how often a job is tried before it becomes a dead letter; 20 by default. A dead letter
     * takes up to 100 KiB; a job is retried further if its letter exceeds the store's limit for
     * values.
     *
     * <p>A job cannot crash processes for ever. The loss of a process counts as a failure if the
     * job was alone in it, with no other job and no other workers, or if the job's last two
     * processes were lost too. The workers of a node or client hold only one job with such a
     * history at a time, over all queues, to find the job that kills the process. A process with
     * several nodes or clients counts as several processes. If the last attempt is lost, the job
     * gets one more. Other lost or interrupted runs count only in {@link Job#attempt}, and never
     * take it to this limit.
     */
    public Builder<J> maxAttempts(int attempts) {
      maxAttempts = Preconditions.between(attempts, 1, Integer.MAX_VALUE, "attempts");
      return this;
    }

    /**
     * Sets the pause before a retry, which doubles from {@code first} up to {@code max}; 1 second
     * and 10 minutes by default. Up to a quarter is added at random.
     */
    public Builder<J> backoff(Duration first, Duration max) {
      Preconditions.between(first, MILLISECOND, MAX_DELAY, "first");
      maxBackoff = Preconditions.between(max, first, MAX_DELAY, "max");
      firstBackoff = first;
      return this;
    }

    /**
     * Sets how long a process may be silent before other workers take its jobs, from 1 second to 1
     * hour; 15 seconds by default. A live process renews its lease, however long its jobs run. A
     * process that finds that its jobs were taken over interrupts their handlers.
     */
    public Builder<J> lease(Duration lease) {
      this.lease =
          Preconditions.between(lease, Duration.ofSeconds(1), Duration.ofHours(1), "lease");
      return this;
    }

    /**
     * Sets how long an attempt may run; 15 minutes by default. It is then interrupted and fenced,
     * and counts as failed.
     */
    public Builder<J> timeout(Duration timeout) {
      this.timeout = Preconditions.between(timeout, MILLISECOND, MAX_DELAY, "timeout");
      return this;
    }

    /**
     * Sets the clock for delays, backoffs and the age; by default the node's, which a test can
     * move. The accuracy of a delay depends on how closely the clocks of the producer and the
     * worker agree. Leases, fencing and ordering keys do not depend on it.
     */
    public Builder<J> clock(InstantSource clock) {
      this.clock = Preconditions.notNull(clock, "clock");
      return this;
    }

    /** See {@link Table.Builder#added}. */
    public Builder<J> added(String field, @Nullable Object defaultValue) {
      binder.added(field, defaultValue);
      return this;
    }

    /**
     * Declares that a field had another name in earlier versions. Stored jobs keep the first name,
     * and neither name can be given to another field.
     *
     * <p>Unlike a table, a queue cannot correct a version that has added {@code to} as a field of
     * its own: {@code open} then throws {@link SchemaException}.
     */
    public Builder<J> renamed(String from, String to) {
      binder.renamed(from, to);
      return this;
    }

    /** See {@link Table.Builder#removed}. */
    public Builder<J> removed(String field, @Nullable Object defaultValue) {
      binder.removed(field, defaultValue);
      return this;
    }

    /** As {@link #open(ReplicatedKv, Duration)}, with a wait of five minutes. */
    public WorkQueue<J> open(ReplicatedKv kv) {
      return open(kv, Schema.OPEN_WAIT);
    }

    /**
     * Opens the queue, and creates it if necessary. Any number of processes may do so at once.
     *
     * @param wait as in {@link Table.Builder#open(ReplicatedKv, Duration)}
     * @throws SchemaException if the record or the order does not fit the stored schema
     * @throws InvalidArgumentException if a field has an unsupported type, or does not exist
     */
    public WorkQueue<J> open(ReplicatedKv kv, Duration wait) {
      return openIn(storeOf(kv), wait);
    }

    /**
     * Returns the queue at once, and opens it as {@link Table.Builder#openInBackground} does.
     * {@link WorkQueue#statistics} does not wait for that.
     *
     * @throws InvalidArgumentException if a field has an unsupported type, or does not exist
     * @since 0.6
     */
    public WorkQueue<J> openInBackground(ReplicatedKv kv) {
      binder.bind(new Shape()); // the checks that need no stored schema
      QueueStore store = storeOf(kv);
      Builder<J> copy = new Builder<>(this);
      Opening<Opened<J>> opening =
          Opening.start("queue", name, kv, () -> copy.openIn(store, Schema.OPEN_WAIT).opened());
      return new WorkQueue<>(store, type, opening, orderingKey);
    }

    private QueueStore storeOf(ReplicatedKv kv) {
      return new QueueStore(
          Preconditions.notNull(kv, "kv"),
          name,
          new QueueSettings(
              maxAttempts,
              firstBackoff,
              maxBackoff,
              lease,
              timeout,
              clock == null ? new NodeClock(kv) : clock));
    }

    private WorkQueue<J> openIn(QueueStore store, Duration wait) {
      return store.kv.withTimeout(wait).transact(tx -> register(store, tx));
    }

    private WorkQueue<J> register(QueueStore store, Transaction tx) {
      // An enqueue needs no schema, so it goes on after all keys were deleted.
      Schema schema =
          Schema.readOrCreate(store.kv, tx, name, "queue", () -> QueueStore.isInUse(tx, name));
      Binding binding = binder.bind(schema.row);
      schema.fix(
          "order",
          isOrdered ? "by key" : "none",
          "call orderedBy in all definitions of a queue or in none");
      Opened<J> opened =
          new Opened<>(
              new RowCodec<>(name, type, binding, schema.row),
              schema.reread(schema.writeIfChanged(tx)));
      WorkQueue<J> queue = new WorkQueue<>(store, type, Opening.done(opened), orderingKey);
      recurring.forEach(
          (job, each) -> queue.in(tx).putRecurring(job, each.schedule(), each.payload()));
      return queue;
    }
  }
}
