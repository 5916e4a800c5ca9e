// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.store.codec.VersionBytes;
import org.jspecify.annotations.Nullable;

/**
 * Walks the newest records of a range, and looks for older versions only of a key whose newest
 * version is above the read timestamp.
 */
final class RocksCursor implements MvccCursor, DatabaseUsers.Pinned {

  private final DatabaseUsers users;
  private final View view;
  private final NewestRecords newest;
  private final long readTs;
  private final boolean reverse;

  private volatile boolean released;
  private byte @Nullable [] key;
  private byte @Nullable [] version;

  /** The dead range that was skipped right before the current record. */
  private DeadRanges.@Nullable Range passed;

  /** For a user of the database. */
  RocksCursor(DatabaseUsers users, View view, KeyRange range, long readTs, boolean reverse) {
    this.users = users;
    this.view = view;
    this.readTs = readTs;
    this.reverse = reverse;
    this.newest = view.newest(range, readTs, reverse, dead -> passed = dead);
    users.register(this);
  }

  @Override
  public boolean next() {
    users.enter();
    try {
      if (released) {
        throw new IllegalStateException(
            "the cursor is closed, or the store's whole content was replaced; open a new"
                + " cursor");
      }
      return advance();
    } finally {
      users.exit();
    }
  }

  @Override
  public long readTimestamp() {
    return readTs;
  }

  private boolean advance() {
    byte[] runBegin = null;
    byte[] lastDead = null;
    int stepped = 0;
    passed = null;
    boolean more = newest.next();
    while (more) {
      byte[] candidate = newest.key();
      byte[] found = newest.version();
      if (VersionBytes.commitTs(found) > readTs) {
        found = new OlderVersions(view, candidate, found).at(readTs);
      }
      if (found != null
          && VersionBytes.isLiveAt(found, readTs)
          && !Overlay.hides(view.prefixDeletes(), candidate, found, readTs)) {
        key = candidate;
        version = found;
        break;
      }
      DeadRanges.Range dead = view.deadAround(candidate, readTs);
      if (dead != null) {
        passed = dead;
        more = newest.leave(dead);
        continue;
      }
      if (found != null && DeadRanges.deadSince(found, readTs) >= 0) {
        runBegin = runBegin == null ? beginOfRun(candidate) : runBegin;
        lastDead = candidate;
        stepped++;
      }
      passed = null;
      more = newest.next();
    }
    if (runBegin != null && lastDead != null && stepped >= DeadRanges.MIN_KEYS) {
      view.meetsDead(
          reverse
              ? KeyRange.of(lastDead, runBegin)
              : KeyRange.of(runBegin, DeadRanges.after(lastDead)));
    }
    if (!more) {
      key = null;
      version = null;
    }
    return more;
  }

  /* The runs at the head of a queue must adjoin, or their ranges would never merge. */
  private byte[] beginOfRun(byte[] firstDead) {
    if (passed != null) {
      return reverse ? passed.from() : passed.to();
    }
    return reverse ? DeadRanges.after(firstDead) : firstDead;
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

  private byte[] standing(byte @Nullable [] bytes) {
    if (released) {
      throw new IllegalStateException(
          "the cursor is closed, or the store's whole content was replaced; open a new cursor");
    }
    if (bytes == null) {
      throw new IllegalStateException(
          "the cursor is not positioned on a key; call next() and check that it returns true");
    }
    return bytes;
  }

  @Override
  public void release() {
    released = true;
    newest.close();
    view.close();
  }

  @Override
  public void close() {
    users.release(this);
  }
}
