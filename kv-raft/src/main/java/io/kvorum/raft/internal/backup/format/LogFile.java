// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.LogPosition;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.DiskStorage;
import io.kvorum.raft.internal.backup.storage.FileAppender;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * A file with committed entries of the log. The parent package specifies its bytes.
 *
 * @param begin the position just before the file's first entry
 */
public record LogFile(Path path, LogPosition begin) {

  public static final int VERSION = 2;

  /** Of the files that 0.2 has written, and 0.4 to 0.10 below feature level 3. */
  public static final int FIRST_VERSION = 1;

  public static final Comparator<LogFile> ORDER =
      Comparator.comparing(LogFile::begin, Positions.ORDER);

  public static final String PREFIX = "log-";

  private static final Pattern NAME = Pattern.compile("log-(\\d{1,18})_(-1|\\d{1,18})");
  private static final int VERSION_AT = 6;
  private static final int CRC_BYTES = Integer.BYTES;
  static final int HEAD_BYTES = 8 + 2 * Long.BYTES + CRC_BYTES;
  private static final int START_BYTES = Integer.BYTES + 2 * Long.BYTES;
  private static final int MAX_COMMAND_BYTES = 1 << 30;

  /** Where the log files of a folder of backups are. */
  public static Path directory(Path folder) {
    return folder.resolve("log");
  }

  public static LogFile at(Path folder, LogPosition begin) {
    return new LogFile(
        directory(folder).resolve(PREFIX + begin.term() + "_" + begin.index()), begin);
  }

  /** Where the file of this name begins; empty if it is no log file. */
  public static Optional<LogPosition> begin(String fileName) {
    Matcher name = NAME.matcher(fileName);
    return name.matches()
        ? Optional.of(new LogPosition(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))))
        : Optional.empty();
  }

  /** Takes an entry; false ends the reading before it. */
  public interface Visitor {
    boolean visit(LogFile file, LogReplay.Entry entry) throws IOException;
  }

  /**
   * Where the reading has ended.
   *
   * @param version 0 if the head is cut or damaged
   * @param last the last entry that was taken
   * @param bytes where that entry ends in the file
   * @param isDamaged whether changed bytes follow; the beginning of a sound entry is no damage
   */
  public record End(int version, LogPosition last, long bytes, boolean isDamaged) {}

  /** Reads the entries in order, as far as they verify. */
  public End read(Visitor visitor) throws IOException {
    return read(Files.newInputStream(path), visitor);
  }

  /** As {@link #read(Visitor)}, from the opened file, which it closes. */
  public End read(InputStream content, Visitor visitor) throws IOException {
    try (InputStream in = new BufferedInputStream(content, 1 << 16)) {
      byte[] head = in.readNBytes(HEAD_BYTES);
      if (head.length < HEAD_BYTES) {
        return new End(0, begin, 0, false);
      }
      int version = head[VERSION_AT] - '0';
      if (version < 1 || version > 9 || !ByteBuffer.wrap(head).equals(head(version))) {
        return new End(0, begin, 0, true);
      } else if (version > VERSION) {
        throw NoteFile.laterFormat(path);
      }
      return entries(in, version, visitor);
    }
  }

  private End entries(InputStream in, int version, Visitor visitor) throws IOException {
    int startBytes = version == 1 ? START_BYTES : START_BYTES + CRC_BYTES;
    LogPosition last = begin;
    long at = HEAD_BYTES;
    while (true) {
      byte[] start = in.readNBytes(startBytes);
      if (start.length < startBytes) {
        return new End(version, last, at, false);
      }
      ByteBuffer numbers = ByteBuffer.wrap(start);
      int length = numbers.getInt();
      long term = numbers.getLong();
      long index = numbers.getLong();
      if ((version > 1 && numbers.getInt() != crc(ByteBuffer.wrap(start, 0, START_BYTES)))
          || length < -1
          || length > MAX_COMMAND_BYTES
          || term < last.term()
          || index != last.index() + 1) {
        return new End(version, last, at, true);
      }
      int bytes = Math.max(length, 0);
      byte[] rest = in.readNBytes(bytes + CRC_BYTES);
      if (rest.length < bytes + CRC_BYTES) {
        return new End(version, last, at, version == 1 && hasFlippedLength(start, length, rest));
      } else if (!verifies(start, rest, bytes)) {
        return new End(version, last, at, true);
      }
      LogPosition position = new LogPosition(term, index);
      ByteString command = length < 0 ? null : UnsafeByteOperations.unsafeWrap(rest, 0, bytes);
      if (!visitor.visit(this, new LogReplay.Entry(position, command))) {
        return new End(version, last, at, false);
      }
      last = position;
      at += start.length + rest.length;
    }
  }

  /* Version 1 has no checksum of the length alone, so a longer one looks like a torn end. */
  private static boolean hasFlippedLength(byte[] start, int length, byte[] rest) {
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      int other = length ^ (1 << bit);
      if (other >= 0
          && other <= rest.length - CRC_BYTES
          && verifies(ByteBuffer.wrap(start.clone()).putInt(other).array(), rest, other)) {
        return true;
      }
    }
    return false;
  }

  private static boolean verifies(byte[] start, byte[] rest, int bytes) {
    return ByteBuffer.wrap(rest).getInt(bytes)
        == crc(ByteBuffer.wrap(start, 0, START_BYTES), ByteBuffer.wrap(rest, 0, bytes));
  }

  private ByteBuffer head(int version) {
    ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
    head.put(("KVLOG " + version + "\n").getBytes(US_ASCII));
    head.putLong(begin.term()).putLong(begin.index());
    return head.putInt(crc(head.duplicate().flip())).flip();
  }

  private static int crc(ByteBuffer... parts) {
    CRC32C crc = new CRC32C();
    for (ByteBuffer part : parts) {
      crc.update(part);
    }
    return (int) crc.getValue();
  }

  /** Only a file without a whole entry may be replaced. */
  void checkEmpty() throws IOException {
    if (Files.exists(path) && !read((file, entry) -> true).last().equals(begin)) {
      throw new IOException(
          "cannot archive commits: "
              + path
              + " already contains different commits and is not overwritten");
    }
  }

  /** Begins the file: on a disk durably on return, in a bucket with its first entries. */
  public FileAppender create() throws IOException {
    FileAppender end;
    if (BackupStorage.of(path) instanceof ObjectStorage bucket) {
      end = new LogObject(bucket, this);
    } else {
      checkEmpty();
      end = DiskStorage.append(path, 0);
    }
    try {
      end.add(head(VERSION));
      end.sync();
      BackupStorage.of(path).sync(path.resolveSibling("."));
      return end;
    } catch (IOException | RuntimeException e) {
      end.close();
      throw e;
    }
  }

  /** Adds an entry at the end of a file, and returns the number of its bytes. */
  public static long append(LogReplay.Entry entry, FileAppender end) throws IOException {
    ByteString command = entry.command();
    ByteBuffer content = command == null ? ByteBuffer.allocate(0) : command.asReadOnlyByteBuffer();
    ByteBuffer start = ByteBuffer.allocate(START_BYTES + CRC_BYTES);
    start.putInt(command == null ? -1 : command.size());
    start.putLong(entry.position().term()).putLong(entry.position().index());
    ByteBuffer crc = ByteBuffer.allocate(CRC_BYTES);
    crc.putInt(crc(start.duplicate().flip(), content.duplicate())).flip();
    start.putInt(crc(start.duplicate().flip()));
    long bytes = (long) start.capacity() + content.remaining() + CRC_BYTES;
    end.add(start.flip(), content, crc);
    return bytes;
  }
}
