// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.GeneratedValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One writer that records each call, in order. It writes new keys into two groups: puts, writes
 * over both groups, and large values.
 */
final class RecordedLoad implements AutoCloseable {

  static final String FIRST = "users/";
  static final String FURTHER = "orders/";

  private static final int LARGE_BYTES = 5 << 20; // two blobs
  private static final long LARGE_NANOS = TimeUnit.SECONDS.toNanos(20);
  private static final long PACE_MILLIS = 250;

  /** A call; its commit is null if it was not acknowledged. Each key is its own small value. */
  record Write(List<String> keys, boolean isLarge, @Nullable Commit commit) {

    boolean isOnlyIn(String prefix) {
      return keys.size() == 1 && keys.get(0).startsWith(prefix);
    }
  }

  private final ReplicatedKv kv;
  private final String name;
  private final List<Write> writes = new CopyOnWriteArrayList<>();
  private final CountDownLatch closing = new CountDownLatch(1);
  private final CompletableFuture<Void> end;

  RecordedLoad(ReplicatedKv kv, String name) {
    this.kv = kv;
    this.name = name;
    this.end = CompletableFuture.runAsync(this::run, task -> new Thread(task, "load").start());
  }

  private void run() {
    long largeNanos = System.nanoTime();
    for (int round = 0; !hasClosed(); round++) {
      String key = name + "/" + round;
      write(false, FIRST + key, FURTHER + key);
      write(false, FIRST + key + "/alone");
      write(false, FURTHER + key + "/alone");
      if (System.nanoTime() - largeNanos >= 0) {
        write(true, FIRST + key + "/large");
        write(true, FURTHER + key + "/large");
        largeNanos = System.nanoTime() + LARGE_NANOS;
      }
    }
  }

  private boolean hasClosed() {
    try {
      return closing.await(PACE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void write(boolean isLarge, String... keys) {
    if (closing.getCount() == 0) {
      return;
    }
    List<Mutation> puts = new ArrayList<>();
    for (String key : keys) {
      puts.add(Mutation.put(bytes(key), bytes(key)));
    }
    Commit commit;
    try {
      commit = isLarge ? kv.putStream(bytes(keys[0]), large(keys[0]).stream()) : kv.write(puts);
    } catch (KvException e) {
      commit = null;
    }
    writes.add(new Write(List.of(keys), isLarge, commit));
  }

  /** The calls that have ended. */
  List<Write> writes() {
    return List.copyOf(writes);
  }

  long acknowledged() {
    return writes.stream().filter(write -> write.commit() != null).count();
  }

  /** The keys of a store. Fails if one has another value than the load gives it. */
  static Set<String> read(ReplicatedKv kv) {
    Set<String> keys = new HashSet<>();
    for (var entry : kv.withTimeout(Duration.ofMinutes(1)).scan(KeyRange.all(), 100_000)) {
      String key = new String(entry.key(), UTF_8);
      keys.add(key);
      if (!key.endsWith("/large")) {
        assertThat(entry.value()).isEqualTo(entry.key());
      }
    }
    return keys;
  }

  /** Fails unless the large value of this key has all its bytes. */
  static void checkLarge(ReplicatedKv kv, String key) throws IOException {
    try (LargeValue value = kv.withTimeout(Duration.ofMinutes(1)).openStream(bytes(key))) {
      large(key).check(Objects.requireNonNull(value, key));
    }
  }

  private static GeneratedValue large(String key) {
    return new GeneratedValue(key.hashCode(), LARGE_BYTES);
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  /** Returns when the last call has ended. */
  @Override
  public void close() {
    closing.countDown();
    end.orTimeout(2, TimeUnit.MINUTES).join();
  }
}
