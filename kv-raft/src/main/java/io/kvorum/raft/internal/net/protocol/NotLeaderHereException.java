// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.KvException;

/**
 * The command was not proposed, because this replica does not lead. Only sent to other replicas.
 */
public final class NotLeaderHereException extends KvException {

  private static final long serialVersionUID = 1L;

  public NotLeaderHereException(String message) {
    super(message);
  }
}
