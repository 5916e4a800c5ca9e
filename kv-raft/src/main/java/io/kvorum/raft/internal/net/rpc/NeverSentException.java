// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** There was no connection to the peer: it has not seen the request and never will. */
public sealed class NeverSentException extends IOException {

  private static final long serialVersionUID = 1L;

  public NeverSentException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** The peer has another history than this node. */
  public static final class OtherHistory extends NeverSentException {

    private static final long serialVersionUID = 1L;

    public OtherHistory(String message) {
      super(message, null);
    }
  }

  /** The peer does not admit this process: its user, or its certificate. */
  public static final class AccessDenied extends NeverSentException {

    private static final long serialVersionUID = 1L;

    public AccessDenied(String message) {
      super(message, null);
    }
  }

  /** Another node answers at the peer's address. */
  public static final class OtherNode extends NeverSentException {

    private static final long serialVersionUID = 1L;

    OtherNode(String message) {
      super(message, null);
    }
  }
}
