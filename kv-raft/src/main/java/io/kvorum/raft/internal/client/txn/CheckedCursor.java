// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.range.FetchingCursor;

/** A cursor that a body has opened through the store, see {@link StoreReads}. */
record CheckedCursor(MvccCursor cursor, StoreReads.Scan scan)
    implements MvccCursor, FetchingCursor {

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
  public boolean hasFetchedMore() {
    return FetchingCursor.hasFetchedMore(cursor);
  }

  @Override
  public byte[] key() {
    return cursor.key();
  }

  @Override
  public byte[] value() {
    return cursor.value();
  }

  @Override
  public boolean isLarge() {
    return cursor.isLarge();
  }

  @Override
  public long valueLength() {
    return cursor.valueLength();
  }

  @Override
  public long commitTs() {
    return cursor.commitTs();
  }

  @Override
  public long expireAt() {
    return cursor.expireAt();
  }

  @Override
  public void close() {
    cursor.close();
  }
}
