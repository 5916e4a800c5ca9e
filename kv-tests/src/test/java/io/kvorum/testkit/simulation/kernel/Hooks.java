// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import io.kvorum.api.internal.OwnProcess;
import io.kvorum.testkit.simulation.kernel.SimThread.Wait;
import java.io.File;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.ref.WeakReference;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The calls that rewritten classes of the product and the testkit make. An annotated method
 * replaces the JDK's method of the same name. Most work only in a simulated thread.
 */
public final class Hooks {

  /** Replaces a static method of the given class. */
  @Retention(RetentionPolicy.RUNTIME)
  @interface Static {
    Class<?> value();
  }

  /** Replaces an instance method of the first parameter's class. */
  @Retention(RetentionPolicy.RUNTIME)
  @interface Virtual {}

  private static final long GIB = 1L << 30;

  private Hooks() {}

  private static Dispatcher dispatcher() {
    return Kernel.current().dispatcher;
  }

  // Inserted calls

  public static void step() {
    if (JdkHooks.hasTurn()) {
      dispatcher().step();
    }
  }

  public static void site(int site) {
    if (JdkHooks.hasTurn()) {
      dispatcher().passSite(site);
    }
  }

  public static void changeFile(int site) throws DiskFailure {
    if (JdkHooks.hasTurn() && dispatcher().running.unobserved == 0) {
      DiskFailure failure = SimProcess.current().fileErrors.apply(site);
      if (failure != null && Preemption.isCalledByProduct()) {
        Kernel.current().count("rare: a file cannot be written");
        throw failure;
      }
    }
  }

  public static int constant(int inProduct, String knob) {
    return (int) constant((long) inProduct, knob);
  }

  public static long constant(long inProduct, String knob) {
    return JdkHooks.hasTurn()
        ? Kernel.current().constants.getOrDefault(knob, inProduct)
        : inProduct;
  }

  public static void beginInitialiser() {
    if (JdkHooks.hasTurn()) {
      dispatcher().running.unobserved++;
    }
  }

  public static void endInitialiser() {
    if (JdkHooks.hasTurn()) {
      dispatcher().running.unobserved--;
    }
  }

  public static Object staticPool(Class<?> owner, String field) {
    return SimProcess.current().staticPools.get(owner, field);
  }

  public static void keepStaticPool(Object pool, String field) {
    SimProcess.current().staticPools.keep(field, pool);
  }

  public static void reached(String what, @Nullable Object receiver) {
    if (JdkHooks.hasTurn()) {
      Kernel.current().countCall(what, receiver);
    }
  }

  public static void backgroundTaskFailed(Throwable failure) {
    if (!DiskFailure.isBehind(failure)) {
      Kernel.current().fail(new AssertionError("a background task has failed", failure));
    }
  }

  public static long seed() {
    return dispatcher().randomSeed();
  }

  // Monitors and threads

  @Virtual
  public static void wait(Object monitor) throws InterruptedException {
    wait(monitor, 0);
  }

  @Virtual
  public static void wait(Object monitor, long millis) throws InterruptedException {
    dispatcher().monitors.await(monitor, nanosOrForever(millis));
  }

  @Virtual
  public static void timedWait(TimeUnit unit, Object monitor, long time)
      throws InterruptedException {
    if (time > 0) {
      dispatcher().monitors.await(monitor, unit.toNanos(time));
    }
  }

  @Virtual
  public static void notify(Object monitor) {
    dispatcher().monitors.signal(monitor, 1);
  }

  @Virtual
  public static void notifyAll(Object monitor) {
    dispatcher().monitors.signal(monitor, Integer.MAX_VALUE);
  }

  @Static(Thread.class)
  public static boolean holdsLock(Object monitor) {
    return dispatcher().monitors.isHeld(monitor);
  }

  @Static(Thread.class)
  public static void sleep(long millis) throws InterruptedException {
    sleep(TimeUnit.MILLISECONDS, millis);
  }

  @Virtual
  public static void sleep(TimeUnit unit, long time) throws InterruptedException {
    dispatcher().blockInterruptibly(Wait.SLEEP, null, unit.toNanos(time));
  }

  @Virtual
  public static void join(Thread thread) throws InterruptedException {
    join(thread, 0);
  }

  @Virtual
  public static void join(Thread thread, long millis) throws InterruptedException {
    timedJoin(TimeUnit.NANOSECONDS, thread, nanosOrForever(millis));
  }

  @Virtual
  public static void timedJoin(TimeUnit unit, Thread thread, long time)
      throws InterruptedException {
    Dispatcher dispatcher = dispatcher();
    SimThread target = dispatcher.find(thread);
    if (target != null && time > 0) {
      target.joiners.add(dispatcher.running);
      dispatcher.blockInterruptibly(Wait.JOIN, target, unit.toNanos(time));
    }
  }

  @Virtual
  public static boolean isAlive(Thread thread) {
    return dispatcher().find(thread) != null;
  }

  @Virtual
  public static Thread.State getState(Thread thread) {
    SimThread target = dispatcher().find(thread);
    if (target != null) {
      return target.state();
    }
    return thread.getState() == Thread.State.NEW ? Thread.State.NEW : Thread.State.TERMINATED;
  }

  private static long nanosOrForever(long millis) {
    if (millis < 0) {
      throw new IllegalArgumentException("timeout value is negative");
    }
    return millis == 0 ? Dispatcher.FOREVER : TimeUnit.MILLISECONDS.toNanos(millis);
  }

  // Pools and futures

  /** Stands in for the common pool. */
  public static Executor commonPool() {
    SimProcess process = SimProcess.current();
    return task -> process.later(0, task);
  }

  /** Keeps no idle thread, because JDKs differ in how such a thread waits. */
  @Static(Executors.class)
  public static ExecutorService newCachedThreadPool(ThreadFactory threads) {
    return new ThreadPoolExecutor(
        0, Integer.MAX_VALUE, 0, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);
  }

  @Static(CompletableFuture.class)
  public static Executor delayedExecutor(long time, TimeUnit unit) {
    return delayedExecutor(time, unit, Runnable::run);
  }

  @Static(CompletableFuture.class)
  public static Executor delayedExecutor(long time, TimeUnit unit, Executor executor) {
    return task -> SimProcess.current().later(unit.toNanos(time), () -> executor.execute(task));
  }

  @Virtual
  public static <T> CompletableFuture<T> orTimeout(
      CompletableFuture<T> future, long time, TimeUnit unit) {
    return SimProcess.current()
        .unlessDone(
            future, unit.toNanos(time), () -> future.completeExceptionally(new TimeoutException()));
  }

  @Virtual
  public static <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long time, TimeUnit unit) {
    return SimProcess.current()
        .unlessDone(future, unit.toNanos(time), () -> future.complete(value));
  }

  // Clocks and randomness

  @Static(System.class)
  public static long nanoTime() {
    return JdkHooks.hasTurn() ? SimProcess.current().nanoTime() : System.nanoTime();
  }

  /** For recorded histories, which compare the times of several processes. */
  public static long trueNanoTime() {
    return dispatcher().readClock();
  }

  @Static(System.class)
  public static long currentTimeMillis() {
    return JdkHooks.hasTurn() ? SimProcess.current().epochMillis() : System.currentTimeMillis();
  }

  @Static(Instant.class)
  public static Instant now() {
    return Instant.ofEpochMilli(currentTimeMillis());
  }

  @Static(UUID.class)
  public static UUID randomUUID() {
    return new UUID((seed() & ~0xf000L) | 0x4000L, (seed() >>> 2) | Long.MIN_VALUE);
  }

  @Static(OwnProcess.class)
  public static String processName() {
    return "1@simulated";
  }

  @Static(Math.class)
  public static double random() {
    return new SeededRandom(seed()).nextDouble();
  }

  @Static(Collections.class)
  public static void shuffle(List<?> list) {
    Collections.shuffle(list, new SeededRandom(seed()));
  }

  /** Replaces {@link SecureRandom}. */
  public static final class SeededSecureRandom extends SecureRandom {
    public SeededSecureRandom() {
      super(null, null);
    }

    @Override
    public void nextBytes(byte[] bytes) {
      new SeededRandom(seed()).nextBytes(bytes);
    }
  }

  // The garbage collector

  /** Replaces {@link WeakReference}. */
  public static final class StrongReference<T> extends WeakReference<T> {
    final T referent;

    public StrongReference(T referent) {
      super(referent);
      this.referent = referent;
    }
  }

  /** Replaces {@link WeakHashMap}, except in static fields. */
  public static final class StrongHashMap<K, V> extends WeakHashMap<K, V> {
    final List<K> keys = new ArrayList<>();

    public StrongHashMap() {}

    @Override
    public V put(K key, V value) {
      keys.add(key);
      return super.put(key, value);
    }
  }

  // The machine and its files

  @Virtual
  public static long maxMemory(Runtime runtime) {
    return 2 * GIB;
  }

  @Virtual
  public static long getTotalMemorySize(com.sun.management.OperatingSystemMXBean system) {
    return 16 * GIB;
  }

  @Virtual
  public static long getUsableSpace(File file) {
    return 500 * GIB;
  }

  /** No simulated fault loses the operating system's cache. */
  @Virtual
  public static void force(FileChannel channel, boolean metaData) throws IOException {
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
  }

  @Virtual
  public static void force(AsynchronousFileChannel channel, boolean metaData) throws IOException {
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
  }

  @Static(Files.class)
  @SuppressWarnings("StreamResourceLeak") // the caller closes it
  public static Stream<Path> list(Path directory) throws IOException {
    return Files.list(directory).sorted();
  }

  @Static(Files.class)
  @SuppressWarnings("StreamResourceLeak") // the caller closes it
  public static Stream<Path> walk(Path start, FileVisitOption... options) throws IOException {
    return Files.walk(start, options).sorted();
  }

  @Static(Files.class)
  public static DirectoryStream<Path> newDirectoryStream(Path directory) throws IOException {
    return newDirectoryStream(directory, "*");
  }

  @Static(Files.class)
  public static DirectoryStream<Path> newDirectoryStream(Path directory, String glob)
      throws IOException {
    TreeSet<Path> sorted = new TreeSet<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
      entries.forEach(sorted::add);
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return sorted.iterator();
      }

      @Override
      public void close() {}
    };
  }
}
