// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Commit;
import io.kvorum.api.LargeValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.history.Latin;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Streams and long puts that overwrite two keys. A read finds a whole value, which was neither
 * refused nor overwritten before the read began.
 */
final class LargeValues implements Workload {

  private static final int MAX_WRITES = 100;

  /** A length is the value's number and a multiple of this: from chunks in the log to 3 blobs. */
  private static final int STEP_BYTES = 1_500;

  private final Load load;
  private final List<Overwrites> keys;
  private int writes;

  LargeValues(Load load) {
    this.load = load;
    // Megabytes in each checkpoint would take most of a seed's time.
    load.kernel.setConstant("LargeWrite.CHUNK_BYTES", 20);
    load.kernel.setConstant("BlobWrite.SHORT_BYTES", 500);
    load.kernel.setConstant("BlobStore.BLOB_BYTES in BlobWrite", 2_000);
    // Callers then take 1,000 bytes of a further group's 2 MiB for a value, and stage longer ones.
    load.kernel.setConstant("WriteLimits.COMMAND_SLACK_BYTES", (2 << 20) - 1_000);
    load.kernel.setConstant("LargeWrite.CHUNK_BYTES in StagedWrite", 20);
    load.kernel.countCalls("load: steps of staged writes", "StagedWrite.send");
    this.keys = List.of(new Overwrites(load, "large/0"), new Overwrites(load, "large/1"));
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
    } else {
      read(session, key, load.random.nextBoolean());
    }
  }

  @Override
  public void judge(Session session) {
    keys.forEach(key -> read(session, key, true));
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
                Commit unused = session.kv().putStream(Latin.bytes(key.name), failing);
                return false;
              } catch (UncheckedIOException e) {
                return true;
              }
            });
    load.check(isRefused, () -> "half of a stream is committed as " + key.name);
  }

  private void read(Session session, Overwrites key, boolean toItsEnd) {
    key.read(() -> session.guarded("openStream", () -> numberAt(session.kv(), key.name, toItsEnd)));
  }

  private static int numberAt(ReplicatedKv kv, String key, boolean toItsEnd) {
    try (LargeValue value = kv.openStream(Latin.bytes(key))) {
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
