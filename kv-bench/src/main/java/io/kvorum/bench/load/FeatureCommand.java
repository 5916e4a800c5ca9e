// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.load;

import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Mixin;

/** A command that measures what a feature costs: the same load without and with it, in turns. */
public abstract class FeatureCommand extends BenchCommand implements Callable<Integer> {

  @Mixin protected LoadOptions options = new LoadOptions();

  @Override
  public final Integer call() {
    checkOptions();
    Path folder = options.newFolder(spec().name());
    try {
      try {
        measure(folder);
        return 0;
      } finally {
        DurableFiles.deleteTree(folder);
      }
    } catch (IOException | LoadFailedException | CompletionException e) {
      throw new BenchmarkFailedException("the run failed: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BenchmarkFailedException("interrupted", e);
    }
  }

  /** Refuses bad options before anything is created. */
  protected void checkOptions() {
    options.check();
  }

  /** Starts replicas in a folder that is deleted afterwards, and prints the results. */
  protected abstract void measure(Path folder) throws IOException, InterruptedException;

  /** Returns a driver that has loaded the keys. */
  protected final LoadDriver driver(KvorumTarget target) throws InterruptedException {
    LoadDriver driver =
        new LoadDriver(target, new KeySpace(options.keys()), options.threads(), options.seed());
    driver.load();
    return driver;
  }

  protected final void print(Object line) {
    PrintWriter out = spec().commandLine().getOut();
    out.println(line);
    out.flush();
  }
}
