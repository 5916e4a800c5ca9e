// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.KvException;
import java.time.Instant;
import java.util.Optional;

/**
 * Copies every commit of all groups of a store into one folder, and records a restore point, to
 * which all groups can be restored together: once a minute, and on close. Recording one pauses
 * writes for a few round trips. After an error, such as a full disk, copying is retried every few
 * seconds.
 *
 * <p>Thread-safe.
 */
public abstract class GroupsBackup implements AutoCloseable {

  /**
   * Only Kvorum extends this class.
   *
   * @hidden
   */
  protected GroupsBackup() {}

  /** Returns the newest restore point; empty as long as there is none. */
  public abstract Optional<Instant> reached();

  /**
   * Returns the reason why the backup makes no progress at the moment; empty if there is no
   * problem.
   */
  public abstract Optional<KvException> problem();

  /**
   * Records a last restore point, and stops. If the groups do not provide one within ten seconds,
   * {@link #problem} says so. Idempotent.
   */
  @Override
  public abstract void close();
}
