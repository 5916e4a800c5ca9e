// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.MvccCursor;

/** A cursor that shows the entry on which another one stands. */
public abstract class ForwardingCursor implements MvccCursor, FetchingCursor {

  /** The cursor that stands on the current entry. */
  protected abstract MvccCursor source();

  @Override
  public boolean hasFetchedMore() {
    return FetchingCursor.hasFetchedMore(source());
  }

  @Override
  public byte[] key() {
    return source().key();
  }

  @Override
  public byte[] value() {
    return source().value();
  }

  @Override
  public boolean isLarge() {
    return source().isLarge();
  }

  @Override
  public long valueLength() {
    return source().valueLength();
  }

  @Override
  public long commitTs() {
    return source().commitTs();
  }

  @Override
  public long expireAt() {
    return source().expireAt();
  }
}
