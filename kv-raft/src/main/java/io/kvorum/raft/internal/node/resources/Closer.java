// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.KvException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The resources that the start of a replica has opened, to be closed at its end or when a later
 * step fails.
 */
public final class Closer {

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

  /** Closes everything in the same order, even if some parts fail; throws the first failure. */
  public void close() {
    KvException failures = new KvException("the replica was not closed cleanly");
    undo(failures);
    Throwable[] all = failures.getSuppressed();
    if (all.length > 0) {
      throw all[0] instanceof RuntimeException first && all.length == 1 ? first : failures;
    }
  }
}
