// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Checksums of the committed log as this replica was handed it, one for each {@value
 * #WINDOW_ENTRIES} entries, so that replicas can find out that they have applied different things.
 * Only the newest are kept, in memory. Thread-safe.
 *
 * @hidden
 */
public final class LogDigests {

  /** How many entries a checksum covers; the first entry's index is a multiple of it. */
  static final int WINDOW_ENTRIES = 64;

  private static final int KEPT = 1024;

  // guarded by this
  private final TreeMap<Long, Long> whole = new TreeMap<>();
  private final CRC32C current = new CRC32C();
  private long next = -1; // index of the entry that continues the current window; -1: none does

  /** The next entry, in the order of the log; the data is null for an entry without data. */
  synchronized void add(long index, long term, @Nullable ByteString data) {
    if (index % WINDOW_ENTRIES == 0) {
      current.reset();
    } else if (index != next) {
      next = -1; // the replica began in the middle of this window, or took a copy
      return;
    }
    current.update(ByteBuffer.allocate(Long.BYTES).putLong(0, term));
    if (data != null) {
      data.asReadOnlyByteBufferList().forEach(current::update);
    }
    next = index + 1;
    if (next % WINDOW_ENTRIES == 0) {
      whole.put(index / WINDOW_ENTRIES, current.getValue());
      if (whole.size() > KEPT) {
        whole.pollFirstEntry();
      }
    }
  }

  /** The newest window that is whole; empty when there is none yet. */
  public synchronized OptionalLong newest() {
    return whole.isEmpty() ? OptionalLong.empty() : OptionalLong.of(whole.lastKey());
  }

  /** The checksum of a window; empty when it is not known here. */
  public synchronized OptionalLong of(long window) {
    Long digest = whole.get(window);
    return digest == null ? OptionalLong.empty() : OptionalLong.of(digest);
  }
}
