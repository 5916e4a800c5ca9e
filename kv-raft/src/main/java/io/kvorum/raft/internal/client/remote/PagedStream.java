// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import java.io.InputStream;
import java.util.Objects;
import java.util.function.LongFunction;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Bytes that a replica sends page by page. A read passes on the exceptions of the call for a page.
 */
final class PagedStream extends InputStream {

  private final LongFunction<ByteString> pages;
  private final Runnable closing;
  private ByteString page = ByteString.EMPTY;
  private int read;
  private long offset;

  /**
   * @param pages gives the page that begins at an offset; an empty page at the end
   */
  PagedStream(LongFunction<ByteString> pages, Runnable closing) {
    this.pages = pages;
    this.closing = closing;
  }

  @Override
  public int read() {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
  }

  @Override
  public int read(byte[] bytes, int from, int length) {
    Objects.checkFromIndexSize(from, length, bytes.length);
    if (length == 0) {
      return 0;
    }
    if (read == page.size()) {
      page = pages.apply(offset);
      read = 0;
      offset += page.size();
      if (page.isEmpty()) {
        return -1;
      }
    }
    int count = Math.min(length, page.size() - read);
    page.substring(read, read + count).copyTo(bytes, from);
    read += count;
    return count;
  }

  @Override
  public void close() {
    closing.run();
  }
}
