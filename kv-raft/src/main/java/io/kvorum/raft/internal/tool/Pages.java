// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.fsm.interpret.AnnouncedKeys;
import java.io.IOException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** What a caller reads with one call after the other. One thread at a time. */
sealed interface Pages extends AutoCloseable {

  int PAGE_BYTES = 1 << 20;

  /** The next page; empty at the end. */
  ByteString next() throws IOException;

  @Override
  void close();

  /**
   * The entries of a range.
   *
   * @param expiries null if the caller wants none
   */
  record OfEntries(MvccCursor cursor, @Nullable AnnouncedKeys expiries) implements Pages {

    private static final int PAGE_ENTRIES = 10_000;

    @Override
    public ByteString next() {
      Parts.Writer page = new Parts.Writer();
      for (int i = 0; i < PAGE_ENTRIES && page.size() < PAGE_BYTES && cursor.next(); i++) {
        boolean large = cursor.isLarge();
        page.bytes(cursor.key())
            .bytes(large ? new byte[0] : cursor.value())
            .number(large ? cursor.valueLength() : -1);
        if (expiries != null) {
          page.number(expiries.expireAt(cursor));
        }
      }
      return page.message();
    }

    @Override
    public void close() {
      cursor.close();
    }
  }

  /** The bytes of a large value. */
  record OfValue(LargeValue value) implements Pages {

    @Override
    public ByteString next() throws IOException {
      return UnsafeByteOperations.unsafeWrap(value.readNBytes(PAGE_BYTES));
    }

    @Override
    public void close() {
      value.close();
    }
  }
}
