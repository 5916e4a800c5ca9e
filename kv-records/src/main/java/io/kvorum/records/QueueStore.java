// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.internal.DefaultRead;
import io.kvorum.records.internal.Json;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a queue, and every transition of a job. Thread-safe.
 *
 * <p>Invariants: (1) a job has exactly one ticket, and a transaction moves it only after reading
 * it; (2) the jobs of an ordering key form a linked list, and all but the first have their ticket
 * in the link of their predecessor; (3) a process with claims has a worker record; (4) the counters
 * add up to the numbers of payloads and of dead letters.
 */
final class QueueStore {

  /** Jobs in one transaction. With the longest payloads, they still fit one write. */
  static final int BATCH = 128;

  static final int MAX_PAYLOAD_BYTES = 64 * 1024;

  // Workers watch the keys below LIVE, which hold no payloads.
  static final String LIVE = "live/";
  static final String READY = LIVE + "ready/";
  static final String LATER = LIVE + "later/";
  static final String WORKER = LIVE + "worker/";
  private static final String JOB = "job/";
  private static final String CLAIM = "claim/";
  private static final String NEXT = "next/";
  private static final String TAIL = "tail/";
  private static final String DEAD = "dead/";
  private static final String COUNT = "count/";

  private static final int MAX_ERROR_CHARS = 1000;

  /** How far a job's time may lie before its commit without being missed by the age. */
  private static final long LATE_MILLIS = 10_000;

  /** A transaction over several groups locks the counter that it adds to, so there are many. */
  private static final ThreadLocal<Integer> STRIPE =
      ThreadLocal.withInitial(() -> ThreadLocalRandom.current().nextInt(64));

  /**
   * The right of one process to run a job.
   *
   * @param slot the key of the claim. A process reuses its slots, so they leave few tombstones
   * @param round tells this claim from the others that the slot has held
   */
  record Claim(String worker, int slot, long round) {}

  /** A claim that has succeeded. A payload that was deleted from outside the queue is empty. */
  record Claimed(Claim claim, Ticket ticket, byte[] payload) {}

  enum Outcome {
    DONE,
    FAILED,
    /** The job goes back without counting an attempt. */
    RELEASED
  }

  record Settlement(Claim claim, Outcome outcome, String error) {
    static Settlement release(Claim claim) {
      return new Settlement(claim, Outcome.RELEASED, "");
    }
  }

  final ReplicatedKv kv;
  final String name;
  final QueueSettings settings;
  final KvMap<String, byte[]> payloads;
  final KvMap<String, Map<String, Object>> deadLetters;

  /** Keeps the jobs that a process enqueues within one millisecond in their order. */
  private final AtomicInteger sequence = new AtomicInteger();

  /** Where the search for the oldest job begins. The keys before it are tombstones. */
  private volatile long oldestMillis;

  QueueStore(ReplicatedKv kv, String name, QueueSettings settings) {
    this.kv = kv;
    this.name = name;
    this.settings = settings;
    payloads = kv.map(name + "/" + JOB, Codec.utf8(), Codec.bytes());
    deadLetters = kv.map(name + "/" + DEAD, Codec.utf8(), Codec.of(Json::bytes, Json::parse));
  }

  /** Whether producers or workers have written under this name. */
  static boolean isInUse(Transaction tx, String name) {
    return Stream.of(COUNT + JOB, WORKER)
        .map(path -> KeyRange.prefix((name + "/" + path).getBytes(UTF_8)))
        .anyMatch(keys -> !tx.scan(keys, 1).isEmpty());
  }

  String newId() {
    byte[] random = Codec.uuid().encode(UUID.randomUUID());
    return HexFormat.of()
        .formatHex(ByteBuffer.wrap(random).putInt(sequence.getAndIncrement()).array());
  }

  long nowMillis() {
    return settings.clock().millis();
  }

  byte[] key(String path) {
    return (name + "/" + path).getBytes(UTF_8);
  }

  KeyRange range(String prefix) {
    return KeyRange.prefix(key(prefix));
  }

  String path(byte[] key) {
    return new String(key, name.length() + 1, key.length - name.length() - 1, UTF_8);
  }

  /* A body may catch the exception at a transaction's size limit, and commit what has fitted. */
  void enqueue(Transaction tx, Ticket ticket, byte[] payload) {
    byte[] tailKey = ticket.orderingKey() == null ? null : key(TAIL + ticket.orderingKey());
    byte[] tail = tailKey == null ? null : tx.get(tailKey);
    byte[] ticketKey = tail == null ? laneKey(ticket) : key(NEXT + new String(tail, UTF_8));
    List<Runnable> undo = new ArrayList<>();
    try {
      payloads.in(tx).put(ticket.position(), payload);
      undo.add(() -> tx.delete(payloadKey(ticket)));
      tx.put(ticketKey, ticket.bytes());
      undo.add(() -> tx.delete(ticketKey));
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

  /**
   * Writes or deletes the record of a process. The read makes sure that an earlier round, whose
   * outcome is unknown, cannot commit after this one.
   *
   * @return whether the record existed
   */
  boolean heartbeat(Transaction tx, String worker, long round, boolean isLeaving) {
    byte[] key = key(WORKER + worker);
    boolean existed = tx.exists(key);
    if (isLeaving) {
      tx.delete(key);
    } else {
      tx.put(key, (settings.lease().toMillis() + " " + round).getBytes(UTF_8));
    }
    return existed;
  }

  static long leaseMillisOf(byte[] heartbeat) {
    return Long.parseLong(new String(heartbeat, UTF_8).split(" ", 2)[0]);
  }

  /** Claims the tickets at these paths, except those that another process has taken. */
  List<Claimed> claim(Transaction tx, Map<String, Claim> wanted) {
    Map<Claim, Ticket> tickets = new LinkedHashMap<>();
    for (KeyValue found : getAll(tx, wanted.keySet().stream().map(this::key))) {
      Claim claim = requireNonNull(wanted.get(path(found.key())));
      Ticket ticket = Ticket.parse(found.value());
      tx.delete(found.key());
      tx.put(claimKey(claim), (claim.round() + " " + ticket.text()).getBytes(UTF_8));
      tickets.put(claim, ticket);
    }
    Values found = new Values(getAll(tx, tickets.values().stream().map(this::payloadKey)));
    List<Claimed> claimed = new ArrayList<>();
    tickets.forEach(
        (claim, ticket) ->
            claimed.add(new Claimed(claim, ticket, orEmpty(found.get(payloadKey(ticket))))));
    return claimed;
  }

  /** Ends those of the claims that still hold, and returns their number. This is the fence. */
  int settle(Transaction tx, List<Settlement> settlements) {
    Values claims =
        new Values(getAll(tx, settlements.stream().map(each -> claimKey(each.claim()))));
    List<Ticket> done = new ArrayList<>();
    int held = 0;
    for (Settlement settlement : settlements) {
      byte[] key = claimKey(settlement.claim());
      String[] claim = new String(orEmpty(claims.get(key)), UTF_8).split(" ", 2);
      if (claim[0].equals(Long.toString(settlement.claim().round()))) {
        held++;
        tx.delete(key);
        Ticket ticket = Ticket.parse(claim[1]);
        switch (settlement.outcome()) {
          case DONE -> done.add(ticket);
          case FAILED -> fail(tx, ticket.failed(), settlement.error(), settings.maxAttempts());
          case RELEASED -> tx.put(laneKey(ticket), ticket.bytes());
        }
      }
    }
    done.forEach(ticket -> tx.delete(payloadKey(ticket)));
    count(tx, JOB, -done.size());
    admitSuccessors(tx, done);
    return held;
  }

  /**
   * Takes a batch of jobs from a process whose record still has this heartbeat.
   *
   * @return whether more jobs may be left
   */
  boolean reclaim(Transaction tx, String worker, byte[] heartbeat) {
    if (!Arrays.equals(tx.get(key(WORKER + worker)), heartbeat)) {
      return false;
    }
    List<KeyValue> claims = tx.scan(range(CLAIM + worker + "/"), BATCH);
    for (KeyValue claim : claims) {
      tx.delete(claim.key());
      Ticket lost = Ticket.parse(new String(claim.value(), UTF_8).split(" ", 2)[1]);
      // The job may not have started, so it gets one attempt more.
      fail(tx, lost.failed(), "its worker was lost", settings.maxAttempts() + 1L);
    }
    if (claims.size() < BATCH) {
      tx.delete(key(WORKER + worker));
    }
    return claims.size() == BATCH;
  }

  private void fail(Transaction tx, Ticket ticket, String error, long maxFailures) {
    if (ticket.failures() < maxFailures || !bury(tx, ticket, error)) {
      long due = nowMillis() + settings.backoffMillis(ticket.failures());
      tx.put(key(LATER + Ticket.position(due, ticket.id())), ticket.bytes());
    }
  }

  /** Makes a job a dead letter. Returns false if the store does not take so long a value. */
  private boolean bury(Transaction tx, Ticket ticket, String error) {
    byte[] shortError =
        error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS)).getBytes(UTF_8);
    Map<String, Object> letter = new LinkedHashMap<>();
    letter.put("ticket", ticket.text());
    letter.put("failedAt", Instant.ofEpochMilli(nowMillis()).toString());
    letter.put("error", new String(shortError, UTF_8)); // without unpaired surrogates
    letter.put("payload", Base64.getEncoder().encodeToString(orEmpty(tx.get(payloadKey(ticket)))));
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

  static <J> WorkQueue.DeadLetter<J> toDeadLetter(Map<String, Object> letter, Codec<J> codec) {
    return new WorkQueue.DeadLetter<>(
        ticketOf(letter),
        Instant.parse(Json.string(letter.get("failedAt"))),
        Json.string(letter.get("error")),
        payloadOf(letter),
        codec);
  }

  /** Runs a dead letter again, or discards it. */
  boolean resolve(Transaction tx, String id, boolean runsAgain) {
    Map<String, Object> letter = deadLetters.in(tx).get(id);
    if (letter == null) {
      return false;
    }
    Ticket ticket = new Ticket(id, nowMillis(), false, 0, ticketOf(letter).orderingKey());
    List<byte[]> keys = new ArrayList<>(List.of(key(DEAD + id), counterKey(DEAD)));
    if (runsAgain) {
      keys.addAll(List.of(payloadKey(ticket), laneKey(ticket)));
    } else if (ticket.orderingKey() != null) {
      byte[] successor = tx.get(key(NEXT + id));
      keys.add(key(NEXT + id));
      keys.add(
          successor == null ? key(TAIL + ticket.orderingKey()) : laneKey(Ticket.parse(successor)));
    }
    deadLetters.in(tx).put(id, letter); // a guard takes its room here
    allOrNothing(
        tx,
        keys,
        () -> {
          deadLetters.in(tx).remove(id);
          count(tx, DEAD, -1);
          if (runsAgain) {
            tx.put(payloadKey(ticket), payloadOf(letter));
            tx.put(laneKey(ticket), ticket.bytes());
            count(tx, JOB, 1);
          } else {
            admitSuccessors(tx, List.of(ticket));
          }
        });
    return true;
  }

  /* Restores the keys if the writes reach the size limit. Rewriting them first reserves the room. */
  private static void allOrNothing(Transaction tx, List<byte[]> keys, Runnable writes) {
    Values before = new Values(tx.getAll(keys));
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
  private void admitSuccessors(Transaction tx, List<Ticket> ended) {
    List<Ticket> ordered = ended.stream().filter(ticket -> ticket.orderingKey() != null).toList();
    Values links = new Values(getAll(tx, ordered.stream().map(ticket -> key(NEXT + ticket.id()))));
    for (Ticket ticket : ordered) {
      byte[] link = key(NEXT + ticket.id());
      byte[] successor = links.get(link);
      if (successor == null) {
        tx.delete(key(TAIL + ticket.orderingKey()));
      } else {
        tx.delete(link);
        tx.put(laneKey(Ticket.parse(successor)), successor);
      }
    }
  }

  WorkQueue.Statistics statistics() {
    long now = nowMillis();
    long searchFrom = oldestMillis;
    ReadOptions snapshot = ReadOptions.at(kv.readTimestamp(range(""), DefaultRead.OPTIONS));
    long depth = sum(JOB, snapshot);
    long oldest = now;
    if (depth > 0) {
      oldest =
          Math.min(now, firstDue(searchFrom, snapshot).or(() -> firstDue(0, snapshot)).orElse(now));
    }
    oldestMillis = oldest - LATE_MILLIS;
    return new WorkQueue.Statistics(depth, sum(DEAD, snapshot), Duration.ofMillis(now - oldest));
  }

  private Optional<Long> firstDue(long fromMillis, ReadOptions snapshot) {
    KeyRange jobs = KeyRange.of(key(JOB + Ticket.position(fromMillis, "")), range(JOB).end());
    return kv.scan(jobs, 1, snapshot).stream()
        .findFirst()
        .map(job -> Ticket.millisOf(path(job.key()).substring(JOB.length())));
  }

  private long sum(String counter, ReadOptions snapshot) {
    return kv.scan(range(COUNT + counter), Integer.MAX_VALUE, snapshot).stream()
        .mapToLong(stripe -> Codec.int64().decode(stripe.value()))
        .sum();
  }

  private void count(Transaction tx, String counter, int delta) {
    if (delta != 0) {
      tx.update(Update.add(counterKey(counter), delta));
    }
  }

  private byte[] counterKey(String counter) {
    return key(COUNT + counter + STRIPE.get());
  }

  byte[] claimKey(Claim claim) {
    return key(CLAIM + claim.worker() + "/" + claim.slot());
  }

  byte[] payloadKey(Ticket ticket) {
    return key(JOB + ticket.position());
  }

  /* A job without a delay is ready whatever its time says, so a wrong clock cannot hold it up. */
  private byte[] laneKey(Ticket ticket) {
    return key((ticket.isDelayed() ? LATER : READY) + ticket.position());
  }

  private static Ticket ticketOf(Map<String, Object> letter) {
    return Ticket.parse(Json.string(letter.get("ticket")));
  }

  private static byte[] payloadOf(Map<String, Object> letter) {
    return Base64.getDecoder().decode(Json.string(letter.get("payload")));
  }

  private static List<KeyValue> getAll(Transaction tx, Stream<byte[]> keys) {
    List<byte[]> all = keys.toList();
    return all.isEmpty() ? List.of() : tx.getAll(all);
  }

  private static byte[] orEmpty(byte @Nullable [] bytes) {
    return bytes == null ? new byte[0] : bytes;
  }
}
