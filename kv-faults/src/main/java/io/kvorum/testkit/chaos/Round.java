// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.testkit.history.BasicKv;
import io.kvorum.testkit.history.History;
import io.kvorum.testkit.history.HistoryRecorder;
import io.kvorum.testkit.history.RecordingKv;
import io.kvorum.testkit.process.ProcessCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that work on the group for a while, on keys of their own, and the check of their
 * observations. A broken promise is reported by an AssertionError.
 */
final class Round implements AutoCloseable {

  /** The key that a round writes before its watches begin, with an empty value. */
  static final String FIRST = "first";

  private static final int WRITERS = 5;
  private static final int WATCHES = 2;
  private static final int CLIENTS = WRITERS + WATCHES + 7;
  private static final long REST_MILLIS = 400;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The timeout of a call while no fault is active. */
  static final Duration CALM = Duration.ofSeconds(30);

  private final ProcessCluster cluster;
  private final String prefix;
  private final Random seeds;
  private final Pauses pauses;

  private final HistoryRecorder recorder = new HistoryRecorder();
  private final Clients clients;
  private final List<RovingWatch> watches = new ArrayList<>();
  private final Uploads uploads;
  private final Mirrors mirrors;
  private final GuardedCounter counter;
  private final boolean sharded;

  /**
   * @param number of the round, for the names of its keys
   * @param callsPerSecond at most, of all clients together
   * @param sharded whether the store has several groups, all of which wait for a read of the
   *     accounts
   */
  Round(
      ProcessCluster cluster,
      int number,
      long seed,
      int callsPerSecond,
      Pauses pauses,
      boolean sharded) {
    this.cluster = cluster;
    this.prefix = "round" + number + "/";
    this.seeds = new Random(seed + number);
    this.pauses = pauses;

    this.sharded = sharded;
    this.clients = new Clients(CLIENTS, callsPerSecond, pauses);
    this.uploads = new Uploads(prefix + "large/", replicas(), random());
    this.mirrors = new Mirrors(prefix, replicas());
    this.counter = new GuardedCounter(prefix + "guarded/");
  }

  /** Starts the clients. */
  void begin() {
    RecordingKv first = recording("first", cluster.awaitLeader());
    long start = first.put((history() + FIRST).getBytes(UTF_8), new byte[0]).timestamp();
    AtomicLong values = new AtomicLong();
    pauses.rest();
    for (int i = 0; i < WRITERS; i++) {
      Replicas replicas = replicas();
      RecordingKv kv = new RecordingKv(recorder, "c" + i, replicas::kv);
      clients.begin(new RandomClient(kv, history(), random(), values));
    }
    KeyRange range = RandomClient.range(history());
    for (int i = 0; i < WATCHES; i++) {
      RovingWatch watch =
          new RovingWatch(
              cluster,
              replicas(),
              range,
              start,
              random(),
              recorder.watch("w" + i, history(), history() + "~", start));
      watches.add(watch);
      clients.begin(watch);
    }
    clients.begin(new Transfers(replicas(), random()), sharded ? REST_MILLIS : 0);
    clients.begin(new Expiring(prefix + "expires/", replicas(), random()));
    clients.begin(uploads);
    clients.begin(mirrors, REST_MILLIS);
    for (Replicas rival : List.of(replicas(), replicas())) {
      clients.begin(() -> counter.raise(rival), REST_MILLIS);
    }
    Replicas holder = new Replicas(cluster, () -> cluster.ids().get(0), TIMEOUT);
    clients.begin(() -> holder.ask("HOLD", "").isEmpty(), REST_MILLIS);
  }

  /** Adds a client that only reads by lease, so that no write keeps it from a cut-off replica. */
  void addLeaseReader() {
    RecordingKv kv = new RecordingKv(recorder, "lease", replicas()::kv);
    clients.begin(() -> {
      var _ = kv.scan(RandomClient.range(history()), RandomClient.KEYS, ReadOptions.lease());
      return false;
    });
  }

  /** Lets a further client work until the round ends. */
  void add(Client client) {
    clients.begin(client, REST_MILLIS);
  }

  /** Whether a client has seen a broken promise; {@link #end} tells which. */
  boolean isBroken() {
    return clients.isBroken();
  }

  /**
   * Stops the clients and checks the data of all replicas; the group must be complete.
   *
   * @return the history, which is still to be checked
   */
  History end() throws InterruptedException {
    clients.end();
    for (String id : cluster.ids()) {
      // A final read, so that the loss of an acknowledged write shows in the history.
      var _ = recording("end-" + id, id).scan(RandomClient.range(history()), 100);
      Transfers.check(cluster.kv(id, CALM));
      mirrors.check(new Replicas(cluster, () -> id, CALM));
    }
    uploads.checkAll(new Replicas(cluster, random(), CALM));
    long last =
        recording("last", cluster.awaitLeader())
            .put((history() + "last").getBytes(UTF_8), new byte[0])
            .timestamp();
    watches.forEach(watch -> watch.finish(last));
    var _ = cluster.awaitSameHash();
    History history = recorder.history();
    BasicKv kv = cluster.kv(cluster.awaitLeader(), CALM);
    var _ = kv.deletePrefix(prefix.getBytes(UTF_8));
    if (!kv.scan(KeyRange.prefix(prefix.getBytes(UTF_8)), 1, ReadOptions.linearizable())
        .isEmpty()) {
      throw new AssertionError("keys remain under the deleted prefix " + prefix);
    }
    var _ = kv.deletePrefix(ServiceWords.MIRRORED.getBytes(UTF_8));
    return history;
  }

  /** How many large values were acknowledged; after the {@link #end}. */
  int largeValues() {
    return uploads.acknowledged();
  }

  /** How many writes under the contended lock were acknowledged. */
  int guardedWrites() {
    return counter.size();
  }

  /** The history of the clients so far. */
  History soFar() {
    return recorder.history();
  }

  @Override
  public void close() {
    clients.close();
  }

  /* These few keys outlive the round, for restores to be compared with. */
  private String history() {
    return "rounds/" + prefix;
  }

  private RecordingKv recording(String client, String replica) {
    return new RecordingKv(recorder, client, () -> cluster.kv(replica, CALM));
  }

  private Replicas replicas() {
    return new Replicas(cluster, random(), TIMEOUT);
  }

  private Random random() {
    return new Random(seeds.nextLong());
  }
}
