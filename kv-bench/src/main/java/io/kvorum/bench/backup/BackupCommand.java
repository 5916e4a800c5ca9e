// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.backup;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.InTurns;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.Folders;
import io.kvorum.bench.load.KvorumTarget;
import io.kvorum.bench.load.LoadOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code kv bench backup}: the same load while a replica is backed up, and while none is. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    description = {
      "Measures what backups cost those who use the group: load on three replicas in this JVM"
          + " while one of them is backed up, one whole backup after the other, and without that,"
          + " in turns. The backups are on the disk of the replicas."
    })
public final class BackupCommand extends BenchCommand implements Callable<Integer> {

  @Mixin private LoadOptions options = new LoadOptions();

  private int backups; // taken by one thread at a time

  @Override
  public Integer call() {
    options.check();
    Path folder = options.newFolder("backup");
    try {
      try (KvorumTarget target = KvorumTarget.start(folder.resolve("group"), 3, SyncMode.SYNC)) {
        run(target, folder.resolve("backups"));
        return 0;
      } finally {
        Folders.delete(folder);
      }
    } catch (IOException | LoadFailedException | CompletionException e) {
      throw new BenchmarkFailedException("the run failed: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BenchmarkFailedException("interrupted", e);
    }
  }

  private void run(KvorumTarget target, Path folder) throws InterruptedException {
    LoadDriver driver =
        new LoadDriver(target, new KeySpace(options.keys()), options.threads(), options.seed());
    driver.load();
    KvNode node = target.nodes().get(0);
    PrintWriter out = spec().commandLine().getOut();
    for (LoadCase load : options.cases()) {
      if (options.warmup() > 0) {
        var unused = driver.round(load, options.warmup());
      }
      backups = 0;
      InTurns measured =
          InTurns.run(
              options.rounds(),
              with ->
                  with
                      ? whileBackedUp(node, folder, driver, load)
                      : driver.round(load, options.seconds()).perSecond());
      out.println(load + ": " + measured.told("backups") + "; " + backups + " backups");
      out.flush();
    }
  }

  private double whileBackedUp(KvNode node, Path folder, LoadDriver driver, LoadCase load)
      throws InterruptedException {
    AtomicBoolean isOver = new AtomicBoolean();
    CompletableFuture<Void> taking =
        CompletableFuture.runAsync(() -> backUpUntil(isOver, node, folder));
    try {
      return driver.round(load, options.seconds()).perSecond();
    } finally {
      isOver.set(true);
      taking.join();
    }
  }

  /* Without the previous backup in the folder, a backup shares no file and is a full backup. */
  private void backUpUntil(AtomicBoolean isOver, KvNode node, Path folder) {
    do {
      Backup unused = node.backup(folder);
      backups++;
      try {
        Folders.delete(folder);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    } while (!isOver.get());
  }
}
