// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lock of a directory in a bucket: an object that its holder rewrites from time to time.
 * Thread-safe.
 *
 * <p>Invariants: (1) every write of the object is conditional on its ETag, so one holder follows
 * another. (2) A held lease is taken over only when the object is older than the term, by the
 * server's clock, or when this process has closed it. (3) {@link #check} passes only within half a
 * term of the begin of a successful renewal, by both clocks of the holder. No clocks of two hosts
 * are compared.
 */
final class BucketLease implements BackupStorage.Lock {

  private static final Logger LOG = LoggerFactory.getLogger(BucketLease.class);

  static final Duration TERM = Duration.ofSeconds(16);
  private static final long RELIED_ON_NANOS = TERM.toNanos() / 2;
  private static final int RELEASE_ATTEMPTS = 3;
  private static final String FREE = "free\n";

  private final Bucket bucket;
  private final BucketPath directory;
  private final String key;

  private final Scheduler scheduler;
  private final Set<BucketLease> held;
  private final Map<String, String> formerHolders;
  private final String holder;
  private final Worker renewer;

  // Guarded by this.
  private Optional<String> etag = Optional.empty(); // of the object as it was last seen
  private long renewals;

  private volatile HostTime renewed; // when the last successful write began
  private volatile HostTime answered; // and when it ended

  private volatile boolean mayHold; // a write of this holder may have reached the bucket
  private volatile boolean isLost;

  /**
   * @param held has this lease from {@link #take} until {@link #close}
   * @param formerHolders the last closed lease of each key, which an outage may have left
   *     unreleased
   */
  BucketLease(
      Bucket bucket,
      BucketPath directory,
      Scheduler scheduler,
      Set<BucketLease> held,
      Map<String, String> formerHolders) {

    this.bucket = bucket;
    this.directory = directory;
    this.key = directory.prefix() + "LOCK";

    this.scheduler = scheduler;
    this.renewed = scheduler.hostTime();
    this.answered = renewed;
    this.held = held;
    this.formerHolders = formerHolders;
    this.holder = "held " + scheduler.uuid() + " ";
    this.renewer = scheduler.worker("kvorum-s3-lease", this::keepRenewing);
  }

  private static boolean isHeldBy(String holder, Bucket.SmallObject lock) {
    return new String(lock.content(), US_ASCII).startsWith(holder);
  }

  /** Throws StoreLockedException if another writer holds the lease. May be repeated if it fails. */
  synchronized void take() throws IOException {
    Optional<Bucket.SmallObject> old = bucket.readSmall(key);
    if (old.filter(lock -> isHeldBy("held ", lock) && !isHeldBy(holder, lock))
        .filter(lock -> !isHeldBy(formerHolders.getOrDefault(key, holder), lock))
        .filter(lock -> lock.age().get().compareTo(TERM) <= 0)
        .isPresent()) {
      throw inUse();
    }
    renewed = scheduler.hostTime();
    answered = renewed;
    etag = old.map(Bucket.SmallObject::etag);
    mayHold = true;
    if (!write(this::nextContent)) {
      mayHold = false;
      throw inUse();
    }
    answered = scheduler.hostTime();

    held.add(this);
    renewer.start();
  }

  /** Refuses a server that would let two writers hold this lease, or nobody renew it. */
  synchronized void checkConditions() throws IOException {
    if (!bucket.knowsEtagForm()) {
      renew();
    }
    check();
    for (String wrong : new String[] {null, '"' + "0".repeat(32) + '"'}) {
      Optional<String> written = bucket.put(key, nextContent(), wrong);
      if (written.isPresent()) {
        etag = written;
        throw new InvalidArgumentException(
            "the server of "
                + directory
                + " ignores If-Match or If-None-Match on a write, so it cannot prevent"
                + " concurrent writers; use a server that supports conditional writes");
      }
    }
  }

  private byte[] nextContent() {
    return (holder + renewals++ + "\n").getBytes(US_ASCII);
  }

  /* A write whose answer was lost makes the next attempt fail, although this holder has won. */
  private boolean write(Supplier<byte[]> content) throws IOException {
    Optional<String> written = bucket.put(key, content.get(), etag.orElse(null));
    if (written.isEmpty()) {
      written =
          bucket
              .readSmall(key)
              .filter(lock -> isHeldBy(holder, lock))
              .flatMap(lock -> bucket.put(key, content.get(), lock.etag()));
    }
    if (written.isPresent()) {
      etag = written;
    }
    return written.isPresent();
  }

  private synchronized void renew() throws IOException {
    HostTime begin = scheduler.hostTime();
    if (!isLost && !renewer.isStopping()) {
      if (write(this::nextContent)) {
        renewed = begin;
        answered = scheduler.hostTime();
      } else {
        isLost = true;
      }
    }
  }

  private void keepRenewing() {
    while (!isLost && !renewer.isStopping()) {
      renewer.rest(TERM.toNanos() / 3, TimeUnit.NANOSECONDS);
      try {
        renew();
      } catch (IOException | UnavailableException e) {
        LOG.debug("the lock of {} was not renewed; the next write tries again", directory, e);
      }
    }
  }

  @Override
  public void check() throws IOException {
    if (!isRecent()) {
      renew();
    }
    if (isLost) {
      throw new StoreLockedException(
          "another writer has taken over the lock of " + directory, null);
    } else if (!isRecent() && !renewer.isStopping()) {
      throw new UnavailableException(
          "could not renew the lock of " + directory + " in time: the bucket responds too slowly",
          null);
    }
  }

  private boolean isRecent() {
    return scheduler.hostTime().maxNanosSince(renewed) < RELIED_ON_NANOS;
  }

  private StoreLockedException inUse() {
    return new StoreLockedException(
        directory
            + " is in use by another writer; if that writer has crashed, its lock expires after "
            + TERM.toSeconds()
            + " s",
        null);
  }

  /** Does not wait for a bucket that has stopped answering: the lease then ends by itself. */
  @Override
  public void close() {
    renewer.stop();
    held.remove(this);
    if (mayHold && !isLost) {
      mayHold = false;
      formerHolders.put(key, holder);
      if (scheduler.hostTime().minNanosSince(answered) < RELIED_ON_NANOS) {
        release();
      }
    }
  }

  /* The SDK sends nothing from an interrupted thread, and an interrupt ends its request. */
  private synchronized void release() {
    boolean wasInterrupted = Thread.interrupted();
    for (int i = 0; i < RELEASE_ATTEMPTS && !tryRelease() && Thread.interrupted(); i++) {
      wasInterrupted = true;
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean tryRelease() {
    try {
      boolean _ = write(() -> FREE.getBytes(US_ASCII));
      return true;
    } catch (IOException | UnavailableException e) {
      LOG.debug("could not release the lock of {}; it will expire", directory, e);
      return false;
    }
  }
}
