// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.store;

import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.JmhRun;
import io.kvorum.bench.jmh.RunFolders;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.openjdk.jmh.results.RunResult;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench store}: makes the data, measures every operation on it, and reports. */
@Command(
    name = "store",
    mixinStandardHelpOptions = true,
    description = {
      "Measures each operation of the store beside the raw RocksDB operation that it cannot beat."
          + " Prints a table; leaves JSON and the log of JMH in a folder."
    })
public final class StoreCommand extends BenchCommand implements Callable<Integer> {

  private static final int MIN_KEYS = 2_000;
  private static final int MAX_KEYS = 10_000_000;

  @Mixin private RunFolders folders = new RunFolders();

  @Mixin private JmhRun run = new JmhRun();

  @Option(
      names = "--keys",
      paramLabel = "N",
      description =
          "Keys in the store, 24 bytes each, with three versions of 80 bytes. All of it is held in"
              + " memory, about 0.8 KiB a key. Default: ${DEFAULT-VALUE}.")
  private int keys = 1_000_000;

  @Override
  public Integer call() {
    check("--keys", keys, MIN_KEYS, MAX_KEYS);
    run.check();
    RunFolders.Places places = folders.prepare();
    try {
      Path stores = Files.createTempDirectory(places.stores(), "stores-");
      try {
        Collection<RunResult> results = measure(places, stores);
        PrintWriter stdout = spec().commandLine().getOut();
        stdout.printf(Locale.ROOT, "%,d keys, 3 versions each, nanoseconds an operation%n%n", keys);
        stdout.println(StoreRow.table(results));
        stdout.println("results: " + places.results() + " (store.json, jmh.log)");
        stdout.flush();
        return 0;
      } finally {
        DurableFiles.deleteTree(stores);
      }
    } catch (IOException e) {
      throw new BenchmarkFailedException("the stores could not be created: " + e, e);
    }
  }

  private Collection<RunResult> measure(RunFolders.Places places, Path stores) throws IOException {
    Map<String, String> properties =
        Map.of(Data.DIR_PROPERTY, stores.toString(), Data.KEYS_PROPERTY, Integer.toString(keys));
    properties.forEach(System::setProperty); // the data is made here and measured elsewhere
    System.err.printf(Locale.ROOT, "making the data, %,d keys%n", keys);
    for (Data data : Data.values()) {
      data.build();
    }
    String include = "^" + getClass().getPackageName().replace(".", "\\.") + "\\.";
    return run.measure(places, "store", include, StoreRow.CASES, properties);
  }
}
