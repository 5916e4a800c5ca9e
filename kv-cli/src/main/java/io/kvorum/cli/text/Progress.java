// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/**
 * Shows on stderr how far a long command is: a bar on a terminal, elsewhere a line every ten
 * seconds. Thread-safe.
 */
public final class Progress implements AutoCloseable {

  /** Set to {@code true} by the kv script when stderr is a terminal. */
  static final String TERMINAL_PROPERTY = "kv.terminal";

  private static final int WIDTH = 78;
  private static final long LINE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final PrintStream out = System.err;
  private final String task;
  private final String unit;
  private final @Nullable ProgressBar bar;

  // Guarded by this.
  private long done;
  private long lastLine = System.nanoTime();

  /**
   * @param task the name of the task, one word
   * @param unit the name of the counted items
   * @param total the number of items; -1 if it is not known
   */
  public Progress(String task, String unit, long total) {
    this.task = task;
    this.unit = unit;
    this.bar =
        Boolean.getBoolean(TERMINAL_PROPERTY)
            ? new ProgressBarBuilder()
                .setTaskName(task)
                .setInitialMax(total)
                .setUnit(' ' + unit, 1)
                .setUpdateIntervalMillis(100)
                .setStyle(ProgressBarStyle.ASCII)
                .setConsumer(new ConsoleProgressBarConsumer(out, WIDTH))
                .build()
            : null;
  }

  /** Sets the number of items that are done. */
  public synchronized void reached(long count) {
    done = count;
    if (bar != null) {
      bar.stepTo(count);
    } else if (System.nanoTime() - lastLine > LINE_NANOS) {
      lastLine = System.nanoTime();
      out.println(task + ": " + done + ' ' + unit);
    }
  }

  @Override
  public synchronized void close() {
    if (bar != null) {
      bar.close();
    }
  }
}
