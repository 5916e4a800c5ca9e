// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.backup.storage.BucketWaits;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats a step while the server is briefly away or overloaded. Thread-safe. */
final class Outages {

  private static final Logger LOG = LoggerFactory.getLogger(Outages.class);

  static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final Backoff BACKOFF = Backoff.ofMillis(250, 4_000);
  private static final long POLL_NANOS = Duration.ofMillis(100).toNanos();

  private final Duration patience;
  private final Ticker ticker;

  private volatile boolean isLogged;

  Outages(Duration patience, Ticker ticker) {
    this.patience = patience;
    this.ticker = ticker;
  }

  /** The cause of a failure that may pass by itself. */
  static final class Outage extends IOException {
    private static final long serialVersionUID = 1;

    Outage(@Nullable Throwable cause) {
      super("an outage", cause);
    }
  }

  /** May be repeated after any failure, even if the server has carried it out. */
  interface Step<T, E extends Exception> {
    T run() throws E;
  }

  static boolean isOutage(UnavailableException failure) {
    return failure.getCause() instanceof Outage;
  }

  /** Throws the last failure once the outage has lasted too long. See {@link BucketWaits}. */
  <T, E extends Exception> T waitOut(Step<T, E> step) throws E {
    long failedNanos = 0;
    for (int failures = 0; ; failures++) {
      try {
        T result = step.run();
        isLogged &= failures == 0;
        return result;
      } catch (UnavailableException e) {
        failedNanos = failures == 0 ? ticker.nanos() : failedNanos;
        if (!isOutage(e) || ticker.nanos() - failedNanos >= patience.toNanos()) {
          throw e;
        } else if (failures > 0 && !isLogged) {
          isLogged = true;
          LOG.warn(
              "the S3 bucket is unavailable ({}); trying again for up to {} s",
              e.getMessage(),
              patience.toSeconds());
        }
        long pause = failures == 0 ? 0 : BACKOFF.nanos(failures - 1);
        for (long left = pause; left > 0; left -= POLL_NANOS) {
          BucketWaits.check();
          ticker.pause(Math.min(left, POLL_NANOS), "while waiting for an unavailable bucket");
        }
      }
    }
  }
}
