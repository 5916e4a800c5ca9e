// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** The members of a group as its Raft log has them, read while Ratis does not run. */
public final class StoredMembers {

  private static final String FILE = "raft-meta.conf";

  private StoredMembers() {}

  /**
   * The address of each one that votes, by name; empty when no entry with them has been committed
   * yet.
   *
   * @param log directory of the log
   */
  public static Map<String, String> read(Path log) throws IOException {
    return applied(log).map(StoredMembers::voters).orElse(Map.of());
  }

  /** The newest entry with members that the replica has applied, or got with a checkpoint. */
  public static Optional<LogEntryProto> applied(Path log) throws IOException {
    Path file = log.resolve(FILE);
    return Files.exists(file)
        ? Optional.of(LogEntryProto.parseFrom(Files.readAllBytes(file)))
        : Optional.empty();
  }

  /** The address of each voter that such an entry names. */
  public static Map<String, String> voters(LogEntryProto entry) {
    return entry.getConfigurationEntry().getPeersList().stream()
        .collect(
            Collectors.toUnmodifiableMap(
                peer -> peer.getId().toStringUtf8(), peer -> peer.getAddress()));
  }
}
