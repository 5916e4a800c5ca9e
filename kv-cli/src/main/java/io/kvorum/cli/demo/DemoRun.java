// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.demo;

import io.kvorum.api.KeyValue;
import io.kvorum.api.SyncMode;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.testkit.process.ReplicaProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** One run of the demo, from the first entry to the report. */
final class DemoRun {

  private static final Duration FAIL_OVER = Duration.ofSeconds(60);
  private static final String FIRST = "n1";
  private static final String VICTIM = "n2";

  private final Group group;
  private final Path folder;
  private final SyncMode syncMode;
  private final Progress progress;
  private final List<KeyValue> acknowledged = Collections.synchronizedList(new ArrayList<>());
  private final Loader loader;

  DemoRun(Group group, Path folder, SyncMode syncMode, Progress progress) {
    this.group = group;
    this.folder = folder;
    this.syncMode = syncMode;
    this.progress = progress;
    this.loader =
        new Loader(
            group.embedded().kv(),
            batch -> {
              acknowledged.addAll(batch);
              progress.add(batch.size());
            });
  }

  /**
   * Loads the entries, lets a replica join, kills the leader when half of them are on their way,
   * removes the first replica, and checks.
   *
   * @param startedAt nanoTime from which the report counts its seconds
   */
  DemoReport run(List<KeyValue> entries, long startedAt) {
    List<List<KeyValue>> batches = Batches.of(entries);
    OptionalLong failOverMillis = OptionalLong.empty();
    if (group.children().isEmpty()) {
      progress.say(group.awaitLeader() + " leads, the only replica: nothing will be killed");
      loader.submit(batches);
    } else {
      failOverMillis = OptionalLong.of(loadThroughChanges(batches));
    }
    loader.drain();
    progress.say("all entries are acknowledged; checking them on every replica");
    Check check = new Check(group);
    List<KeyValue> expected = List.copyOf(acknowledged);
    long lost = check.lost(expected, loader.highestIndex(), folder.resolve("acknowledged"));
    boolean hashesEqual = check.hashesEqual();
    return new DemoReport(
        expected.size(),
        group.ids(),
        (System.nanoTime() - startedAt) / 1e9,
        failOverMillis,
        lost,
        hashesEqual,
        syncMode,
        new RunFolder(folder, false).bytes());
  }

  private long loadThroughChanges(List<List<KeyValue>> batches) {
    int half = batches.size() / 2;
    int threeQuarters = Batches.threeQuarters(batches.size());
    group.moveLeadershipTo(VICTIM);
    ReplicaProcess added = group.add();
    progress.say(VICTIM + " leads, in a process of its own; " + added.id() + " joins meanwhile");
    loader.submit(batches.subList(0, half));
    group.moveLeadershipTo(VICTIM); // if another replica leads by now
    long killedAt = System.nanoTime();
    group.kill(VICTIM);
    loader.watch();
    progress.say(VICTIM + " was killed (SIGKILL), half way through; writing goes on");
    loader.submit(batches.subList(half, threeQuarters));
    long failOverMillis = TimeUnit.NANOSECONDS.toMillis(awaitWriteAfterKill() - killedAt);
    progress.say(group.awaitLeader() + " leads now; " + VICTIM + " is started again");
    ReplicaProcess restarted = group.restart(VICTIM);
    CompletableFuture<Void> change = CompletableFuture.runAsync(() -> removeFirst(added));
    loader.submit(batches.subList(threeQuarters, batches.size()));
    restarted.awaitReady();
    join(change, "the membership change");
    return failOverMillis;
  }

  private void removeFirst(ReplicaProcess added) {
    group.awaitMember(added);
    group.remove(FIRST);
    progress.say(added.id() + " is a member, and " + FIRST + " was removed");
  }

  static void join(CompletableFuture<Void> change, String what) {
    try {
      var _ = change.join(); // each step of it has a deadline
    } catch (CompletionException e) {
      throw new DemoFailedException(what + " failed: " + e.getCause(), e);
    }
  }

  /** The writes under way are repeated until one succeeds, so waiting is enough. */
  private long awaitWriteAfterKill() {
    long deadline = System.nanoTime() + FAIL_OVER.toNanos();
    while (loader.firstSinceWatch().isEmpty()) {
      if (System.nanoTime() - deadline > 0) {
        throw new DemoFailedException(
            "no write was acknowledged within "
                + FAIL_OVER.toSeconds()
                + " s after the leader was killed",
            null);
      }
      Group.pause();
    }
    return loader.firstSinceWatch().orElseThrow();
  }
}
