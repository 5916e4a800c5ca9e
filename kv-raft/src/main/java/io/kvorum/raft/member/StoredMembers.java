// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.member;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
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
    Path file = log.resolve(FILE);
    if (!Files.exists(file)) {
      return Map.of();
    }
    try (InputStream bytes = Files.newInputStream(file)) {
      return LogEntryProto.parseFrom(bytes).getConfigurationEntry().getPeersList().stream()
          .collect(
              Collectors.toUnmodifiableMap(
                  peer -> peer.getId().toStringUtf8(), peer -> peer.getAddress()));
    }
  }
}
