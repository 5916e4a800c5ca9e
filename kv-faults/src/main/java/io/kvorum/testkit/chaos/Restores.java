// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.testkit.history.BasicKv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Checks the backups of a run that has ended: restores them in this process, and damages them. */
record Restores(KeptBackups backups, boolean sharded, Past past, Random random) {

  /** Returns the timestamp that was drawn and restored. */
  long judge() throws IOException {
    BackupReport report = BackupFolder.verify(backups.folder());
    if (!report.isSound()) {
      throw new AssertionError("the backups are broken: " + report.problems());
    }
    checkMarks("the backups pass the check", report);
    List<Long> moments =
        Stream.concat(past.commits().stream(), backups.marks().stream())
            .filter(commit -> covers(report, commit))
            .toList();
    long moment = moments.get(random.nextInt(moments.size()));
    restore("the restore of commit " + moment, moment);
    damage(restore("the restore of the newest state", MvccStore.LATEST));
    return moment;
  }

  private void checkMarks(String what, BackupReport report) {
    for (long mark : backups.marks()) {
      if (!covers(report, mark)) {
        throw new AssertionError(
            what
                + ", but commit "
                + mark
                + " is missing from the backups: they cover "
                + report.spans());
      }
    }
  }

  private static boolean covers(BackupReport report, long commit) {
    return report.spans().stream()
        .anyMatch(span -> span.first() <= commit && commit <= span.last());
  }

  private void damage(long newest) throws IOException {
    Path file =
        Collections.max(
            Directories.files(backups.folder(), "log-[0-9_]+"),
            Comparator.comparingLong(log -> log.toFile().length()));
    byte[] sound = Files.readAllBytes(file);
    checkDamaged(FlippedBit.in(file, random).toString(), newest);
    Files.write(file, Arrays.copyOf(sound, sound.length / 2));
    checkDamaged("a cut in " + file, newest);
    Files.write(file, sound);
  }

  private void checkDamaged(String damage, long newest) throws IOException {
    BackupReport report = BackupFolder.verify(backups.folder());
    if (report.isSound()) {
      String passes = "the backups pass the check with " + damage;
      checkMarks(passes, report);
      String what = passes + ", but their restore";
      if (restore(what, MvccStore.LATEST) != newest) {
        throw new AssertionError("data is missing: " + what + " ends before commit " + newest);
      }
    }
  }

  /* Returns the last commit that was restored. After a broken promise the directory stays. */
  private long restore(String what, long wanted) throws IOException {
    Path directory = backups.folder().resolveSibling("restored");
    KvNode.Builder builder = KvNode.builder().dataDir(directory).requestTimeout(Round.CALM);
    try {
      long last = builder.restore(backups.folder(), wanted).timestamp();
      try (KvNode node = builder.start()) {
        ReplicatedKv kv = sharded ? node.groups().sharded() : node.kv();
        // Several groups go back to their last common timestamp.
        past.check(what, BasicKv.of(kv), sharded && wanted != MvccStore.LATEST ? last : wanted);
        ColdValue.check(
            what, ChaosReplica.checkLarge(kv, Round.CALM.toMillis() + " " + ColdValue.WORDS));
      }
      Directories.delete(directory);
      return last;
    } catch (KvException e) {
      throw new AssertionError(what + " has failed: " + e.getMessage(), e);
    }
  }
}
