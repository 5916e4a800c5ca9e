// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreFailedException;
import io.kvorum.store.NativePath;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.zip.CRC32C;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.Status;

/*
 * Implementation notes. RocksDB computes the CRC32C of a table file while it writes it, and keeps it
 * in the database's manifest, which checkpoints and backups copy. RocksJava has no call that compares
 * it. Files that Kvorum 0.3 and earlier wrote have none until they are compacted. Each of their blocks
 * has a checksum, and the blocks lie end to end, so only the footer needs a check of its own:
 *
 *   checksum type (1) | 4 varints, then zeros (40) | format version (4) | magic number (8)
 *
 * RocksDB compares the magic number, and a wrong type or varint makes a block's checksum differ.
 */

/**
 * A table file, with the size and checksum that its database has recorded.
 *
 * @param crc32c of the whole file; empty if an earlier release wrote the file
 */
public record TableFile(Path path, long size, OptionalInt crc32c) {

  private static final int BUFFER_BYTES = 1 << 16;
  private static final int FOOTER_BYTES = 53;
  private static final int VARINTS = 4;
  private static final int VERSION_OFFSET = 41;
  private static final int FIRST_FORMAT_WITH_FOOTER_CHECKSUM = 6;

  /** The file of this description in a database's directory, or in a copy of that. */
  public static TableFile of(Path database, LiveFileMetaData table) {
    byte[] checksum = table.fileChecksum();
    return new TableFile(
        database.resolve(Path.of(table.fileName()).getFileName()),
        table.size(),
        checksum != null && checksum.length == Integer.BYTES
            ? OptionalInt.of(ByteBuffer.wrap(checksum).getInt())
            : OptionalInt.empty());
  }

  /**
   * Reads the whole file. A missing file is damaged, and so is a file that the disk cannot read.
   *
   * @return a sentence that names the file and the damage; empty if the file is sound
   * @throws StoreFailedException if the file cannot be opened, which says nothing of its content:
   *     the process may have too many open files
   */
  public Optional<String> damage() {
    return fault().map(fault -> path + " is damaged: " + fault);
  }

  private Optional<String> fault() {
    CRC32C found = new CRC32C();
    byte[] footer;
    try (InputStream in = Files.newInputStream(path)) {
      long length = Files.size(path);
      if (length != size) {
        return Optional.of("it has " + length + " bytes, not " + size);
      }
      byte[] buffer = new byte[BUFFER_BYTES];
      for (long left = size - FOOTER_BYTES; left > 0; left -= BUFFER_BYTES) {
        found.update(buffer, 0, in.readNBytes(buffer, 0, (int) Math.min(left, BUFFER_BYTES)));
      }
      footer = Arrays.copyOf(in.readNBytes(FOOTER_BYTES), FOOTER_BYTES);
      found.update(footer);
    } catch (NoSuchFileException e) {
      return Optional.of("it is missing");
    } catch (FileSystemException e) { // of the open; a failed read is a plain IOException
      throw unverified(e);
    } catch (IOException e) {
      return Optional.of(DiskError.reason(e));
    }
    if (crc32c.isPresent()) {
      return (int) found.getValue() == crc32c.getAsInt()
          ? Optional.empty()
          : Optional.of("checksum mismatch: its CRC32C has changed since it was written");
    }
    return isCanonical(footer) ? blockFault() : Optional.of("its footer was changed");
  }

  private static boolean isCanonical(byte[] footer) {
    int version = ByteBuffer.wrap(footer).order(ByteOrder.LITTLE_ENDIAN).getInt(VERSION_OFFSET);
    if (version != DatabaseOptions.TABLE_FORMAT) {
      return version >= FIRST_FORMAT_WITH_FOOTER_CHECKSUM; // a tool of RocksDB's may write these
    }
    int at = 1;
    for (int i = 0; i < VARINTS; i++) {
      int first = at;
      while (at < VERSION_OFFSET && footer[at] < 0) {
        at++;
      }
      if (at >= VERSION_OFFSET || (at > first && footer[at] == 0)) {
        return false;
      }
      at++;
    }
    for (; at < VERSION_OFFSET; at++) {
      if (footer[at] != 0) {
        return false;
      }
    }
    return true;
  }

  /* Without a filter policy RocksDB does not read the partitions of the filter. */
  private Optional<String> blockFault() {
    try (BloomFilter filter = new BloomFilter();
        Options options =
            new Options()
                .setTableFormatConfig(new BlockBasedTableConfig().setFilterPolicy(filter));
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(NativePath.of(path));
      reader.verifyChecksum();
      return Optional.empty();
    } catch (RocksDBException e) {
      if (e.getStatus() != null
          && e.getStatus().getCode() == Status.Code.IOError
          && Files.exists(path)) {
        throw unverified(e); // all of its bytes could be read a moment ago
      }
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private StoreFailedException unverified(Exception e) {
    return new StoreFailedException(path + " cannot be verified now: " + DiskError.reason(e), e);
  }
}
