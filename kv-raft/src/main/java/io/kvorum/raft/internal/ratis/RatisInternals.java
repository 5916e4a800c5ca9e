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
 * Three things that Ratis 3.3.0 offers no call for, by reflection. With a Ratis that is built
 * otherwise a replica works without them, and the log says so once. {@link RatisElection} has the
 * reflective calls that a replica cannot do without.
 */
final class RatisInternals {

  private static final Logger LOG = LoggerFactory.getLogger(RatisInternals.class);
  private static final String SEGMENTS =
      "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache$";

  /** The internals that this process does without. */
  static final Set<String> MISSED = ConcurrentHashMap.newKeySet();

  private RatisInternals() {}

  /** The channels of Ratis's client of a peer: one for entries and votes, one for heartbeats. */
  static List<ManagedChannel> channels(Object client) {
    try {
      return List.of(
          (ManagedChannel) valueOf(client, "channel"),
          (ManagedChannel) valueOf(client, "hbChannel"));
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("its dead connections are not replaced", e);
      return List.of();
    }
  }

  /** Wakes the thread that writes a log, with the task to purge no files. */
  static void wakeWriter(RaftLog log) {
    try {
      Object writer = valueOf(log, "fileLogWorker");
      Class<?> files = Class.forName(SEGMENTS + "TruncationSegments");
      Constructor<?> listing =
          files.getDeclaredConstructor(
              String.class, Class.forName(SEGMENTS + "SegmentFileInfo"), List.class);
      listing.setAccessible(true);
      method(writer.getClass(), "purge", files)
          .invoke(writer, listing.newInstance("close", null, List.of()));
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("closing a replica takes up to a second longer", e);
    }
  }

  /** Marks a follower as one that is no newcomer any more. */
  static void catchUp(FollowerInfo follower) {
    try {
      method(follower.getClass(), "catchUp").invoke(follower);
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("a learner that is away holds up changes of the members", e);
    }
  }

  static Object valueOf(Object owner, String field) throws ReflectiveOperationException {
    return field(owner.getClass(), field).get(owner);
  }

  static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  static Method method(Class<?> type, String name, Class<?>... parameters)
      throws NoSuchMethodException {
    Method method = type.getDeclaredMethod(name, parameters);
    method.setAccessible(true);
    return method;
  }

  private static void missed(String consequence, Exception cause) {
    if (MISSED.add(consequence)) {
      LOG.warn("this Ratis is not the one that Kvorum was built with: {}", consequence, cause);
    }
  }
}
