// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

/**
 * The state of a job in a {@link WorkQueue}. A completed or cancelled job no longer exists.
 *
 * @since 0.6
 */
public enum JobState {
  /** The job is due, and waits for a worker. */
  WAITING,
  /** The job waits for the end of its delay, or of the pause before a retry. */
  DELAYED,
  /** The job waits for an earlier job with the same ordering key. */
  BLOCKED,
  /** A worker has claimed the job. */
  RUNNING,
  /** The job has used up its attempts, and is a dead letter. */
  DEAD
}
