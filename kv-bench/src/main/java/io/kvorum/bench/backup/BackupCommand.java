// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.backup;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.InTurns;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.load.FeatureCommand;
import io.kvorum.bench.load.KvorumTarget;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;

/** {@code kv bench backup}: the same load while a replica is backed up, and while none is. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    description = {
      "Measures what backups cost those who use the group: load on three replicas in this JVM"
          + " while one of them is backed up, one whole backup after the other, and without that,"
          + " in turns. The backups are on the disk of the replicas."
    })
public final class BackupCommand extends FeatureCommand {

  private int backups; // taken by one thread at a time

  @Override
  protected void measure(Path folder) throws InterruptedException {
    try (KvorumTarget target = KvorumTarget.start(folder.resolve("group"), 3, SyncMode.SYNC)) {
      run(target, folder.resolve("backups"));
    }
  }

  private void run(KvorumTarget target, Path folder) throws InterruptedException {
    LoadDriver driver = driver(target);
    KvNode node = target.nodes().get(0);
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
      print(load + ": " + measured.told("backups") + "; " + backups + " backups");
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
        DurableFiles.deleteTree(folder);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    } while (!isOver.get());
  }
}
