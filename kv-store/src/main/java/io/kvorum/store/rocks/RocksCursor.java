// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.store.codec.VersionBytes;
import org.jspecify.annotations.Nullable;

/** A walk over the live keys of a view that its caller holds open. */
final class RocksCursor implements MvccCursor, DatabaseUsers.Pinned {
  private final DatabaseUsers users;
  private final View view;
  private final LiveKeys live;
  private final long readTs;

  /** Held during a step and a release, because any thread may close the cursor. */
  private final Object stepping = new Object();

  private volatile boolean released;
  private byte @Nullable [] key;
  private byte @Nullable [] version;

  /** For a user of the database. */
  RocksCursor(DatabaseUsers users, View view, KeyRange range, long readTs, boolean reverse) {
    this.users = users;
    this.view = view;
    this.readTs = readTs;
    this.live = new LiveKeys(view, range, readTs, reverse, true);
    users.register(this);
  }

  @Override
  public boolean next() {
    users.enter();
    try {
      synchronized (stepping) {
        checkOpen();
        version = live.next();
        key = version == null ? null : live.key();
        return version != null;
      }
    } finally {
      users.exit();
    }
  }

  @Override
  public long readTimestamp() {
    return readTs;
  }

  @Override
  public byte[] key() {
    return standing(key).clone();
  }

  @Override
  public byte[] value() {
    return VersionBytes.value(standing(key), standing(version));
  }

  @Override
  public boolean isLarge() {
    return VersionBytes.isLarge(standing(version));
  }

  @Override
  public long valueLength() {
    byte[] here = standing(version);
    return VersionBytes.isLarge(here)
        ? VersionBytes.reference(here).length()
        : VersionBytes.valueLength(here);
  }

  @Override
  public long commitTs() {
    return VersionBytes.commitTs(standing(version));
  }

  @Override
  public long expireAt() {
    return VersionBytes.expireAt(standing(version));
  }

  private void checkOpen() {
    if (released) {
      throw new IllegalStateException(
          "the cursor is closed, or the store's whole content was replaced; open a new cursor");
    }
  }

  private byte[] standing(byte @Nullable [] bytes) {
    checkOpen();
    if (bytes == null) {
      throw new IllegalStateException(
          "the cursor is not positioned on a key; call next() and check that it returns true");
    }
    return bytes;
  }

  @Override
  public void release() {
    synchronized (stepping) {
      released = true;
      live.close();
      view.close();
    }
  }

  @Override
  public void close() {
    users.release(this);
  }
}
