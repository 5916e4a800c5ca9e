// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer;

import io.kvorum.api.Commit;
import io.kvorum.api.Mutation;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.data.Written;
import io.kvorum.fsm.interpret.LogTime;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Writes many entries, many in a commit, and some commits at a time. Of entries with the same key
 * the last one stays. One thread.
 */
final class Loading implements EntryVisitor {

  private static final int BATCH_ENTRIES = 1_000;
  private static final int BATCH_BYTES = 1 << 20;
  private static final int MAX_UNDER_WAY = 4;

  /** A replica takes a timestamp some 800 years ahead for nanoseconds, and refuses it. */
  private static final long FAR_MILLIS = Duration.ofDays(500 * 365).toMillis();

  /** A commit that is not known to be durable yet. */
  private record Sent(Set<ByteBuffer> keys, CompletableFuture<Commit> write) {}

  private final KeySpace keys;
  private final Deque<Sent> underWay = new ArrayDeque<>();
  private Map<ByteBuffer, Mutation.Put> batch = new LinkedHashMap<>();
  private int batchBytes;
  private long written;
  private long expired;

  Loading(KeySpace keys) {
    this.keys = keys;
  }

  @Override
  public void visit(Mutation.Put entry, Place place) {
    int bytes = entry.key().length + entry.value().length;
    if (batch.size() == BATCH_ENTRIES || batchBytes + bytes > BATCH_BYTES) {
      send();
    }
    ByteBuffer key = ByteBuffer.wrap(entry.key());
    while (underWay.stream().anyMatch(sent -> sent.keys().contains(key))) {
      awaitFirst(); // commits that are under way together have no order
    }
    batch.put(key, entry);
    batchBytes += bytes;
    if (bytes > BATCH_BYTES) {
      finish(); // a long value has a commit of its own, and no second one is held in memory
    }
  }

  private void send() {
    if (underWay.size() == MAX_UNDER_WAY) {
      awaitFirst();
    }
    long now = keys.millis(); // after the wait: a replica refuses an expiry that is long over
    int all = batch.size();
    batch.values().removeIf(put -> put.expireAt() != 0 && millisLeft(put, now) <= 0);
    expired += all - batch.size();
    if (!batch.isEmpty()) {
      List<Mutation> puts = batch.values().stream().map(put -> accepted(put, now)).toList();
      underWay.add(new Sent(batch.keySet(), keys.write(puts)));
    }
    batch = new LinkedHashMap<>();
    batchBytes = 0;
  }

  private static long millisLeft(Mutation.Put put, long now) {
    return LogTime.millisOf(put.expireAt()) - now;
  }

  private static Mutation accepted(Mutation.Put put, long now) {
    long left = millisLeft(put, now);
    return left > FAR_MILLIS ? new Mutation.Put(put.key(), put.value(), 0, left) : put;
  }

  private void awaitFirst() {
    Sent first = underWay.remove();
    Commit unused = Written.await(first.write());
    written += first.keys().size();
  }

  /** Writes the rest, and waits until everything is durable. */
  void finish() {
    send();
    while (!underWay.isEmpty()) {
      awaitFirst();
    }
  }

  /** After a failure: waits for the commits that are still under way, and counts them, too. */
  long settle() {
    while (!underWay.isEmpty()) {
      try {
        awaitFirst();
      } catch (RuntimeException e) {
        // The first failure is told; this only asks what is there.
      }
    }
    return written;
  }

  /** How many entries it has left out, because their time was over. */
  long expired() {
    return expired;
  }

  /** How many entries are known to be durable. */
  long written() {
    return written;
  }
}
