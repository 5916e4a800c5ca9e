// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import io.kvorum.api.internal.codec.Hashes;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.transfer.format.Source;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * A map from byte arrays to numbers in a mapped temporary file, so that the heap does not limit the
 * size of an import. A key is represented by 127 bits of its SHA-256. One thread.
 */
public final class HashFile implements AutoCloseable {

  public static final long ABSENT = -1;

  /** A slot is two halves of the hash, and the value. The first half is 0 only in a free slot. */
  private static final int SLOT_LONGS = 3;

  private static final int FIRST_SLOTS = 1 << 10;

  /** A mapping ends at 2 GiB. */
  private static final int MAX_SLOTS = 1 << 26;

  private final MessageDigest digest = Hashes.sha256();
  private @Nullable FileChannel file; // a small map needs none
  private LongBuffer slots = LongBuffer.allocate(FIRST_SLOTS * SLOT_LONGS); // linear probing
  private int count;

  public long get(byte[] key) {
    ByteBuffer hash = ByteBuffer.wrap(digest.digest(key));
    int at = find(hash.getLong() | 1, hash.getLong());
    return slots.get(at) == 0 ? ABSENT : slots.get(at + 2);
  }

  /** Returns the value that the key had before. */
  public long putIfAbsent(byte[] key, long value) {
    ByteBuffer hash = ByteBuffer.wrap(digest.digest(key));
    long high = hash.getLong() | 1;
    long low = hash.getLong();
    int at = find(high, low);
    if (slots.get(at) != 0) {
      return slots.get(at + 2);
    }
    slots.put(at, high).put(at + 1, low).put(at + 2, value);
    if (++count > capacity() / 4 * 3) {
      try {
        grow();
      } catch (IOException e) {
        throw RunFolder.noTemporaryFile(e);
      }
    }
    return ABSENT;
  }

  private int capacity() {
    return slots.capacity() / SLOT_LONGS;
  }

  /* The slot that has the hash, or the free one that would. */
  private int find(long high, long low) {
    int at = ((int) low & (capacity() - 1)) * SLOT_LONGS;
    while (slots.get(at) != 0 && (slots.get(at) != high || slots.get(at + 1) != low)) {
      at = (at + SLOT_LONGS) % slots.capacity();
    }
    return at;
  }

  private void grow() throws IOException {
    if (capacity() == MAX_SLOTS) {
      throw new InvalidInputException(
          "the file is too large to check for duplicates: it has more than 50 million keys or"
              + " unique values; import it in parts");
    }
    file = file == null ? Source.temporaryFile() : file;
    LongBuffer old = slots;
    long start = file.size();
    long bytes = 2L * old.capacity() * Long.BYTES;
    // A full disk must fail a write, and not a later access to the mapping.
    ByteBuffer zeros = ByteBuffer.allocate(1 << 16);
    for (long done = 0; done < bytes; ) {
      done += file.write(zeros.clear(), start + done);
    }
    slots = file.map(FileChannel.MapMode.READ_WRITE, start, bytes).asLongBuffer();
    for (int at = 0; at < old.capacity(); at += SLOT_LONGS) {
      if (old.get(at) != 0) {
        slots.put(find(old.get(at), old.get(at + 1)), old, at, SLOT_LONGS);
      }
    }
  }

  @Override
  public void close() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
  }
}
