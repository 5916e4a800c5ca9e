// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.KvException;
import java.time.Instant;
import java.util.Optional;

/**
 * Copies every commit of all groups of a store into one folder, and notes a moment at which all
 * groups can be restored together: once a minute, and when it is closed. For that, writes wait for
 * a few messages. After an error, such as a full disk, it tries again every few seconds.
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

  /** The newest moment that can be restored; empty as long as there is none. */
  public abstract Optional<Instant> reached();

  /** The reason why the folder does not get further at the moment; empty while all is well. */
  public abstract Optional<KvException> problem();

  /**
   * Notes a last moment, and ends. If the groups give none within ten seconds, {@link #problem}
   * says so. Idempotent.
   */
  @Override
  public abstract void close();
}
