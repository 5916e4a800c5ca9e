// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.testkit.wire.Message;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Names the messages and durable writes of a procedure, so that a step of one run can be found in
 * the next. Heartbeats, reads and ordinary entries are no steps. Thread-safe.
 */
final class Steps {

  private static final List<String> FILES =
      List.of("raft-meta.conf", "raft-meta", "IDENTITY", "PEERS");

  private final long firstIndex;
  private final boolean followsWrite;

  // guarded by this
  private final Set<String> seen = new LinkedHashSet<>();
  private final Map<Long, String> configurations = new HashMap<>();
  private final Map<String, String> unsynced = new HashMap<>(); // entry, by replica
  private final Map<String, Integer> counts = new HashMap<>();
  private long writeIndex;

  /**
   * For a procedure whose entries begin at this index.
   *
   * @param followsWrite whether the first ordinary entry has steps too
   */
  Steps(long firstIndex, boolean followsWrite) {
    this.firstIndex = firstIndex;
    this.followsWrite = followsWrite;
  }

  synchronized List<String> seen() {
    return List.copyOf(seen);
  }

  /** The name of a message that is a new step; null for any other. */
  synchronized @Nullable String of(Message message) {
    String subject = subject(message.isAnswer() ? message.request() : message.body());
    if (subject == null) {
      return null;
    }
    return once(
        message.isAnswer()
            ? message.from() + " answers " + subject + " of " + message.to()
            : message.to() + " gets " + subject + " of " + message.from());
  }

  /** What a request is about; null if it is no step. */
  synchronized @Nullable String subject(@Nullable Object request) {
    return switch (request) {
      case AppendEntriesRequestProto append -> {
        String newest = null;
        for (LogEntryProto entry : append.getEntriesList()) {
          newest = hasSteps(entry) ? name(entry) : newest;
        }
        yield newest;
      }
      case RequestVoteRequestProto vote -> vote.getPreVote() ? "the pre-vote" : "the vote";
      case StartLeaderElectionRequestProto _ -> "the order to stand";
      case InstallSnapshotRequestProto part -> {
        if (part.getSnapshotChunk().getDone()) {
          yield "the last part";
        }
        yield part.getSnapshotChunk().getRequestIndex() == 0 ? "the first part" : "a further part";
      }
      case PeerRequest.HandshakeRequest _ -> "the greeting";
      case PeerRequest.AddMember _ -> "the request to join";
      default -> null;
    };
  }

  /** A replica has written to a file. */
  synchronized void written(String replica, String path, byte[] bytes) {
    if (!isLog(path)) {
      return;
    }
    // Records of Ratis: length, entry, checksum. Anything else is the header, or zeros ahead.
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    try {
      if (bytes.length > 0 && bytes[0] == 'R') {
        in.skipRawBytes("RaftLog1".length());
      }
      while (!in.isAtEnd()) {
        byte[] record = in.readByteArray();
        if (record.length == 0) {
          return;
        }
        LogEntryProto entry = LogEntryProto.parseFrom(record);
        if (hasSteps(entry)) {
          unsynced.put(replica, name(entry));
        }
        in.skipRawBytes(Integer.BYTES);
      }
    } catch (IOException partOfARecord) {
      // It is the rest of a long entry, and a configuration is short.
    }
  }

  /** The name of a completed fsync that is a new step; null for any other. */
  synchronized @Nullable String synced(String replica, String path) {
    if (isLog(path)) {
      String entry = unsynced.remove(replica);
      return entry == null ? null : once(replica + " syncs " + entry);
    }
    String name = path.substring(path.lastIndexOf('/') + 1);
    if (name.startsWith("raft-meta.bootstrap")) { // no start reads it
      return null;
    }
    for (String file : FILES) {
      if (name.startsWith(file)) {
        int count = counts.merge(replica + file, 1, Integer::sum);
        return once(replica + " syncs " + file + (count == 1 ? "" : " " + count));
      }
    }
    if (name.equals("current")) {
      return once(replica + " syncs the name of raft-meta");
    } else if (path.contains("/tmp/snapshot")) {
      counts.put(replica + " receives", 1);
      return once(replica + " syncs the received checkpoint");
    }
    return counts.containsKey(replica + " receives") && path.startsWith("store")
        ? once(replica + " syncs the new store" + (name.startsWith("CURRENT") ? "'s name" : ""))
        : null;
  }

  private static boolean isLog(String path) {
    return path.contains("/current/log_");
  }

  private boolean hasSteps(LogEntryProto entry) {
    if (entry.getIndex() < firstIndex) {
      return false;
    } else if (followsWrite && writeIndex == 0 && entry.hasStateMachineLogEntry()) {
      writeIndex = entry.getIndex();
    }
    return entry.hasConfigurationEntry() || entry.getIndex() == writeIndex;
  }

  private String name(LogEntryProto entry) {
    if (!entry.hasConfigurationEntry()) {
      return "the write";
    }
    return configurations.computeIfAbsent(
        entry.getIndex(), index -> "configuration " + (configurations.size() + 1));
  }

  private @Nullable String once(String step) {
    return seen.add(step) ? step : null;
  }
}
