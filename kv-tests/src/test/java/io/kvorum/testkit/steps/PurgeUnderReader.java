// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.ratis.RatisGroup;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;

/**
 * Purges a leader's log in the instant in which an appender is about to read an entry. No message
 * or write marks that instant. So this takes turns with the appender at the log's lock, which is
 * fair, and looks where the appender waits.
 */
final class PurgeUnderReader {

  private static final long TURN_NANOS = 200_000;

  private final RaftLog log;
  private final ReentrantReadWriteLock lock;
  private final String appenderName;
  private volatile boolean hasPurged;

  PurgeUnderReader(KvNode leader, String follower) {
    try {
      Method first = KvGroups.class.getDeclaredMethod("first");
      Field ofLog = RaftLogBase.class.getDeclaredField("lock");
      AccessibleObject.setAccessible(new AccessibleObject[] {first, ofLog}, true);
      this.log = ((RatisGroup) ((Replica) first.invoke(leader.groups())).server()).log();
      this.lock = (ReentrantReadWriteLock) ofLog.get(log);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the log of a node is not where it was", e);
    }
    String name = ((RaftLogBase) log).getName();
    this.appenderName = name.substring(0, name.lastIndexOf('-')) + "->" + follower;
  }

  /**
   * Begins to wait for a read at a moment when the purge is due, and then purges up to the index.
   *
   * @param goOn false ends the wait without a purge
   */
  void begin(long index, BooleanSupplier isDue, BooleanSupplier goOn) {
    BooleanSupplier waits = () -> !hasPurged && goOn.getAsBoolean();
    Thread[] pair = new Thread[2];
    for (int i = 0; i < pair.length; i++) {
      int other = 1 - i;
      pair[i] = new Thread(() -> takeTurns(pair[other], index, isDue, waits));
    }
    Arrays.stream(pair).forEach(Thread::start);
  }

  /* One of two threads holds the lock while the other stands in line, so no reader passes twice. */
  private void takeTurns(Thread other, long index, BooleanSupplier isDue, BooleanSupplier waits) {
    while (waits.getAsBoolean()) {
      lock.writeLock().lock();
      try {
        while (waits.getAsBoolean()
            && !(lock.hasQueuedThread(other) && lock.getQueueLength() > 1)) {
          LockSupport.parkNanos(TURN_NANOS);
        }
        if (waits.getAsBoolean() && isDue.getAsBoolean() && appenderWaitsToRead()) {
          var _ = log.purge(index);
          hasPurged = true;
        }
      } finally {
        lock.writeLock().unlock();
      }
    }
  }

  private boolean appenderWaitsToRead() {
    ThreadGroup all = Thread.currentThread().getThreadGroup();
    Thread[] threads = new Thread[2 * all.activeCount()];
    var _ = all.enumerate(threads);
    return Arrays.stream(threads)
        .filter(Objects::nonNull)
        .filter(thread -> thread.getName().startsWith(appenderName) && lock.hasQueuedThread(thread))
        .flatMap(thread -> Arrays.stream(thread.getStackTrace()))
        .anyMatch(frame ->
            frame.getClassName().endsWith(".SegmentedRaftLog")
                && frame.getMethodName().equals("get"));
  }
}
