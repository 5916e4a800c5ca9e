// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Commit;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Streams and long puts that overwrite two keys, and transactions that copy them. A read finds a
 * whole value, which was neither refused nor overwritten before the read began.
 */
final class LargeValues implements Workload {

  private static final int MAX_WRITES = 100;

  /** A length is the value's number and a multiple of this: from chunks in the log to 3 blobs. */
  private static final int STEP_BYTES = 1_500;

  /**
   * Megabytes in each checkpoint would take most of a seed's time. With this slack, callers take
   * 1,000 bytes of an additional group's 2 MiB for a value, and stage longer ones.
   */
  private static final SortedMap<String, Integer> SIZES =
      new TreeMap<>(
          Map.of(
              "LargeWrite.CHUNK_BYTES", 20,
              "LargeWrite.CHUNK_BYTES in StagedWrite", 20,
              "BlobWrite.SHORT_BYTES", 500,
              "BlobStore.BLOB_BYTES in BlobWrite", 2_000,
              "WriteLimits.COMMAND_SLACK_BYTES", (2 << 20) - 1_000));

  /** No range begins between a key and its copy, unless the operator balances. */
  private static final String COPY = ".copy";

  private final Load load;
  private final List<Overwrites> keys;
  private int writes;

  LargeValues(Load load) {
    this.load = load;
    SIZES.forEach(load.kernel::setConstant);
    load.kernel.countCalls("load: steps of staged writes", "StagedWrite.send");
    this.keys = List.of(new Overwrites(load, "large/0"), new Overwrites(load, "large/1"));
  }

  static void restoreSizes(Kernel kernel) {
    SIZES.keySet().forEach(size -> kernel.setConstant(size, null));
  }

  @Override
  public List<String> borders() {
    return List.of("large/", "large/1", "large0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    Overwrites key = keys.get(load.random.nextInt(keys.size()));
    if (load.random.nextInt(3) == 0 && writes < MAX_WRITES) {
      writes++;
      key.write(number -> write(session, Latin.bytes(key.name), valueOf(number)));
    } else if (load.random.nextInt(8) == 0) {
      breakOff(session, key);
    } else if (load.random.nextInt(3) == 0 && !load.maySplitAnywhere) {
      copy(session, key);
    } else {
      read(session, key, load.random.nextBoolean());
    }
  }

  @Override
  public void judge(Session session) {
    keys.forEach(key -> read(session, key, true));
    keys.forEach(key -> readCopy(session, key));
  }

  /* The write to the other key's side makes it a commit over groups, if they are apart. */
  private void copy(Session session, Overwrites key) {
    boolean isWide = load.random.nextBoolean();
    Function<Transaction, Integer> body =
        tx -> {
          byte[] copy = Latin.bytes(key.name + COPY);
          if (isWide) {
            keys.forEach(each -> tx.delete(Latin.bytes(each.name + COPY)));
          }
          return tx.copy(Latin.bytes(key.name), copy) ? numberOf(tx.openStream(copy), false) : 0;
        };
    readCopy(session, key);
    key.read(() -> session.call("transact", kv -> kv.transact(body)));
  }

  /* A copy must stay whole when its original is overwritten and collected. */
  private void readCopy(Session session, Overwrites key) {
    var _ = numberAt(session, key.name + COPY, true);
  }

  private Commit write(Session session, byte[] key, GeneratedValue value) {
    if (load.random.nextInt(3) > 0) {
      return session.guarded("putStream", () -> session.kv().putStream(key, value.stream()));
    }
    try (InputStream content = value.stream()) {
      byte[] whole = content.readAllBytes();
      return session.call("put", kv -> kv.put(key, whole));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /* A read would find a number that was never written. */
  private void breakOff(Session session, Overwrites key) {
    InputStream failing =
        new InputStream() {
          private int left = load.oneOf(0, 1, 3) * STEP_BYTES + 2 * MAX_WRITES;

          @Override
          public int read() throws IOException {
            if (left-- <= 0) {
              throw new IOException("the caller's stream fails");
            }
            return 0;
          }

          @Override
          public int read(byte[] into, int offset, int length) throws IOException {
            return length == 0 ? 0 : read() + 1; // the inherited method would hide the exception
          }
        };
    boolean isRefused =
        session.guarded(
            "putStream",
            () -> {
              try {
                var _ = session.kv().putStream(Latin.bytes(key.name), failing);
                return false;
              } catch (UncheckedIOException e) {
                return true;
              }
            });
    load.check(isRefused, () -> "half of a stream is committed as " + key.name);
  }

  private void read(Session session, Overwrites key, boolean toItsEnd) {
    key.read(() -> numberAt(session, key.name, toItsEnd));
  }

  private static int numberAt(Session session, String key, boolean toItsEnd) {
    return session.guarded(
        "openStream", () -> numberOf(session.kv().openStream(Latin.bytes(key)), toItsEnd));
  }

  private static int numberOf(@Nullable LargeValue value, boolean toItsEnd) {
    try (value) {
      int number = value == null ? 0 : (int) value.length() % STEP_BYTES;
      if (value != null && toItsEnd) {
        valueOf(number).check(value);
      }
      return number;
    } catch (IOException e) {
      throw new UnavailableException("a stream was broken off", e);
    }
  }

  private static GeneratedValue valueOf(int number) {
    return new GeneratedValue(number, number + (long) STEP_BYTES * (number % 4));
  }
}
