// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.raft.internal.tools.CommandEvent;

/**
 * The two audit lines of a command that writes in many commits. The first line has the timestamp to
 * go back to, even if the command is killed.
 */
public final class AuditedRun implements AutoCloseable {

  private final KeySpace keys;
  private final CommandEvent event;
  private final long before;
  private boolean isDone;

  /**
   * Logs the start.
   *
   * @param before a timestamp below all commits of the command
   */
  public AuditedRun(KeySpace keys, CommandEvent event, long before) {
    this.keys = keys;
    this.event = event;
    this.before = before;
    keys.audit(event.with("outcome", "started").with("timestamp", before));
  }

  /** Logs the success. */
  public void done(long written, long lastCommitTs) {
    isDone = true;
    keys.audit(
        event
            .with("outcome", "done")
            .with("keys", written)
            .between(before, Math.max(before, lastCommitTs)));
  }

  /** Logs the failure, unless the run is {@link #done}. */
  @Override
  public void close() {
    if (!isDone) {
      keys.audit(event.with("outcome", "failed").with("timestamp", before));
    }
  }
}
