// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import io.kvorum.raft.internal.tools.StageMeter;
import java.util.List;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.CopyOnWriteArrayList;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/**
 * Shows on stderr how far a long command is: a bar on a terminal, elsewhere a line every ten
 * seconds. Thread-safe.
 */
public final class Progress implements StageMeter, AutoCloseable {

  private static final int WIDTH = 78;
  private static final long LINE_MILLIS = 10_000;
  private static final long MEGABYTE = 1_000_000;

  /* One timer serves all, so that a long series of short tasks prints lines too. */
  private static final List<Progress> WITHOUT_BAR = new CopyOnWriteArrayList<>();

  static {
    new Timer("kv-progress", true)
        .schedule(
            new TimerTask() {
              @Override
              public void run() {
                WITHOUT_BAR.forEach(System.err::println);
              }
            },
            LINE_MILLIS,
            LINE_MILLIS);
  }

  private final String task;
  private final String unit;
  private final long total;
  private final @Nullable ProgressBar bar;

  private volatile long done;

  /**
   * @param task the name of the task, in a few words
   * @param unit the name of the counted items
   * @param total the number of items; -1 if it is not known
   */
  public Progress(String task, String unit, long total) {
    this.task = task;
    this.unit = unit;
    this.total = total;
    boolean isLarge = unit.equals("bytes") && total >= 10 * MEGABYTE;
    this.bar =
        Terminal.isStderrTerminal()
            ? new ProgressBarBuilder()
                .setTaskName(task)
                .setInitialMax(total)
                .setUnit(isLarge ? " MB" : ' ' + unit, isLarge ? MEGABYTE : 1)
                .setUpdateIntervalMillis(100)
                .continuousUpdate()
                .setStyle(ProgressBarStyle.ASCII)
                .setConsumer(new ConsoleProgressBarConsumer(System.err, WIDTH))
                .build()
            : null;
    if (bar == null) {
      WITHOUT_BAR.add(this);
    }
  }

  /** Sets the number of items that are done. */
  public void reached(long count) {
    done = count;
    if (bar != null) {
      bar.stepTo(count);
    }
  }

  @Override
  public synchronized void advance(long units) {
    reached(done + units);
  }

  @Override
  public String toString() {
    if (total <= 0) {
      return done == 0 ? task + "..." : task + ": " + done + ' ' + unit;
    }
    return task + ": " + done + ' ' + unit + " of " + total;
  }

  @Override
  public void close() {
    WITHOUT_BAR.remove(this);
    if (bar != null) {
      bar.close();
    }
  }
}
