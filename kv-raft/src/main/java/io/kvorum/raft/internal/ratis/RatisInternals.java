// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The two things that Ratis 3.3.0 offers no call for, by reflection. With a Ratis that is built
 * otherwise a replica works without them, and the log says so once.
 */
final class RatisInternals {

  private static final Logger LOG = LoggerFactory.getLogger(RatisInternals.class);
  private static final String SEGMENTS =
      "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache$";

  /** What this process does without. */
  static final Set<String> MISSED = ConcurrentHashMap.newKeySet();

  private RatisInternals() {}

  /** The channels of Ratis's client of a peer: one for entries and votes, one for heartbeats. */
  static List<ManagedChannel> channels(Object client) {
    try {
      return List.of(
          (ManagedChannel) field(client, "channel"), (ManagedChannel) field(client, "hbChannel"));
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("its dead connections are not replaced", e);
      return List.of();
    }
  }

  /** Wakes the thread that writes a log, with the task to purge no files. */
  static void wakeWriter(RaftLog log) {
    try {
      Object writer = field(log, "fileLogWorker");
      Class<?> files = Class.forName(SEGMENTS + "TruncationSegments");
      Constructor<?> listing =
          files.getDeclaredConstructor(
              String.class, Class.forName(SEGMENTS + "SegmentFileInfo"), List.class);
      Method purge = writer.getClass().getDeclaredMethod("purge", files);
      listing.setAccessible(true);
      purge.setAccessible(true);
      purge.invoke(writer, listing.newInstance("close", null, List.of()));
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("closing a replica takes up to a second longer", e);
    }
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  private static void missed(String consequence, Exception cause) {
    if (MISSED.add(consequence)) {
      LOG.warn("this Ratis is not the one that Kvorum was built with: {}", consequence, cause);
    }
  }

  /** Marks a follower as one that is no newcomer any more. */
  static void catchUp(FollowerInfo follower) {
    try {
      Method method = follower.getClass().getDeclaredMethod("catchUp");
      method.setAccessible(true);
      Object unused = method.invoke(follower);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this Ratis cannot keep learners", e);
    }
  }
}
