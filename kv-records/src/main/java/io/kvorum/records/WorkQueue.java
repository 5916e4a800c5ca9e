// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.TransactionMap;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A durable queue of jobs, which any process may enqueue and any process may run. Open it once, and
 * share it between threads. It need not be closed.
 *
 * <p>A job's handler runs <b>at least once</b>. The writes that it passes to {@link Job#complete}
 * commit <b>exactly once</b>. A job whose handler throws is retried with a backoff, and finally
 * becomes a {@link DeadLetter}. So does a payload that cannot be decoded, or in which a field that
 * this version does not know differs from its default. A newer version of the application thus gets
 * its chance. Jobs start roughly in the order in which they became due; {@link Builder#orderedBy}
 * gives a strict order.
 *
 * <p>A payload is a record of up to 64 KiB as JSON, with the field types of a {@link Table}.
 *
 * @param <J> the type of the payloads
 */
public final class WorkQueue<J extends Record> {

  private static final Duration MAX_DELAY = Duration.ofDays(36_500);
  private static final int MAX_ORDERING_KEY_BYTES = 1024;
  private static final int MAX_THREADS = 1024;

  /** Runs jobs. It is called by several threads at once. */
  @FunctionalInterface
  public interface Handler<J> {

    /** Runs a job. A return completes it, and any throwable fails this attempt. */
    void handle(Job<J> job) throws Exception;
  }

  private final QueueStore store;
  private final RowCodec<J> codec;
  private final Schema schema;
  private final Function<? super J, @Nullable String> orderingKey;
  private final @Nullable Transaction transaction;

  private WorkQueue(
      QueueStore store,
      RowCodec<J> codec,
      Schema schema,
      Function<? super J, @Nullable String> orderingKey,
      @Nullable Transaction transaction) {
    this.store = store;
    this.codec = codec;
    this.schema = schema;
    this.orderingKey = orderingKey;
    this.transaction = transaction;
  }

  /**
   * Begins the definition of a queue.
   *
   * @param name letters, digits, dots, hyphens and underscores. The queue owns all keys that begin
   *     with this name and a slash
   */
  public static <J extends Record> Builder<J> builder(String name, Class<J> type) {
    return new Builder<>(name, type);
  }

  /** The name that the builder was given. */
  public String name() {
    return store.name;
  }

  /**
   * This queue inside a transaction: its jobs exist only if the transaction commits. Use the result
   * only in that run of the body. {@link #work} ignores the transaction.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store
   */
  public WorkQueue<J> in(Transaction transaction) {
    TransactionMap<String, byte[]> unused = store.payloads.in(transaction);
    return new WorkQueue<>(store, codec, schema, orderingKey, transaction);
  }

  /** Adds a job, and returns its {@link Job#id}. */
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
    long delayMillis =
        Arguments.notNull(delay, "delay").isNegative()
            ? 0
            : Arguments.between(delay, Duration.ZERO, MAX_DELAY, "delay").toMillis();
    byte[] json = codec.encode(Arguments.notNull(payload, "payload"));
    Arguments.between(json.length, 0, QueueStore.MAX_PAYLOAD_BYTES, "the payload's size in bytes");
    String key = orderingKey.apply(payload);
    if (key != null) {
      Arguments.between(
          Codec.utf8().encode(key).length,
          0,
          MAX_ORDERING_KEY_BYTES,
          "the ordering key's size in bytes");
    }
    String id = store.newId();
    return transact(
        tx -> {
          store.enqueue(
              tx, new Ticket(id, store.nowMillis() + delayMillis, delayMillis > 0, 0, key), json);
          return id;
        });
  }

  /**
   * Starts threads that run jobs until they are closed. They share the jobs with the workers of all
   * other processes. Idle workers wait on a watch, and neither read nor write.
   *
   * @param threads how many jobs run at once in this process, from 1 to 1,024
   */
  public Workers work(int threads, Handler<J> handler) {
    Arguments.between(threads, 1, MAX_THREADS, "threads");
    Arguments.notNull(handler, "handler");
    PayloadReader<J> payloads = new PayloadReader<>(store, codec, schema);
    return Workers.start(
        store, threads, (job, isAbandoned) -> Job.run(store, job, isAbandoned, payloads, handler));
  }

  /** The jobs that have used up their attempts, by id. They stay until retried or discarded. */
  public KvListing<DeadLetter<J>> deadLetters() {
    KvListing<DeadLetter<J>> all =
        store
            .deadLetters
            .entries()
            .map(letter -> QueueStore.toDeadLetter(letter.getValue(), codec));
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
   * Reads the depth and age of the queue. The cost does not grow with the depth.
   *
   * <p>In the body of a transaction the commit checks this read, so it conflicts with every job
   * that is added or finished meanwhile. It does not show the transaction's own jobs.
   */
  public Statistics statistics() {
    return store.statistics();
  }

  private <T> T transact(Function<Transaction, T> body) {
    return transaction == null ? store.kv.transact(body) : body.apply(transaction);
  }

  /** The state of a queue at one moment, over all processes. */
  public static final class Statistics {
    private final long depth;
    private final long deadLetters;
    private final Duration age;

    Statistics(long depth, long deadLetters, Duration age) {
      this.depth = depth;
      this.deadLetters = deadLetters;
      this.age = age;
    }

    /** The jobs that are waiting, delayed or running. Dead letters do not count. */
    public long depth() {
      return depth;
    }

    /** The number of dead letters. */
    public long deadLetters() {
      return deadLetters;
    }

    /** How long ago the oldest job of the {@link #depth} first became due; zero if none has. */
    public Duration age() {
      return age;
    }

    @Override
    public String toString() {
      return "Statistics[depth=" + depth + ", deadLetters=" + deadLetters + ", age=" + age + "]";
    }
  }

  /** A job that has used up its attempts. */
  public static final class DeadLetter<J> {
    private final Ticket ticket;
    private final Instant failedAt;
    private final String error;
    private final byte[] payload;
    private final Codec<J> codec;

    DeadLetter(Ticket ticket, Instant failedAt, String error, byte[] payload, Codec<J> codec) {
      this.ticket = ticket;
      this.failedAt = failedAt;
      this.error = error;
      this.payload = payload;
      this.codec = codec;
    }

    /** The {@link Job#id}. */
    public String id() {
      return ticket.id();
    }

    /** The payload; empty if this version cannot decode it. */
    public Optional<J> payload() {
      try {
        return Optional.of(codec.decode(payload));
      } catch (RuntimeException unreadable) {
        return Optional.empty();
      }
    }

    /** The payload as it is stored. */
    public String json() {
      return new String(payload, UTF_8);
    }

    /** The number of attempts. */
    public int attempts() {
      return ticket.failures();
    }

    /** When the last attempt failed. */
    public Instant failedAt() {
      return failedAt;
    }

    /** Why the last attempt failed, in up to 1,000 characters. */
    public String error() {
      return error;
    }

    @Override
    public String toString() {
      return "DeadLetter[id=" + id() + ", error=" + error + "]";
    }
  }

  /**
   * The definition of a queue. Not thread-safe. Only the fields of the payload are stored, and
   * whether it is ordered; each process uses its own settings.
   */
  public static final class Builder<J extends Record> {

    private static final Duration MILLISECOND = Duration.ofMillis(1);

    private final String name;
    private final Class<J> type;
    private final Binder binder;
    private Function<? super J, @Nullable String> orderingKey = payload -> null;
    private boolean isOrdered;
    private int maxAttempts = 20;
    private Duration firstBackoff = Duration.ofSeconds(1);
    private Duration maxBackoff = Duration.ofMinutes(10);
    private Duration lease = Duration.ofSeconds(15);
    private Duration timeout = Duration.ofMinutes(15);
    private InstantSource clock = () -> Instant.now();

    private Builder(String name, Class<J> type) {
      this.name = Arguments.name(name);
      this.type = type;
      binder = new Binder(name, type);
    }

    /**
     * Makes the jobs with the same key run one at a time, in the order of the commits that enqueued
     * them. A job that is delayed, waits for a retry or is a dead letter holds up the later jobs of
     * its key, and no others. Transactions that enqueue with the same key take turns.
     *
     * <p>A queue is ordered or unordered for good: {@link #open} refuses a definition that differs
     * in this from the first one.
     *
     * @param key called when a job is enqueued; returns up to 1,024 bytes, or null for no order
     */
    public Builder<J> orderedBy(Function<? super J, @Nullable String> key) {
      orderingKey = Arguments.notNull(key, "key");
      isOrdered = true;
      return this;
    }

    /**
     * How often a job is tried before it becomes a dead letter; 20 by default. The loss of a worker
     * counts as an attempt, so that a job cannot crash processes for ever. If the last attempt is
     * lost, the job gets one more. A dead letter takes up to 100 KiB; a job is retried further if
     * its letter exceeds the store's limit for values.
     */
    public Builder<J> maxAttempts(int attempts) {
      maxAttempts = Arguments.between(attempts, 1, Integer.MAX_VALUE, "attempts");
      return this;
    }

    /**
     * The pause before a retry, which doubles from {@code first} up to {@code max}; 1 second and 10
     * minutes by default. Up to a quarter is added at random.
     */
    public Builder<J> backoff(Duration first, Duration max) {
      Arguments.between(first, MILLISECOND, MAX_DELAY, "first");
      maxBackoff = Arguments.between(max, first, MAX_DELAY, "max");
      firstBackoff = first;
      return this;
    }

    /**
     * How long a process may be silent before other workers take its jobs, from 1 second to 1 hour;
     * 15 seconds by default. A live process renews its lease, however long its jobs run. One that
     * finds its jobs taken interrupts their handlers.
     */
    public Builder<J> lease(Duration lease) {
      this.lease = Arguments.between(lease, Duration.ofSeconds(1), Duration.ofHours(1), "lease");
      return this;
    }

    /**
     * How long an attempt may run; 15 minutes by default. It is then interrupted and fenced, and
     * counts as failed.
     */
    public Builder<J> timeout(Duration timeout) {
      this.timeout = Arguments.between(timeout, MILLISECOND, MAX_DELAY, "timeout");
      return this;
    }

    /**
     * The clock for delays, backoffs and the age; the system's by default. A delay is as exact as
     * the clocks of the producer and the worker agree. Leases, fencing and ordering keys do not
     * depend on it.
     */
    public Builder<J> clock(InstantSource clock) {
      this.clock = Arguments.notNull(clock, "clock");
      return this;
    }

    /** See {@link Table.Builder#added}. */
    public Builder<J> added(String field, @Nullable Object defaultValue) {
      binder.added(field, defaultValue);
      return this;
    }

    /** See {@link Table.Builder#renamed}. */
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
      return Arguments.notNull(kv, "kv").withTimeout(wait).transact(tx -> register(kv, tx));
    }

    private WorkQueue<J> register(ReplicatedKv kv, Transaction tx) {
      // An enqueue does not read the schema, so it goes on after all keys were deleted.
      Schema schema = Schema.readOrCreate(tx, name, "queue", () -> QueueStore.isInUse(tx, name));
      Binding.OfRecord binding = binder.bind(schema.row);
      schema.fix(
          "order",
          isOrdered ? "by key" : "none",
          "call orderedBy in all definitions of a queue or in none");
      QueueSettings settings =
          new QueueSettings(maxAttempts, firstBackoff, maxBackoff, lease, timeout, clock);
      return new WorkQueue<>(
          new QueueStore(kv, name, settings),
          new RowCodec<>(name, type, binding),
          schema.reread(schema.writeIfChanged(tx)),
          orderingKey,
          null);
    }
  }
}
