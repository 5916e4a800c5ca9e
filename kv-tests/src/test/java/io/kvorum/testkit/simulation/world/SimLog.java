// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.group.log.StoredMembers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.jspecify.annotations.Nullable;

/**
 * Term, vote and entries of a simulated replica. They are in memory while the replica runs, and in
 * Ratis's files while it does not. So the start, a recovery and a copied directory see what they
 * see in production.
 */
final class SimLog {

  private static final String META = "raft-meta";

  long term;
  @Nullable String votedFor;

  /** The last entry that survives a crash. */
  long fsynced = -1;

  private final Path directory;
  private final List<LogEntryProto> entries = new ArrayList<>();

  /** The entries that name members, also those that were purged; at -1 the settings. */
  private final NavigableMap<Long, LogEntryProto> members = new TreeMap<>();

  /** The newest checkpoint when the log was opened or replaced. */
  private LogPosition checkpoint;

  private long first;

  /** Reads the files. They are gone until {@link #save}. */
  SimLog(Path directory, LogPosition checkpoint, RaftConfigurationProto ofSettings)
      throws IOException {
    this.directory = directory;
    this.checkpoint = checkpoint;
    members.put(
        -1L, LogEntryProto.newBuilder().setIndex(-1).setConfigurationEntry(ofSettings).build());
    StoredMembers.applied(directory).ifPresent(this::noteMembers);
    List<LogEntryProto> stored = StoredLog.entries(directory);
    first = stored.isEmpty() ? checkpoint.index() + 1 : stored.get(0).getIndex();
    stored.forEach(this::append);
    fsynced = lastIndex();
    RaftLogTail.discard(directory);
    if (Files.exists(directory.resolve(META))) {
      Properties meta = new Properties();
      try (Reader text = Files.newBufferedReader(directory.resolve(META))) {
        meta.load(text);
      }
      term = Long.parseLong(meta.getProperty("term"));
      votedFor = meta.getProperty("votedFor", "").isEmpty() ? null : meta.getProperty("votedFor");
    }
  }

  /** Writes term, vote and the entries up to an index into the files. */
  void save(long upTo) throws IOException {
    Files.writeString(
        directory.resolve(META),
        "term=" + term + "\nvotedFor=" + Objects.toString(votedFor, "") + "\n");
    if (upTo < first) {
      return;
    }
    ByteArrayOutputStream segment = new ByteArrayOutputStream();
    segment.write("RaftLog1".getBytes(US_ASCII));
    for (LogEntryProto entry : range(first, upTo)) {
      ByteArrayOutputStream record = new ByteArrayOutputStream();
      entry.writeDelimitedTo(record);
      CRC32C crc = new CRC32C();
      crc.update(record.toByteArray());
      record.writeTo(segment);
      segment.write(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array());
    }
    Files.write(directory.resolve("log_inprogress_" + first), segment.toByteArray());
  }

  long firstIndex() {
    return first;
  }

  long lastIndex() {
    return first + entries.size() - 1;
  }

  LogPosition last() {
    return Objects.requireNonNull(position(lastIndex()));
  }

  @Nullable LogEntryProto get(long index) {
    return index < first || index > lastIndex() ? null : entries.get((int) (index - first));
  }

  /** The position of an entry, or of the checkpoint before the log; null if neither is there. */
  @Nullable LogPosition position(long index) {
    LogEntryProto entry = get(index);
    if (entry != null) {
      return new LogPosition(entry.getTerm(), index);
    }
    return index == checkpoint.index() && index == first - 1 ? checkpoint : null;
  }

  List<LogEntryProto> range(long from, long to) {
    return from > to
        ? List.of()
        : List.copyOf(entries.subList((int) (from - first), (int) (to + 1 - first)));
  }

  void append(LogEntryProto entry) {
    entries.add(entry);
    if (entry.hasConfigurationEntry()) {
      noteMembers(entry);
    }
  }

  /** Drops the entries from an index on. */
  void truncate(long index) {
    entries.subList((int) (index - first), entries.size()).clear();
    members.tailMap(index, true).clear();
    fsynced = Math.min(fsynced, index - 1);
  }

  /** Drops the entries below an index. Ratis, which drops whole files, keeps more. */
  void purge(long index) {
    long end = Math.min(index, lastIndex());
    if (end > first) {
      entries.subList(0, (int) (end - first)).clear();
      first = end;
    }
  }

  /** Drops all entries, because a checkpoint was installed. */
  void replaceBy(LogPosition installed, LogEntryProto itsMembers) throws IOException {
    entries.clear();
    members.tailMap(0L, true).clear();
    noteMembers(itsMembers);
    applied(itsMembers);
    checkpoint = installed;
    first = installed.index() + 1;
    fsynced = installed.index();
  }

  private void noteMembers(LogEntryProto entry) {
    members.put(entry.getIndex(), entry);
  }

  /** The newest entry that names members, committed or not. */
  LogEntryProto members() {
    return members.lastEntry().getValue();
  }

  /** The entry that names the members at an index. */
  LogEntryProto membersAt(long index) {
    return members.floorEntry(index).getValue();
  }

  /** Notes an entry with members that is committed, where a start reads it. */
  void applied(LogEntryProto entry) throws IOException {
    if (StoredMembers.applied(directory)
        .filter(known -> known.getIndex() > entry.getIndex())
        .isEmpty()) {
      Files.write(directory.resolve("raft-meta.conf"), entry.toByteArray());
    }
  }
}
