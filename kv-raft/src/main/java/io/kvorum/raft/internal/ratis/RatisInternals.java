// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.File;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.DataQueue;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Things that Ratis offers no call for, by reflection. If the JVM forbids the access, a replica
 * works without them, and the log says so once. {@link RatisElection} has the reflective calls that
 * a replica cannot do without.
 */
final class RatisInternals {

  private static final Logger LOG = LoggerFactory.getLogger(RatisInternals.class);
  private static final String OWN_CACHES = "each group keeps a full-size log cache on the heap";

  static final String NO_WRITER =
      "each group keeps a large direct buffer, and writes wait during a membership change";

  /** The internals that this process does without. */
  static final Set<String> MISSED = ConcurrentHashMap.newKeySet();

  private RatisInternals() {}

  /** Has the updater of a server wait on this signal from now on; false if it does not. */
  static boolean replaceSignalOfUpdater(RaftServer.Division server, AwaitForSignal signal) {
    try {
      Object updater = updaterOf(server);
      field(updater.getClass(), "awaitForSignal").set(updater, signal);
      return true;
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("an entry may be applied 100 ms late, and commits need an extra thread switch", e);
      return false;
    }
  }

  /**
   * Ends the updater of a closing server, if it has failed. One that fails after the close has
   * begun spins, and the close waits for it. May block.
   */
  static void endFailedUpdater(RaftServer.Division server) {
    try {
      Object updater = updaterOf(server);
      if (valueOf(updater, "state").toString().equals("EXCEPTION")) {
        method(updater.getClass(), "stopAndJoin").invoke(updater);
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("a close can hang if the disk fails meanwhile", e);
    }
  }

  private static Object updaterOf(RaftServer.Division server) throws ReflectiveOperationException {
    return ((Supplier<?>) valueOf(valueOf(server, "state"), "stateMachineUpdater")).get();
  }

  /**
   * Tells the members of a group. Ratis tells them under a monitor that its own threads need for
   * each commit, so a virtual thread reads the field.
   */
  static Supplier<RaftConfiguration> membersOf(RaftServer.Division server) {
    try {
      Object manager = valueOf(valueOf(server, "state"), "configurationManager");
      VarHandle current =
          MethodHandles.privateLookupIn(manager.getClass(), MethodHandles.lookup())
              .unreflectVarHandle(field(manager.getClass(), "currentConf"));
      return () ->
          Thread.currentThread().isVirtual()
              ? (RaftConfiguration) current.getVolatile(manager)
              : server.getRaftConf();
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("reads of virtual threads can hold writes up while all carriers are busy", e);
      return server::getRaftConf;
    }
  }

  /** The pool in which a server ends its appends. */
  static Optional<ThreadPoolExecutor> serverPool(RaftServer.Division server) {
    try {
      return Optional.of((ThreadPoolExecutor) valueOf(server, "serverExecutor"));
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("each answer of a follower changes threads", e);
      return Optional.empty();
    }
  }

  /**
   * Ends the thread that bounds the cache of a log, and has a pool do its work. A close of the log
   * waits for that thread under the log's lock, for which the thread may be waiting.
   */
  static void evictOn(Executor threads, RaftLog log) {
    try {
      Method evict = method(log.getClass(), "checkAndEvictCache");
      Runnable eviction =
          () -> {
            try {
              evict.invoke(log);
            } catch (ReflectiveOperationException e) {
              missed(OWN_CACHES, e);
            }
          };
      AwaitToRun own = (AwaitToRun) valueOf(log, "cacheEviction");
      AwaitToRun pooled =
          new AwaitToRun("pooled", eviction) {
            @Override
            public void signal() {
              try {
                threads.execute(eviction);
              } catch (OutOfMemoryError e) { // no more threads; that must not break off an append
                Scheduler.SYSTEM.report(e);
              }
            }
          };
      field(log.getClass(), "cacheEviction").set(log, pooled);
      own.close();
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("each group keeps a thread for its cache, which can hang a close", e);
    }
  }

  /**
   * A closed file of a log whose entries are on the heap, all or some.
   *
   * @param last index of its last entry
   * @param bytes of the entries on the heap, as they are written
   * @param evict takes them off the heap; Ratis reads the file again when one is asked for
   */
  record CachedSegment(long last, long bytes, File file, Runnable evict) {}

  /** The cached segments of a log, the oldest first. It takes no lock of the log. */
  static List<CachedSegment> cachedSegments(RaftLog log) {
    try {
      Object closed = valueOf(valueOf(log, "cache"), "closedSegments");
      Method hasCache = method(LogSegment.class, "hasCache");
      List<CachedSegment> cached = new ArrayList<>();
      for (Object segment : (List<?>) valueOf(closed, "segments")) {
        if ((boolean) hasCache.invoke(segment)) {
          cached.add(
              new CachedSegment(
                  (long) method(LogSegment.class, "getEndIndex").invoke(segment),
                  (long) method(LogSegment.class, "getTotalCacheSize").invoke(segment),
                  (File) method(LogSegment.class, "getFile").invoke(segment),
                  () -> evict(segment)));
        }
      }
      return cached;
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed(OWN_CACHES, e);
      return List.of();
    }
  }

  private static void evict(Object segment) {
    try {
      method(LogSegment.class, "evictCache").invoke(segment);
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed(OWN_CACHES, e);
    }
  }

  /**
   * Closes the open file of a log, as Ratis does for a checkpoint. Returns the log's last index.
   */
  static long closeOpenSegment(RaftLog log) {
    try (var _ = ((RaftLogBase) log).writeLock()) {
      Object cache = valueOf(log, "cache");
      Object writer = valueOf(log, "fileLogWorker");
      Object open = method(cache.getClass(), "getOpenSegment").invoke(cache);
      if (open != null && (boolean) method(LogSegment.class, "hasEntries").invoke(open)) {
        method(writer.getClass(), "closeLogSegment", LogSegment.class).invoke(writer, open);
        method(cache.getClass(), "rollOpenSegment", boolean.class).invoke(cache, false);
      }
      return log.getNextIndex() - 1;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot close the open file of the Raft log", e);
    }
  }

  /** The writer of a log; empty if its buffer cannot be exchanged. */
  static Optional<LogWriter> writerOf(RaftLog log) {
    if (MISSED.contains(NO_WRITER)) {
      return Optional.empty();
    }
    try {
      return Optional.of(new LogWriter(valueOf(log, "fileLogWorker")));
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed(NO_WRITER, e);
      return Optional.empty();
    }
  }

  /** The thread that writes a log, and the buffer through which its entries go into the file. */
  static final class LogWriter {

    private final Object worker;
    private final Object queue;
    private final Lock queueLock;
    private final ToLongFunction<Object> bytesOf;
    private final Field tasks = field(DataQueue.class, "q");
    private final Field channel = field(SegmentedRaftLogOutputStream.class, "out");
    private final Field bufferOfChannel = field(channel.getType(), "writeBuffer");
    private final Field buffer;
    private final Field stream;

    @SuppressWarnings("unchecked")
    private LogWriter(Object worker) throws ReflectiveOperationException {
      this.worker = worker;
      this.queue = valueOf(worker, "queue");
      this.queueLock = (Lock) valueOf(queue, "lock");
      this.bytesOf = (ToLongFunction<Object>) field(DataQueue.class, "getNumBytes").get(queue);
      this.buffer = field(worker.getClass(), "writeBuffer");
      this.stream = field(worker.getClass(), "out");
      tasks.set(queue, tasks.get(queue)); // a JDK may refuse to set final fields
    }

    /**
     * Runs code in the writer's thread whenever it asks for a task, with the bytes of that task's
     * entry. If the code throws, Ratis closes the group.
     */
    void beforeEachTask(LongConsumer code) {
      change(watched -> watched.beforePoll = watched.beforePoll.andThen(code));
    }

    /** Runs code in the appending thread, under the log's write lock. A log has one such code. */
    void beforeQueuingEntry(Runnable code) {
      change(watched -> watched.beforeEntry = code);
    }

    private void change(Consumer<Tasks> change) {
      queueLock.lock();
      try {
        Queue<?> old = (Queue<?>) get(tasks, queue);
        Tasks watched = old instanceof Tasks earlier ? earlier : new Tasks(old);
        change.accept(watched);
        set(tasks, queue, watched);
      } finally {
        queueLock.unlock();
      }
    }

    @SuppressWarnings({"JdkObsolete", "serial"}) // a LinkedList, as in Ratis
    private final class Tasks extends LinkedList<Object> {
      private LongConsumer beforePoll = bytes -> {};
      private Runnable beforeEntry = () -> {};

      Tasks(Queue<?> waiting) {
        super(waiting);
      }

      @Override
      public boolean offer(Object task) {
        if (bytesOf.applyAsLong(task) > 0) {
          beforeEntry.run();
        }
        return super.offer(task);
      }

      @Override
      public @Nullable Object poll() {
        beforePoll.accept(isEmpty() ? 0 : bytesOf.applyAsLong(peek()));
        return super.poll();
      }
    }

    ByteBuffer buffer() {
      return (ByteBuffer) get(buffer, worker);
    }

    /** For this file and all later ones. Ratis frees that buffer when the log is closed. */
    void replaceBuffer(ByteBuffer other) {
      set(buffer, worker, other);
      writeOpenFileThrough(other);
    }

    boolean hasOpenFile() {
      return get(stream, worker) != null;
    }

    void writeOpenFileThrough(ByteBuffer other) {
      Object open = get(stream, worker);
      if (open != null) {
        set(bufferOfChannel, get(channel, open), other);
      }
    }

    private static Object get(Field field, Object owner) {
      try {
        return field.get(owner);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException(e);
      }
    }

    private static void set(Field field, Object owner, Object value) {
      try {
        field.set(owner, value);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  /** Marks a follower as one that is no newcomer any more. */
  static void catchUp(FollowerInfo follower) {
    try {
      method(follower.getClass(), "catchUp").invoke(follower);
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("an unreachable learner delays membership changes", e);
    }
  }

  /** Has a follower count as silent for the given time. */
  @SuppressWarnings("unchecked")
  static void backdateAnswer(FollowerInfo follower, long millis) {
    try {
      ((AtomicReference<Timestamp>) valueOf(follower, "lastRpcResponseTime"))
          .set(Timestamp.currentTime().addTimeMs(-millis));
    } catch (ReflectiveOperationException | RuntimeException e) {
      missed("membership changes are delayed for a minute if a new voter fails", e);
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
      LOG.warn(
          "Kvorum could not tune the internals of Ratis, its Raft library. As a result,"
              + " {}. On JDK 26 and later, start the JVM with"
              + " --enable-final-field-mutation=ALL-UNNAMED",
          consequence,
          cause);
    }
  }
}
