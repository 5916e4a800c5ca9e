// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.log;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointCheck;
import io.kvorum.store.DurableFiles;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.jspecify.annotations.Nullable;

/** Reads a Raft log that is not open, and that {@link RaftLogTail#check} has found sound. */
public final class StoredLog {

  private static final int HEADER_BYTES = 8;
  private static final int CRC_BYTES = 4;

  private StoredLog() {}

  /** The position of the last entry; empty when the log holds none. */
  public static Optional<LogPosition> last(Path directory) throws IOException {
    List<Segment> segments = Segment.in(directory);
    for (int i = segments.size() - 1; i >= 0; i--) {
      List<LogEntryProto> entries = entries(segments.get(i));
      if (!entries.isEmpty()) {
        return Optional.of(LogReplay.Entry.of(entries.get(entries.size() - 1)).position());
      }
    }
    return Optional.empty();
  }

  /** Whether no file holds an entry up to this index, for good. The log may be open. */
  public static boolean beginsAfter(Path directory, long index) throws IOException {
    List<Segment> segments = Segment.in(directory);
    boolean isCut = segments.stream().allMatch(segment -> segment.start() > index);
    if (isCut && !segments.isEmpty()) {
      DurableFiles.sync(directory);
    }
    return isCut;
  }

  /** Whether a file goes on past this index, so that the log cannot be cut there. */
  public static boolean spans(Path directory, long index) throws IOException {
    return Segment.in(directory).stream()
        .anyMatch(each -> each.start() <= index && (each.isOpen() || each.end() > index));
  }

  /** The last entry that names the members, committed or not; empty if the log holds none. */
  public static Optional<LogEntryProto> lastConfiguration(Path directory) throws IOException {
    LogEntryProto last = null;
    for (Segment segment : Segment.in(directory)) {
      for (LogEntryProto entry : entries(segment)) {
        last = entry.hasConfigurationEntry() ? entry : last;
      }
    }
    return Optional.ofNullable(last);
  }

  /**
   * Brings a store to the end of the log, as if every entry was committed. The newest checkpoint is
   * installed first if the store has not reached it.
   *
   * @throws io.kvorum.api.StoreCorruptException if entries are missing
   */
  public static void applyAll(Path directory, CheckpointableStore store) throws IOException {
    for (Path checkpoint : CheckpointCheck.checkpoints(directory.resolveSibling("sm"))) {
      if (CheckpointCheck.isAhead(checkpoint, store.appliedPosition())) {
        store.installCheckpoint(CheckpointCheck.verify(checkpoint));
      }
    }
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (Segment segment : Segment.in(directory)) {
        for (LogEntryProto entry : entries(segment)) {
          if (entry.getIndex() > replay.position().index()) {
            var _ = replay.add(LogReplay.Entry.of(entry));
          }
        }
      }
      replay.finish();
    }
  }

  /** All entries, the oldest first. */
  public static List<LogEntryProto> entries(Path directory) throws IOException {
    List<LogEntryProto> all = new ArrayList<>();
    for (Segment segment : Segment.in(directory)) {
      all.addAll(entries(segment));
    }
    return all;
  }

  /** The first entry of a segment; null if it has none. */
  static @Nullable LogEntryProto first(Segment segment) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(segment.file()))) {
      in.skipNBytes(HEADER_BYTES);
      LogEntryProto entry = LogEntryProto.parseDelimitedFrom(in);
      return entry == null || entry.getSerializedSize() == 0 ? null : entry;
    }
  }

  /* The package shows the format. Behind the last record there may be zeros. */
  static List<LogEntryProto> entries(Segment segment) throws IOException {
    byte[] bytes = Files.readAllBytes(segment.file());
    List<LogEntryProto> entries = new ArrayList<>();
    int at = HEADER_BYTES;
    while (at < bytes.length && bytes[at] != 0) {
      CodedInputStream head = CodedInputStream.newInstance(bytes, at, bytes.length - at);
      int length = head.readRawVarint32();
      at += head.getTotalBytesRead();
      entries.add(LogEntryProto.parseFrom(CodedInputStream.newInstance(bytes, at, length)));
      at += length + CRC_BYTES;
    }
    return entries;
  }
}
