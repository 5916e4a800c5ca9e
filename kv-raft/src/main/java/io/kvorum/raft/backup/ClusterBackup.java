// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.KvException;
import java.util.Optional;

/**
 * This node's role in the backups of its cluster. One ready node, the keeper, copies every commit
 * into the folder and prunes it. The others stand by, and one of them takes over when the keeper
 * stops, dies, or loses access to its cluster or the folder.
 *
 * <p>Thread-safe.
 */
public abstract class ClusterBackup implements AutoCloseable {

  /**
   * Only Kvorum extends this class.
   *
   * @hidden
   */
  protected ClusterBackup() {}

  /** Returns whether this node is the keeper, as far as it knows. */
  public abstract boolean isKeeper();

  /**
   * Returns the reason why this node cannot write, prune or read the folder; empty if there is no
   * problem.
   */
  public abstract Optional<KvException> problem();

  /**
   * Hands the backups over to the other nodes. A keeper first copies its last commits. Idempotent.
   */
  @Override
  public abstract void close();
}
