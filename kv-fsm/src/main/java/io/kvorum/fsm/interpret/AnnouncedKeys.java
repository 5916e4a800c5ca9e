// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import java.util.Arrays;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The values of a range that end with a lease. They have no expiry that a cursor could tell, so
 * this object walks over their records beside an ascending cursor. One thread at a time.
 */
public final class AnnouncedKeys implements AutoCloseable {

  /** The marker in the place of the expiry of such a value. */
  public static final long WITH_LEASE = -2;

  /** The marker of a value without an expiry, if nothing tells whether it had a lease. */
  public static final long MAYBE_WITH_LEASE = -3;

  private final @Nullable RecordCursor records;
  private final LongPredicate wasLeased;
  private final boolean knowsAll;
  private @Nullable Attachment next;
  private boolean hasEnded;

  /** For a cursor at the newest state of a store that does not change. */
  public AnnouncedKeys(StoreReader store, KeyRange range) {
    this(store, range, commitTs -> false, true);
  }

  /**
   * Create this object right after the cursor that it serves.
   *
   * @param wasLeased whether a commit has announced a version whose record is gone by now
   * @param knowsAll whether {@code wasLeased} knows all leases that have ended since the cursor's
   *     timestamp
   */
  public AnnouncedKeys(
      StoreReader store, KeyRange range, LongPredicate wasLeased, boolean knowsAll) {
    this.knowsAll = knowsAll;
    this.wasLeased = wasLeased;
    records = range.isEmpty() ? null : store.openRecords(Attachment.records(range));
  }

  /** The expiry of the cursor's entry, or one of the markers. */
  public long expireAt(MvccCursor cursor) {
    Attachment attached = of(cursor.key());
    boolean isAttached =
        attached != null && attached.permits() == 0 && attached.commitTs() >= cursor.commitTs();
    if (isAttached || wasLeased.test(cursor.commitTs())) {
      return WITH_LEASE;
    }
    return knowsAll || cursor.expireAt() != 0 ? cursor.expireAt() : MAYBE_WITH_LEASE;
  }

  private @Nullable Attachment of(byte[] key) {
    while (records != null
        && !hasEnded
        && (next == null || Arrays.compareUnsigned(next.key(), key) < 0)) {
      hasEnded = !records.next();
      next =
          hasEnded
              ? null
              : Attachment.decode(RecordKeys.userKeyOfLock(records.key()), records.value());
    }
    return next != null && Arrays.equals(next.key(), key) ? next : null;
  }

  @Override
  public void close() {
    if (records != null) {
      records.close();
    }
  }
}
