// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.log;

import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/** The members of a group as its Raft log has them, read while Ratis does not run. */
public final class StoredMembers {

  private static final String FILE = "raft-meta.conf";

  private StoredMembers() {}

  /** The position of the entry that {@link #read} reads. */
  public static Optional<LogPosition> position(Path log) throws IOException {
    return applied(log).map(entry -> new LogPosition(entry.getTerm(), entry.getIndex()));
  }

  /**
   * The voters that a start would find: those of the newest entry, committed or not. The log must
   * be checked.
   */
  public static Set<String> newest(Path log) throws IOException {
    return Stream.concat(applied(log).stream(), StoredLog.lastConfiguration(log).stream())
        .max(Comparator.comparingLong(LogEntryProto::getIndex))
        .map(entry -> voters(entry).keySet())
        .orElse(Set.of());
  }

  /**
   * The address of each voter, by name; empty when no configuration entry has been committed yet.
   *
   * @param log directory of the log
   */
  public static Map<String, String> read(Path log) throws IOException {
    return applied(log).map(StoredMembers::voters).orElse(Map.of());
  }

  /** As {@link #read}, with the learners. */
  public static Map<String, String> readWithLearners(Path log) throws IOException {
    return applied(log).stream()
        .map(LogEntryProto::getConfigurationEntry)
        .flatMap(all -> Stream.concat(all.getPeersList().stream(), all.getListenersList().stream()))
        .collect(
            Collectors.toUnmodifiableMap(
                peer -> peer.getId().toStringUtf8(),
                peer -> peer.getAddress(),
                (voter, learner) -> voter));
  }

  /**
   * The newest configuration entry that the replica has applied, or got with a checkpoint.
   *
   * @throws StoreCorruptException if its file is cut or empty
   */
  public static Optional<LogEntryProto> applied(Path log) throws IOException {
    Path file = log.resolve(FILE);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      LogEntryProto entry = LogEntryProto.parseFrom(Files.readAllBytes(file));
      if (entry.getConfigurationEntry().getPeersCount() == 0) { // cut between two fields
        throw damaged(file, null);
      }
      return Optional.of(entry);
    } catch (InvalidProtocolBufferException e) {
      throw damaged(file, e);
    }
  }

  private static StoreCorruptException damaged(Path file, @Nullable Exception cause) {
    return new StoreCorruptException(
        file
            + " is damaged: it does not list the members of the group; move the data directory"
            + " away and start the replica again to fetch a copy of the data from the other"
            + " replicas. If the replica has always been the group's only member, delete only"
            + " this file",
        cause);
  }

  /** The address of each voter that such an entry names. */
  public static Map<String, String> voters(LogEntryProto entry) {
    return entry.getConfigurationEntry().getPeersList().stream()
        .collect(
            Collectors.toUnmodifiableMap(
                peer -> peer.getId().toStringUtf8(), peer -> peer.getAddress()));
  }
}
