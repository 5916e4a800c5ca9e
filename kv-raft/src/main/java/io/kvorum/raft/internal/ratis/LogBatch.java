// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/** Reads the entries of one append, from a log that may be purged meanwhile. */
final class LogBatch {

  private LogBatch() {}

  /**
   * The entries from {@code first} to {@code last}, or a prefix of them. The prefix ends before an
   * entry that is purged, or that would exceed the bytes.
   *
   * @param hasTime asked behind each entry
   * @throws RaftLogIOException if an entry that the log holds cannot be read
   */
  static List<LogEntryProto> read(
      RaftLog log, long first, long last, long maxBytes, BooleanSupplier hasTime)
      throws RaftLogIOException {
    List<LogEntryProto> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = first; index <= last; index++) {
      LogEntryProto entry = entry(log, index);
      if (entry == null) {
        break;
      }
      bytes += entry.getSerializedSize();
      if (bytes > maxBytes && !entries.isEmpty()) {
        break;
      }
      entries.add(entry);
      if (!hasTime.getAsBoolean()) {
        break;
      }
    }
    return entries;
  }

  /* A purge can also delete the file between the check of the index and the read. */
  private static @Nullable LogEntryProto entry(RaftLog log, long index) throws RaftLogIOException {
    try {
      return log.get(index);
    } catch (RaftLogIOException e) {
      if (log.getTermIndex(index) == null) {
        return null;
      }
      throw e;
    }
  }
}
