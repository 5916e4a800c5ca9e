// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.raft.CommitLimit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.jspecify.annotations.Nullable;

/**
 * The progress of the replicas to which this node sends a group's log, while it leads that group.
 * New members are among them before they vote. Any thread.
 */
public final class Followers {

  /** One follower, as its appender knows it. No method waits. */
  interface Follower {

    /** The last entry of the log that the follower is known to have. */
    long matchIndex();

    /** The match index as far as it counts for commits, see {@link CommitLimit}. */
    default long countedIndex() {
      return matchIndex();
    }

    /** Counts the match index as far as the limit allows now. */
    default void countMatch() {}

    /** For how long the follower has not answered. */
    long silentMillis();

    /** Why the follower does not keep up; null while it does. */
    @Nullable String problem();

    /** Whether a long append may still be on its way to the follower. */
    default boolean isSending() {
      return false;
    }

    /** Has Ratis give the follower up, if it is a newcomer. */
    void abandon();

    /** The log or its commit index has grown. */
    void notifyLogAppender();

    /** Sends the follower the commit index now, unless it has said that it knows. */
    void triggerHeartbeat();

    /** The same, as soon as the next entries that the follower gets commit. */
    default void oweNextCommit() {}

    /** A heartbeat that may travel with those of other groups; null unless the follower is idle. */
    @Nullable AppendEntriesRequestProto heartbeat();

    /** The follower has answered such a heartbeat. */
    void answered(AppendEntriesReplyProto reply);

    /** Sends a heartbeat of its own, unless the follower has just answered. */
    void tick();

    /** The follower listens again, so the backoff of its streams ends. */
    default void hasStarted() {}
  }

  private final Map<UUID, Map<String, Follower>> followers = new ConcurrentHashMap<>();
  private final Function<UUID, @Nullable RatisGroup> groups;

  /* Learners that must not vote yet, regardless of their logs, each with the reason. */
  private final Map<UUID, ConcurrentMap<String, String>> heldBack = new ConcurrentHashMap<>();

  /** Knows no group. */
  public Followers() {
    this(group -> null);
  }

  Followers(Function<UUID, @Nullable RatisGroup> groups) {
    this.groups = groups;
  }

  /** A follower of a group holds more now. False if Ratis must be told. */
  boolean commit(UUID group) {
    RatisGroup found = groups.apply(group);
    return found != null && found.commitWhatIsHeld();
  }

  /** A group that is being removed still gets answers, and its leases still last. */
  CommitLimit limit(UUID group) {
    RatisGroup found = groups.apply(group);
    return found == null ? CommitLimit.ALL : found.commitLimit();
  }

  void countMatches(UUID group) {
    of(group).values().forEach(Follower::countMatch);
  }

  /** A new member is about to count as caught up; see {@link AppendOnce#admitChange}. */
  void admitChange(UUID group) {
    Optional.ofNullable(groups.apply(group)).ifPresent(RatisGroup::admitChange);
  }

  ConcurrentMap<String, String> heldBack(UUID group) {
    return heldBack.computeIfAbsent(group, id -> new ConcurrentHashMap<>());
  }

  synchronized void begin(UUID group, String id, Follower follower) {
    followers.computeIfAbsent(group, first -> new ConcurrentHashMap<>()).put(id, follower);
  }

  /** Another appender may have taken its place. */
  synchronized void end(UUID group, String id, Follower follower) {
    Map<String, Follower> ofGroup = followers.get(group);
    if (ofGroup != null && ofGroup.remove(id, follower) && ofGroup.isEmpty()) {
      followers.remove(group);
    }
  }

  private Map<String, Follower> of(UUID group) {
    return followers.getOrDefault(group, Map.of());
  }

  /** All followers, by the names of their replicas. */
  Map<String, List<Follower>> byReplica() {
    Map<String, List<Follower>> byReplica = new HashMap<>();
    for (Map<String, Follower> ofGroup : followers.values()) {
      ofGroup.forEach((id, follower) ->
          byReplica.computeIfAbsent(id, first -> new ArrayList<>()).add(follower));
    }
    return byReplica;
  }

  /** Whether a long append of any group may still be on its way. */
  boolean isSending() {
    return followers.values().stream()
        .flatMap(ofGroup -> ofGroup.values().stream())
        .anyMatch(Follower::isSending);
  }

  Optional<Follower> find(UUID group, String id) {
    return Optional.ofNullable(of(group).get(id));
  }

  void notifyAppenders(UUID group) {
    of(group).values().forEach(Follower::notifyLogAppender);
  }

  /** An index of each follower of a group, by its name; -1 for an unknown one. */
  ToLongFunction<String> indexes(UUID group, ToLongFunction<Follower> index) {
    Map<String, Follower> ofGroup = of(group);
    return id -> {
      Follower follower = ofGroup.get(id);
      return follower == null ? -1 : index.applyAsLong(follower);
    };
  }
}
