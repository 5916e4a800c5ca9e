// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import java.util.ArrayDeque;
import java.util.Deque;

/** The parts of a node that a start has opened. When a later step fails, they are closed again. */
public final class Opened {

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  /** Remembers a part, and returns it. */
  public <T extends AutoCloseable> T add(T part) {
    parts.push(part);
    return part;
  }

  /** Closes everything, the last one first. */
  public void undo(Throwable failure) {
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (Exception e) {
        failure.addSuppressed(e);
      }
    }
  }
}
