// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.WrongPhase;
import io.kvorum.records.internal.queue.QueueStore.Claimed;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One run of a job's handler. Thread-safe. */
public final class Attempt {

  /** Applications configure this logger by its name. */
  private static final Logger LOG = LoggerFactory.getLogger(Workers.class);

  public final Claimed job;
  final long startedAt;

  private volatile boolean isAbandoned;
  private volatile boolean isExcused;
  private volatile boolean isLogged;

  Attempt(Claimed job, long startedAt) {
    this.job = job;
    this.startedAt = startedAt;
  }

  /** Whether the workers have ended the attempt, though its handler may still run. */
  public boolean isAbandoned() {
    return isAbandoned;
  }

  void abandon() {
    isAbandoned = true;
  }

  /** Whether a failure of the handler is not the job's fault, as after a shutdown's interrupt. */
  public boolean isExcused() {
    return isExcused;
  }

  public void excuse() {
    isExcused = true;
  }

  /** Logs the first failure, unless it is not the job's fault. By the handler's thread. */
  public void log(String queue, Throwable failure) {
    if (!isLogged && !isExcused && !WrongPhase.isBehind(failure)) {
      isLogged = true;
      ApplicationCode.warn(
          LOG,
          "queue " + queue + ": job " + job.ticket().id() + " threw in attempt " + job.attempt(),
          failure);
    }
  }
}
