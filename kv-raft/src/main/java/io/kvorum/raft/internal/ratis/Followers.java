// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * The progress of the replicas to which this replica sends a group's log, while it leads that
 * group. New members are among them before they vote. Any thread.
 */
public final class Followers {

  /** One follower, as its appender thread knows it. */
  interface Follower {

    /** The last entry of the log that the follower is known to have. */
    long matchIndex();

    /** For how long the follower has not answered. */
    long silentMillis();

    /** Why the follower does not keep up; null while it does. */
    @Nullable String problem();

    /** Has Ratis give the follower up, if it is a newcomer. */
    void abandon();

    /** The heartbeat to send now, if the follower is to get no other message; otherwise null. */
    @Nullable AppendEntriesRequestProto heartbeat();

    /**
     * The follower has answered such a heartbeat.
     *
     * @param sent when the heartbeat was sent
     */
    void answered(AppendEntriesReplyProto reply, Timestamp sent);
  }

  private record Key(UUID group, String id) {}

  private final Map<Key, Follower> followers = new ConcurrentHashMap<>();

  /* Learners that must not vote yet, regardless of their logs, each with the reason. */
  private final Map<UUID, ConcurrentMap<String, String>> heldBack = new ConcurrentHashMap<>();

  ConcurrentMap<String, String> heldBack(UUID group) {
    return heldBack.computeIfAbsent(group, id -> new ConcurrentHashMap<>());
  }

  void begin(UUID group, String id, Follower follower) {
    followers.put(new Key(group, id), follower);
  }

  /** Another thread may have taken its place. */
  void end(UUID group, String id, Follower follower) {
    boolean unused = followers.remove(new Key(group, id), follower);
  }

  /** All followers, by the names of their replicas. */
  Map<String, List<Follower>> byReplica() {
    Map<String, List<Follower>> byReplica = new HashMap<>();
    followers.forEach(
        (key, follower) ->
            byReplica.computeIfAbsent(key.id(), id -> new ArrayList<>()).add(follower));
    return byReplica;
  }

  Optional<Follower> find(UUID group, String id) {
    return Optional.ofNullable(followers.get(new Key(group, id)));
  }
}
