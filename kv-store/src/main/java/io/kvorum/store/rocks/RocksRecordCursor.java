// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.RecordCursor;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.RecordIterator;

/** Walks the state records of a range in a pinned view. */
final class RocksRecordCursor implements RecordCursor, DatabaseUsers.Pinned {

  private final DatabaseUsers users;
  private final View view;
  private final RecordIterator records;

  /** Held while the iterator is used or released, because any thread may close the cursor. */
  private final Object stepping = new Object();

  // guarded by stepping
  private boolean started;
  private boolean released;

  /** For a user of the database; the view is the cursor's from here on. */
  RocksRecordCursor(DatabaseUsers users, View view, KeyRange range) {
    this.users = users;
    this.view = view;
    this.records = view.passing(StoreKeys.stateFrom(range.start()), StoreKeys.stateTo(range.end()));
    users.register(this);
  }

  @Override
  public boolean next() {
    users.enter();
    try {
      synchronized (stepping) {
        checkOpen();
        if (!started) {
          started = true;
          return records.first();
        }
        return records.isValid() && records.next();
      }
    } finally {
      users.exit();
    }
  }

  @Override
  public byte[] key() {
    users.enter();
    try {
      synchronized (stepping) {
        return StoreKeys.recordKeyOfState(here().key());
      }
    } finally {
      users.exit();
    }
  }

  @Override
  public byte[] value() {
    users.enter();
    try {
      synchronized (stepping) {
        return here().value();
      }
    } finally {
      users.exit();
    }
  }

  private RecordIterator here() {
    checkOpen();
    if (!records.isValid()) {
      throw new IllegalStateException(
          "the cursor is not positioned on a record; call next() and check that it returns true");
    }
    return records;
  }

  private void checkOpen() {
    if (released) {
      throw new IllegalStateException(
          "the cursor is closed, or the store's whole content was replaced; open a new cursor");
    }
  }

  @Override
  public void release() {
    synchronized (stepping) {
      released = true;
      records.close();
      view.close();
    }
  }

  @Override
  public void close() {
    users.release(this);
  }
}
