// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.range.ForwardingCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Walks over the parts of a range, one after the other, each in its group. */
final class ChainedCursor extends ForwardingCursor {

  private final long ts;

  /** Not changed after construction, because any thread may close this cursor. */
  private final List<MvccCursor> cursors = new ArrayList<>();

  private int current;
  private volatile boolean closed;

  /**
   * Opens all parts, so that each shows the state of {@code ts} however long the walk takes.
   *
   * @param parts in the order of the walk
   * @param opener opens a part at {@code ts}
   */
  ChainedCursor(long ts, List<Routing.Piece> parts, Function<Routing.Piece, MvccCursor> opener) {
    this.ts = ts;
    try {
      parts.forEach(part -> cursors.add(opener.apply(part)));
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  @Override
  public boolean next() {
    while (!source().next()) {
      if (current == cursors.size() - 1) {
        return false;
      }
      cursors.get(current++).close();
    }
    return true;
  }

  @Override
  protected MvccCursor source() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    return cursors.get(current);
  }

  @Override
  public long readTimestamp() {
    return ts;
  }

  @Override
  public void close() {
    closed = true;
    cursors.forEach(MvccCursor::close);
  }
}
