// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.testkit.history.Latin;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Scans inside and outside pending writes. A transaction scans one of a few streams for its
 * version, and writes the next version under any key of that stream. Most also take an offset from
 * one counter, so they share turns. The others change a stream without a turn. If a commit fails to
 * check its range, two transactions write the same version.
 *
 * <p>A call sees no pending writes once a run has scanned one. So some calls choose another stream
 * in each run, and their scans meet such writes.
 */
final class Appends implements Workload {

  private static final int STREAMS = 4;
  private static final int KEYS = 8;
  private static final byte[] OFFSET = Latin.bytes("append/offset");

  /** A longer queue would outlast a quiet call's bound. */
  private static final int MAX_OPEN = 12;

  private final Load load;
  private final Slots slots = new Slots(MAX_OPEN);
  private final Set<String> taken = new HashSet<>();

  /** The highest version of each stream that was acknowledged. */
  private final long[] versions = new long[STREAMS];

  /**
   * @param offset 0 if none was taken
   * @param count of the stream's appends, if it was read; else the version
   */
  private record Appended(int stream, long version, long offset, long count) {}

  Appends(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("append/", "append/2/", "append/offset", "append0");
  }

  @Override
  public void act(Session session) {
    slots.offer(() -> append(session, load.random.nextInt(STREAMS), load.random.nextInt(2)));
  }

  @Override
  public void judge(Session session) {
    for (int stream = 0; stream < STREAMS; stream++) {
      append(session, stream, 0);
    }
  }

  /**
   * @param step how many streams further each new run of the body goes
   */
  private void append(Session session, int first, int step) {
    long[] before = versions.clone();
    int[] runs = new int[1];
    long script = load.random.nextLong();
    ReplicatedKv store = session.kv();
    Function<Transaction, Appended> body =
        tx -> run(tx, store, (first + step * runs[0]++) % STREAMS, new Random(script));
    Appended done = session.call("transact", kv -> kv.transact(body));
    int stream = done.stream();
    long least = before[stream];
    String version = "version " + done.version() + " of stream " + stream;
    load.check(done.version() > least, () -> version + " follows version " + least);
    load.check(taken.add(version), () -> "two transactions have written " + version);
    load.check(done.count() == done.version(), () -> version + " is append " + done.count());
    load.check(
        done.offset() == 0 || taken.add("offset " + done.offset()),
        () -> "two transactions have taken offset " + done.offset());
    versions[stream] = Math.max(versions[stream], done.version());
  }

  private static Appended run(Transaction tx, ReplicatedKv store, int stream, Random random) {
    long offset = random.nextInt(4) == 0 ? 0 : number(tx.get(OFFSET)) + 1;
    if (offset != 0) {
      tx.put(OFFSET, Codec.int64().encode(offset));
    }
    KeyRange range = KeyRange.prefix(Latin.bytes("append/" + stream + "/"));
    var entries =
        switch (random.nextInt(3)) {
          case 0 -> tx.scan(range, KEYS + 1);
          case 1 -> tx.reverseScan(range, KEYS + 1);
          default -> store.entries(range).in(tx).stream().toList();
        };
    long version = entries.stream().mapToLong(entry -> number(entry.value())).max().orElse(0) + 1;
    tx.put(
        Latin.bytes("append/" + stream + "/" + random.nextInt(KEYS)),
        Codec.int64().encode(version));
    // Unless the body reads the count, the log adds to it.
    byte[] count = Latin.bytes("append/count" + stream);
    tx.update(Update.add(count, 1));
    return new Appended(
        stream, version, offset, random.nextInt(4) == 0 ? number(tx.get(count)) : version);
  }

  private static long number(byte @Nullable [] value) {
    return value == null ? 0 : Codec.int64().decode(value);
  }
}
