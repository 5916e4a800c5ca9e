// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A task that runs, or a thread that wakes, at a simulated time. It can only be cancelled. */
final class Alarm implements Future<@Nullable Void>, Comparable<Alarm> {

  long due;

  /** The suspended time of its process that {@link #due} allows for. */
  long suspendedNanos;

  final SimProcess process;
  final boolean isPreemptible;
  final @Nullable SimThread sleeper;
  @Nullable Runnable task;
  private final long sequence;
  private boolean isCancelled;
  private boolean hasBegun;

  Alarm(long due, long sequence, SimProcess process, Runnable task, boolean isPreemptible) {
    this.due = due;
    this.sequence = sequence;
    this.process = process;
    this.suspendedNanos = process.suspendedNanos();
    this.task = task;
    this.isPreemptible = isPreemptible;
    this.sleeper = null;
  }

  Alarm(long due, long sequence, SimThread sleeper) {
    this.due = due;
    this.sequence = sequence;
    this.process = sleeper.process;
    this.suspendedNanos = process.suspendedNanos();
    this.isPreemptible = false;
    this.sleeper = sleeper;
  }

  void run() {
    Runnable work = Objects.requireNonNull(task);
    hasBegun = true;
    work.run();
    task = null;
  }

  @Override
  public int compareTo(Alarm other) {
    return due != other.due ? Long.compare(due, other.due) : Long.compare(sequence, other.sequence);
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    if (hasBegun || isCancelled) {
      return false;
    }
    isCancelled = true;
    task = null;
    return true;
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }

  @Override
  public boolean isDone() {
    return task == null;
  }

  @Override
  public Void get() {
    throw new UnsupportedOperationException("use SimProcess.spawn for work with a result");
  }

  @Override
  public Void get(long timeout, TimeUnit unit) {
    return get();
  }
}
