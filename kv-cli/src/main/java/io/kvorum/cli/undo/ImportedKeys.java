// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.DiskError;
import io.kvorum.cli.data.ImportJournal;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.transfer.entries.HashFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The writes of one import, as its {@link ImportJournal} has them. One thread. */
final class ImportedKeys implements AutoCloseable {

  private final HashFile keys = new HashFile();

  /** For a key and its change, the timestamp of the last such commit. */
  private final HashFile commits = new HashFile();

  /**
   * @param before the timestamp that the import has printed
   */
  ImportedKeys(Path journal, long before) {
    LongBuffer numbers;
    try (FileChannel file = FileChannel.open(journal)) {
      numbers =
          file.map(FileChannel.MapMode.READ_ONLY, 0, Math.min(file.size(), Integer.MAX_VALUE))
              .asLongBuffer();
    } catch (IOException e) {
      throw new InvalidInputException(
          "the import's writes cannot be told from others without its journal: "
              + DiskError.reason(e));
    }
    int pairs = numbers.limit() / 2; // a kill may have torn the last one
    if (pairs == 0 || numbers.get(0) != ImportJournal.MAGIC || numbers.get(1) != before) {
      throw new InvalidInputException(
          journal + " is not the journal of an import that began at this timestamp");
    }
    long commitTs = Long.MAX_VALUE; // of the commit that an interrupted import has not seen
    for (int at = 2 * (pairs - 1); at > 0; at -= 2) {
      long key = numbers.get(at);
      if (key == ImportJournal.COMMIT) {
        commitTs = numbers.get(at + 1);
      } else {
        keys.putIfAbsent(bytes(key, 0), 0);
        commits.putIfAbsent(bytes(key, numbers.get(at + 1)), commitTs);
      }
    }
  }

  boolean contains(byte[] key) {
    return keys.get(bytes(ImportJournal.hash(key), 0)) != HashFile.ABSENT;
  }

  /** Whether the import has replaced the old value by the present one, and has written it last. */
  boolean hasReplaced(@Nullable Version old, Version present) {
    long key = ImportJournal.hash(present.key());
    long value = digest(present);
    long first = commits.get(bytes(key, ImportJournal.change(digest(old), value)));
    long repeated = commits.get(bytes(key, ImportJournal.change(value, value)));
    // The parts of a commit over several groups may lie below its timestamp.
    return first != HashFile.ABSENT && present.commitTs() <= Math.max(first, repeated);
  }

  private static byte[] bytes(long key, long change) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(key).putLong(change).array();
  }

  private static long digest(@Nullable Version version) {
    return version == null ? 0 : ImportJournal.digest(version.entry(), version::commitTs);
  }

  @Override
  public void close() {
    try (keys) {
      commits.close();
    }
  }
}
