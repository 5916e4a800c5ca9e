// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.range.ForwardingCursor;

/** A cursor that a body has opened through the store, see {@link StoreReads}. */
final class CheckedCursor extends ForwardingCursor {

  private final MvccCursor cursor;
  private final StoreReads.Scan scan;

  CheckedCursor(MvccCursor cursor, StoreReads.Scan scan) {
    this.cursor = cursor;
    this.scan = scan;
  }

  @Override
  protected MvccCursor source() {
    return cursor;
  }

  @Override
  public boolean next() {
    boolean hasNext = cursor.next();
    if (hasNext) {
      scan.pass(cursor.key());
    } else {
      scan.complete();
    }
    return hasNext;
  }

  @Override
  public long readTimestamp() {
    return scan.continuesAt(cursor.readTimestamp());
  }

  @Override
  public void close() {
    cursor.close();
  }
}
