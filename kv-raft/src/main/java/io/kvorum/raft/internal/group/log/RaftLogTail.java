// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.log;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.checkpoint.CheckpointCheck;
import io.kvorum.fsm.checkpoint.LogRange;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the Raft log of a closed replica fit to be opened: cuts off a torn last write, drops
 * entries that conflict with a checkpoint, and refuses damage. The package shows the format and the
 * rule.
 */
public final class RaftLogTail {

  private static final Logger LOG = LoggerFactory.getLogger(RaftLogTail.class);

  private RaftLogTail() {}

  /**
   * The content of the log.
   *
   * @param range the entries that are there after the cut
   * @param cutBytes how many bytes of a torn write were cut off
   */
  public record Result(LogRange range, long cutBytes) {}

  /**
   * Checks the log in a directory, which may be missing. Reads every byte of it. The log is fsynced
   * on return, a cut included.
   *
   * @param maxEntryBytes longest entry that may be in the log
   * @throws InvalidArgumentException if it holds a longer entry; nothing was changed
   * @throws StoreCorruptException if it is damaged, naming file and offset; nothing was changed
   * @throws StoreFailedException if it cannot be read or cut
   */
  public static Result check(Path directory, int maxEntryBytes) {
    return checkRecords(directory, maxEntryBytes, record -> {});
  }

  /** The same, and shows each command with its index. It shares the array of its whole file. */
  public static Result check(
      Path directory, int maxEntryBytes, BiConsumer<Long, ByteString> commands) {
    return checkRecords(directory, maxEntryBytes, record -> show(record, commands));
  }

  private static void show(ByteString record, BiConsumer<Long, ByteString> commands) {
    CodedInputStream in = record.newCodedInput();
    in.enableAliasing(true);
    try {
      int _ = in.readRawVarint32();
      LogEntryProto entry = LogEntryProto.parseFrom(in);
      commands.accept(entry.getIndex(), entry.getStateMachineLogEntry().getLogData());
    } catch (IOException e) {
      throw new StoreCorruptException("the Raft log holds a record that is no entry", e);
    }
  }

  private static Result checkRecords(
      Path directory, int maxEntryBytes, Consumer<ByteString> records) {
    Result found = scan(directory, maxEntryBytes, true, records);
    return dropDeadEntries(directory)
        ? new Result(verify(directory, maxEntryBytes).range(), found.cutBytes())
        : found;
  }

  private static boolean dropDeadEntries(Path directory) {
    try {
      List<Segment> segments = segments(directory);
      List<LogPosition> checkpoints =
          CheckpointCheck.checkpoints(directory.resolveSibling("sm")).stream()
              .map(CheckpointCheck::position)
              .toList();
      int dead = DeadEntries.count(segments, checkpoints);
      if (dead == 0) {
        return false;
      }
      LOG.warn(
          "{}: deleting {} obsolete Raft log files, because a checkpoint supersedes them. No"
              + " committed entry is lost, and no action is needed",
          directory,
          dead);
      if (dead == segments.size()) {
        discard(directory);
      } else {
        delete(directory, segments.subList(0, dead));
      }
      return true;
    } catch (IOException e) {
      throw new StoreFailedException(
          "the Raft log in " + directory + " cannot be truncated: " + DiskError.reason(e), e);
    }
  }

  /** As {@link #check}, but changes nothing: a torn last write stays. */
  public static Result verify(Path directory, int maxEntryBytes) {
    return scan(directory, maxEntryBytes, false, record -> {});
  }

  private static Result scan(
      Path directory, int maxEntryBytes, boolean settles, Consumer<ByteString> records) {
    try {
      List<Segment> segments = segments(directory);
      if (segments.isEmpty()) {
        return new Result(LogRange.NONE, 0);
      }
      checkOrder(segments);
      long first = segments.get(0).start();
      Result result = new Result(new LogRange(first, first - 1), 0);
      for (Segment segment : segments) {
        result = scan(segment, maxEntryBytes, settles, records); // only the last one can be cut
      }
      return new Result(new LogRange(first, result.range().last()), result.cutBytes());
    } catch (IOException e) {
      throw new StoreFailedException(
          "the Raft log in " + directory + " cannot be read: " + DiskError.reason(e), e);
    }
  }

  /**
   * Removes all entries, durably on return. For a log that a checkpoint holds as a whole, and more:
   * Ratis would keep its open segment, and can append nothing but the segment's next entry to it
   * ("gap between start index ..."). The newest segments go first, so that a crash in between
   * leaves a log without a gap, which the next start removes.
   *
   * @throws StoreFailedException if it cannot be removed
   */
  public static void discard(Path directory) {
    try {
      List<Segment> segments = new ArrayList<>(Segment.in(directory));
      Collections.reverse(segments);
      delete(directory, segments);
    } catch (IOException e) {
      throw new StoreFailedException(
          "the Raft log in " + directory + " cannot be removed: " + DiskError.reason(e), e);
    }
  }

  private static void delete(Path directory, List<Segment> segments) throws IOException {
    for (Segment segment : segments) {
      Files.delete(segment.file());
      DurableFiles.sync(directory);
    }
  }

  private static List<Segment> segments(Path directory) throws IOException {
    return Segment.in(directory).stream()
        .filter(segment -> !segment.isOpen() || segment.file().toFile().length() > 0)
        .toList();
  }

  private static void checkOrder(List<Segment> segments) {
    for (int i = 1; i < segments.size(); i++) {
      Segment before = segments.get(i - 1);
      Segment segment = segments.get(i);
      if (before.isOpen() || segment.start() != before.end() + 1) {
        throw damaged(
            segment.file(),
            0,
            "it does not continue from the end of " + before.file().getFileName());
      }
    }
  }

  private static Result scan(
      Segment segment, int maxEntryBytes, boolean settles, Consumer<ByteString> records)
      throws IOException {
    byte[] bytes = Files.readAllBytes(segment.file());
    SegmentScan.Verdict verdict = new SegmentScan(bytes, maxEntryBytes).run(records);
    if (verdict.end() == SegmentScan.End.TOO_LONG) {
      throw new InvalidArgumentException(
          "cannot read the Raft log file "
              + segment.file()
              + ": the entry at offset "
              + verdict.offset()
              + " is longer than the "
              + maxEntryBytes
              + " bytes allowed by maxValueBytes. Start the replica with the maxValueBytes it"
              + " had before, and lower the setting after the next checkpoint");
    }
    if (!segment.isOpen()) {
      if (verdict.end() != SegmentScan.End.CLEAN) {
        throw damaged(segment.file(), verdict.offset(), "a record fails verification");
      }
      long expected = segment.end() - segment.start() + 1;
      if (verdict.records() != expected) {
        throw damaged(
            segment.file(),
            verdict.offset(),
            "it holds " + verdict.records() + " entries, but its file name indicates " + expected);
      }
      return new Result(new LogRange(segment.start(), segment.end()), 0);
    }
    if (verdict.end() == SegmentScan.End.DAMAGED) {
      throw damaged(
          segment.file(),
          verdict.offset(),
          "a record fails verification, and an interrupted write is not the cause");
    }
    long cut = verdict.end() == SegmentScan.End.TORN ? bytes.length - (long) verdict.offset() : 0;
    if (settles) {
      settle(segment.file(), cut, verdict);
    }
    return new Result(new LogRange(segment.start(), segment.start() + verdict.records() - 1), cut);
  }

  /* The writes of a killed process may be in memory only, and Ratis takes them for fsynced. */
  private static void settle(Path file, long cut, SegmentScan.Verdict verdict) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      if (cut > 0) {
        channel.truncate(verdict.offset());
      }
      channel.force(true);
    }
    if (cut > 0) {
      LOG.warn(
          "{}: repaired this Raft log file after an interrupted write: truncated {} bytes at"
              + " offset {} and kept the {} valid entries",
          file,
          cut,
          verdict.offset(),
          verdict.records());
    }
  }

  private static StoreCorruptException damaged(Path file, long offset, String what) {
    return new StoreCorruptException(
        "the Raft log file "
            + file
            + " is damaged at offset "
            + offset
            + ": "
            + what
            + ". Move this replica's data directory away and restart the replica; it will fetch"
            + " a copy of the data from the other replicas",
        null);
  }
}
