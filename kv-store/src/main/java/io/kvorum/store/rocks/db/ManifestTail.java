// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/**
 * Finds the remains of an interrupted write at the end of a MANIFEST, which has the format of a
 * write-ahead log. RocksDB accepts a last record that is too short. It refuses one that has its
 * length but lacks a page.
 *
 * <p>The rule is stricter than that of {@link WalTail}, because a record that was synced may have
 * replaced files. RocksDB syncs each write before it acts on it. So a record was interrupted if all
 * its bytes in some sector are zeros, and no whole record begins after it. RocksDB judges the rest.
 */
final class ManifestTail {

  /** Far more than one write adds. */
  private static final int MAX_TAIL = 32 * WalTail.BLOCK;

  private static final byte FULL = 1;
  private static final byte FIRST = 2;

  private ManifestTail() {}

  static boolean isManifest(Path file) {
    return file.getFileName().toString().matches("MANIFEST-[0-9]+");
  }

  /** The length without an interrupted write. */
  static long wholeLength(RandomAccessFile file) throws IOException {
    long size = file.length();
    long end = WalTail.endOfWholeRecords(file);
    if (end == size || size - end > MAX_TAIL) {
      return size;
    }
    long start = end - end % WalTail.BLOCK;
    ByteBuffer tail = ByteBuffer.allocate((int) (size - start)).order(ByteOrder.LITTLE_ENDIAN);
    int length = WalTail.read(file, tail, start);
    int broken = (int) (end - start);
    return hasLostSector(tail, broken, length) && !hasRecord(tail, broken, length) ? end : size;
  }

  private static boolean hasLostSector(ByteBuffer tail, int from, int to) {
    boolean isZeros = true;
    for (int at = from; at < to; at++) {
      isZeros &= tail.get(at) == 0;
      if ((at + 1) % WalTail.SECTOR == 0 || at + 1 == to) {
        if (isZeros) {
          return true;
        }
        isZeros = true;
      }
    }
    return false;
  }

  private static boolean hasRecord(ByteBuffer tail, int from, int to) {
    for (int at = from; to - at >= WalTail.HEADER; at++) {
      byte type = tail.get(at + WalTail.HEADER - 1);
      if ((type == FULL || type == FIRST) && WalTail.wholeRecordAt(tail, at, to) >= 0) {
        return true;
      }
    }
    return false;
  }
}
