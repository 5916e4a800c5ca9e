// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.testkit.history.RecordingKv;
import io.kvorum.testkit.history.ScriptedTransaction;
import io.kvorum.testkit.history.ScriptedTransaction.Scan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes, prefix deletes, transactions, and reads of several kinds, on so few keys that they
 * collide. The seed decides which call comes next.
 */
final class RandomClient implements Client {

  static final int KEYS = 8;

  private static final Duration MAX_AGE = Duration.ofMillis(300);

  private final RecordingKv kv;
  private final String prefix;
  private final Random random;
  private final AtomicLong values;

  private long newest; // the timestamp of its last commit

  /**
   * @param prefix the prefix of all keys of this client
   * @param values so that every value is written once only
   */
  RandomClient(RecordingKv kv, String prefix, Random random, AtomicLong values) {
    this.kv = kv;
    this.prefix = prefix;
    this.random = random;
    this.values = values;
  }

  /** All keys of the client with this prefix. */
  static KeyRange range(String prefix) {
    return KeyRange.prefix(bytes(prefix));
  }

  @Override
  public boolean call() {
    int kind = random.nextInt(24);
    if (kind < 5) {
      newest = kv.put(key(), value()).timestamp();
    } else if (kind < 6) {
      newest = kv.delete(key()).timestamp();
    } else if (kind < 8) {
      newest =
          kv.write(
                  List.of(
                      Mutation.put(key(), value()),
                      Mutation.put(key(), value()),
                      Mutation.delete(key())))
              .timestamp();
    } else if (kind == 8 && random.nextInt(4) == 0) {
      newest = kv.deletePrefix(bytes(prefix + "a")).timestamp();
    } else if (kind < 13) {
      return kv.transact(transaction()).commit() != null;
    } else if (kind < 20) {
      var _ = kv.get(key(), read());
      return false;
    } else {
      var _ = kv.scan(range(prefix), 1 + random.nextInt(KEYS), read());
      return false;
    }
    return true;
  }

  /** Reads and writes of different keys, so that two of them can be skewed against each other. */
  private ScriptedTransaction transaction() {
    List<byte[]> reads = new ArrayList<>(List.of(key()));
    if (random.nextBoolean()) {
      reads.add(key());
    }
    List<Scan> scans =
        random.nextInt(3) == 0
            ? List.of(new Scan(range(prefix + "a"), 1 + random.nextInt(KEYS)))
            : List.of();
    List<Mutation> writes = new ArrayList<>();
    if (random.nextInt(5) != 0) { // else it only reads
      writes.add(Mutation.put(key(), value()));
      if (random.nextInt(3) == 0) {
        writes.add(Mutation.delete(key()));
      }
    }
    return new ScriptedTransaction(reads, scans, writes);
  }

  private ReadOptions read() {
    return switch (random.nextInt(8)) {
      case 0 -> ReadOptions.atLeast(newest);
      case 1 -> ReadOptions.at(newest);
      case 2 -> ReadOptions.stale(MAX_AGE);
      case 3, 4, 5 -> ReadOptions.lease();
      default -> ReadOptions.linearizable();
    };
  }

  private byte[] value() {
    return bytes("v" + values.incrementAndGet());
  }

  private byte[] key() {
    int key = random.nextInt(KEYS);
    return bytes(prefix + (key < KEYS / 2 ? "a" : "b") + key);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
