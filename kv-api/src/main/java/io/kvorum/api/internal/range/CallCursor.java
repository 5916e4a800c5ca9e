// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.MissedWriteException;
import java.util.function.Supplier;

/**
 * A cursor that a call opens and closes by itself. A replica closes all cursors when it stops or
 * installs a checkpoint. That is no mistake of the caller, who gets {@link UnavailableException}
 * and can repeat the call.
 */
public final class CallCursor implements MvccCursor, FetchingCursor {

  private final MvccCursor cursor;
  private final Runnable checkServing;

  /**
   * @param checkServing throws if it knows a better reason why the cursor has ended
   */
  public CallCursor(MvccCursor cursor, Runnable checkServing) {
    this.cursor = cursor;
    this.checkServing = checkServing;
  }

  public static MvccCursor of(MvccCursor cursor) {
    return new CallCursor(cursor, () -> {});
  }

  /** Takes a step of such a cursor, whether over keys or records. */
  public static <T> T step(Supplier<T> step, Runnable checkServing) {
    try {
      return step.get();
    } catch (MissedWriteException callersMistake) {
      throw callersMistake;
    } catch (IllegalStateException e) {
      checkServing.run();
      throw new UnavailableException(
          "the replica has stopped or was replaced from a checkpoint during the read;"
              + " read again",
          e);
    }
  }

  @Override
  public boolean next() {
    return step(cursor::next, checkServing);
  }

  @Override
  public boolean hasFetchedMore() {
    return FetchingCursor.hasFetchedMore(cursor);
  }

  @Override
  public long readTimestamp() {
    return step(cursor::readTimestamp, checkServing);
  }

  @Override
  public byte[] key() {
    return step(cursor::key, checkServing);
  }

  @Override
  public byte[] value() {
    return step(cursor::value, checkServing);
  }

  @Override
  public boolean isLarge() {
    return step(cursor::isLarge, checkServing);
  }

  @Override
  public long valueLength() {
    return step(cursor::valueLength, checkServing);
  }

  @Override
  public KeyValue entry() {
    return step(cursor::entry, checkServing);
  }

  @Override
  public long commitTs() {
    return step(cursor::commitTs, checkServing);
  }

  @Override
  public long expireAt() {
    return step(cursor::expireAt, checkServing);
  }

  @Override
  public void close() {
    cursor.close();
  }
}
