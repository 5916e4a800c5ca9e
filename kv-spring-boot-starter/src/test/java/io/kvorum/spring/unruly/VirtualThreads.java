// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/** A virtual thread for each task, and a recording of their pinned parks. One for each JVM. */
final class VirtualThreads implements Executor, AutoCloseable {

  private static final String PINNED = "jdk.VirtualThreadPinned";
  private static final String CONTROL = "$Control.<clinit>";

  private final Recording recording = new Recording();
  private final Path file;
  private final Executor threads;

  VirtualThreads(int carriers, Path folder) {
    System.setProperty("jdk.virtualThreadScheduler.parallelism", Integer.toString(carriers));
    file = folder.resolve("pins.jfr");
    threads = Executors.newVirtualThreadPerTaskExecutor();
    recording.enable(PINNED).withThreshold(Duration.ZERO).withStackTrace();
    recording.start();
    CompletableFuture.runAsync(Control::new, threads).join();
  }

  /** A thread is pinned while it initialises a class. */
  private static final class Control {
    static {
      LockSupport.parkNanos(1_000_000);
    }
  }

  @Override
  public void execute(Runnable task) {
    threads.execute(task);
  }

  /** Fails if a thread has parked while it was pinned, or if the recording does not show that. */
  void checkPins() throws IOException {
    recording.dump(file);
    Set<String> stacks =
        RecordingFile.readAllEvents(file).stream()
            .filter(event -> event.getEventType().getName().equals(PINNED))
            // The JVM's own waits for a class have other operations.
            .filter(event -> "LockSupport.park".equals(event.getString("blockingOperation")))
            .map(VirtualThreads::stackOf)
            .collect(Collectors.toSet());
    assertThat(stacks.removeIf(stack -> stack.contains(CONTROL)))
        .as("the control is recorded")
        .isTrue();
    // The JVM pins a thread that loads or initialises a class, once.
    stacks.removeIf(stack -> stack.contains("<clinit>") || stack.contains(".loadClass:"));
    assertThat(stacks).as("pinned parks").isEmpty();
  }

  private static String stackOf(RecordedEvent pin) {
    return pin.getStackTrace().getFrames().stream()
        .map(frame ->
            frame.getMethod().getType().getName()
                + "."
                + frame.getMethod().getName()
                + ":"
                + frame.getLineNumber())
        .collect(joining("\n  ", "\n", "\n"));
  }

  @Override
  public void close() {
    recording.close();
  }
}
