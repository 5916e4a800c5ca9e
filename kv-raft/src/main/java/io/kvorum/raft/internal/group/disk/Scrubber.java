// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Verifies all files of a node, one after the other, round after round. Thread-safe. */
public final class Scrubber implements AutoCloseable {

  private static final long BYTES_PER_SECOND = 8L << 20;

  private final Scheduler scheduler;
  private final Worker worker;

  /** A shorter file costs the disk as much as one of this length. */
  private static final long MIN_BYTES = 64L << 10;

  /** The pause after a round is this multiple of the round's duration, within bounds. */
  private static final int PAUSES = 20;

  private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long MAX_PAUSE_NANOS = TimeUnit.DAYS.toNanos(1);

  /** The owner of some files. */
  public interface Owner {
    /**
     * A check for each file. The check reads the file, acts on damage, and returns the bytes read.
     */
    List<LongSupplier> checks() throws IOException;
  }

  private final Set<Owner> owners = new CopyOnWriteArraySet<>();

  // Confined to the running step; there is one step at a time.
  private final Deque<Owner> round = new ArrayDeque<>();
  private final Deque<LongSupplier> checks = new ArrayDeque<>();
  private long roundNanos;

  /** Begins with the blobs of large values. */
  public static Scrubber start(Scheduler scheduler, BlobStore store) {
    Scrubber scrubber = new Scrubber(scheduler);
    scrubber.add(() ->
        store.find(hash -> true).stream()
            .<LongSupplier>map(hash -> () -> store.verify(hash))
            .toList());
    scrubber.worker.startAfter(MIN_PAUSE_NANOS);
    return scrubber;
  }

  Scrubber(Scheduler scheduler) {
    this.scheduler = scheduler;
    this.worker = scheduler.worker(this::run);
  }

  void add(Owner owner) {
    owners.add(owner);
  }

  void remove(Owner owner) {
    owners.remove(owner);
  }

  private void run() {
    worker.startAfter(step());
  }

  /** Waits for the file that is being verified. */
  @Override
  public void close() {
    worker.close();
  }

  /** Verifies the next file; returns the pause before the next step, in nanoseconds. */
  long step() {
    if (round.isEmpty() && checks.isEmpty()) {
      round.addAll(shuffled(owners));
      roundNanos = 0;
    }
    long bytes = 0;
    try {
      while (checks.isEmpty() && !round.isEmpty()) {
        checks.addAll(shuffled(round.remove().checks()));
      }
      bytes = checks.isEmpty() ? 0 : checks.remove().getAsLong();
    } catch (IOException | RuntimeException e) { // a group has closed or stopped meanwhile
      scheduler.reportStep(e);
    }
    long nanos = (long) (1e9 * Math.max(bytes, MIN_BYTES) / BYTES_PER_SECOND);
    roundNanos += nanos;
    return round.isEmpty() && checks.isEmpty()
        ? Math.max(MIN_PAUSE_NANOS, Math.min(PAUSES * roundNanos, MAX_PAUSE_NANOS))
        : nanos;
  }

  /* A node that restarts before the end of each round still comes to every file. */
  private <T> List<T> shuffled(Collection<T> all) {
    List<T> list = new ArrayList<>(all);
    Collections.shuffle(list, new Random(scheduler.random().nextLong()));
    return list;
  }
}
