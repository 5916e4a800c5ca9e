// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.log;

import io.kvorum.api.LogPosition;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Finds the files of a closed log that conflict with a checkpoint: they hold entries of a former
 * leader that were never committed. Releases up to 0.4 kept such entries below a received
 * checkpoint, and appended the real log after them.
 */
final class DeadEntries {

  /*
   * Implementation notes. Ratis begins a new file with each term, and after each truncation. So
   * where the real log continues dead entries, a file ends exactly with the checkpoint. The later
   * files must stay, because they hold acknowledged entries. If they are dead too, they are an
   * ordinary uncommitted tail, which the leader overwrites.
   *
   * The replica may have replaced the received checkpoint by its own since. The joint still shows
   * where a term begins with a command, because each leader's first entry is a configuration.
   */

  private DeadEntries() {}

  /** How many of the oldest segments must go. The checkpoints hold what is committed of them. */
  static int count(List<Segment> segments, List<LogPosition> checkpoints) throws IOException {
    long covered = checkpoints.stream().mapToLong(LogPosition::index).max().orElse(-1);
    LogEntryProto next = null; // the first entry of the following segment
    for (int i = segments.size() - 1; i >= 0; i--) {
      Segment segment = segments.get(i);
      LogEntryProto first =
          segment.start() <= covered + 1 && covered >= 0 ? StoredLog.first(segment) : null;
      if (first == null) {
        continue;
      }
      for (LogPosition checkpoint : checkpoints) {
        if (first.getTerm() != checkpoint.term() && conflicts(segment, checkpoint)) {
          boolean isContinued =
              segment.end() == checkpoint.index()
                  && next != null
                  && next.getTerm() >= checkpoint.term();
          return isContinued ? i + 1 : segments.size();
        }
      }
      if (next != null && next.getTerm() != first.getTerm() && !next.hasConfigurationEntry()) {
        return i + 1;
      }
      next = first;
    }
    return 0;
  }

  private static boolean conflicts(Segment segment, LogPosition checkpoint) throws IOException {
    long index = checkpoint.index();
    return segment.start() <= index
        && (segment.isOpen() || index <= segment.end())
        && StoredLog.entries(segment).stream()
            .anyMatch(entry -> entry.getIndex() == index && entry.getTerm() != checkpoint.term());
  }
}
