// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.large;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Commit;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.BlockDevice;
import io.kvorum.bench.driver.InTurns;
import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.load.FeatureCommand;
import io.kvorum.bench.load.KvorumTarget;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kv bench large}: large values, alone and beside other load. */
@Command(
    name = "large",
    mixinStandardHelpOptions = true,
    description = {
      "Writes large values into three replicas in this JVM, several at once and through all of"
          + " them: how long it takes, and how much reaches the disk. Then it puts load on the"
          + " group while such values are written, and without that, in turns."
    })
public final class LargeCommand extends FeatureCommand {

  private static final int REPLICAS = 3;
  private static final int MIB = 1024 * 1024;
  private static final int MAX_MEBIBYTES = 1 << 20;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @Option(
      names = "--values",
      paramLabel = "N",
      defaultValue = "8",
      description = "So many are written at once. Default: 8.")
  private int values;

  @Option(
      names = "--mib",
      paramLabel = "N",
      defaultValue = "64",
      description = "Length of each value, in MiB. Default: 64.")
  private int mebibytes;

  private long written; // values so far

  @Override
  protected void checkOptions() {
    super.checkOptions();
    check("--values", values, 1, 64);
    check("--mib", mebibytes, 1, MAX_MEBIBYTES);
  }

  @Override
  protected void measure(Path folder) throws IOException, InterruptedException {
    try (KvorumTarget target = KvorumTarget.start(folder, REPLICAS, SyncMode.SYNC)) {
      LoadDriver driver = driver(target);
      alone(target, BlockDevice.of(folder));
      for (LoadCase load : options.cases()) {
        beside(target, driver, load);
      }
    }
  }

  private void alone(KvorumTarget target, BlockDevice device)
      throws IOException, InterruptedException {
    for (int round = 0; round < options.rounds(); round++) {
      Long before = device.settledBytes();
      long begin = System.nanoTime();
      write(target, () -> true);
      double seconds = (System.nanoTime() - begin) / 1e9;
      Long after = device.settledBytes();
      double bytes = (double) values * mebibytes * MIB;
      String disk =
          before == null || after == null
              ? device.source()
              : String.format(
                  Locale.ROOT,
                  "%.2f bytes to the disk for each byte and replica",
                  (after - before) / bytes / REPLICAS);
      print(
          String.format(
              Locale.ROOT,
              "%d values of %,d MiB at once: %.1f s, %.0f MiB/s; %s",
              values,
              mebibytes,
              seconds,
              bytes / MIB / seconds,
              disk));
    }
  }

  /** Writes as many values at once as the options say; the same keys each time. */
  private void write(KvorumTarget target, BooleanSupplier goOn) {
    ExecutorService threads = Executors.newFixedThreadPool(values);
    try {
      List<CompletableFuture<Void>> writes = new ArrayList<>();
      List<KvNode> nodes = target.nodes();
      for (int i = 0; i < values; i++) {
        byte[] key = ("large " + i).getBytes(UTF_8);
        ReplicatedKv kv = nodes.get(i % nodes.size()).kv().withTimeout(PATIENCE);
        long number = written++;
        writes.add(
            CompletableFuture.runAsync(
                () -> {
                  if (goOn.getAsBoolean()) {
                    Commit unused = kv.putStream(key, new Bytes(number, (long) mebibytes * MIB));
                  }
                },
                threads));
      }
      writes.forEach(CompletableFuture::join);
    } finally {
      threads.shutdown();
    }
  }

  private void beside(KvorumTarget target, LoadDriver driver, LoadCase load)
      throws InterruptedException {
    if (options.warmup() > 0) {
      var unused = driver.round(load, options.warmup());
    }
    List<Latency> without = new ArrayList<>();
    List<Latency> beside = new ArrayList<>();
    InTurns measured =
        InTurns.run(
            options.rounds(),
            with -> {
              RoundResult round =
                  with ? whileWritten(target, driver, load) : driver.round(load, options.seconds());
              (with ? beside : without).add(round.latency());
              return round.perSecond();
            });
    print(
        String.format(
            Locale.ROOT,
            "%s: %s; 99 %% take at most %.1f ms without, %.1f ms with",
            load,
            measured.told("large values"),
            Latency.median(without).p99() / 1_000,
            Latency.median(beside).p99() / 1_000));
  }

  private RoundResult whileWritten(KvorumTarget target, LoadDriver driver, LoadCase load)
      throws InterruptedException {
    AtomicBoolean isOver = new AtomicBoolean();
    CompletableFuture<Void> writing =
        CompletableFuture.runAsync(
            () -> {
              while (!isOver.get()) {
                write(target, () -> !isOver.get());
              }
            });
    try {
      return driver.round(load, options.seconds());
    } finally {
      isOver.set(true);
      writing.join();
    }
  }
}
