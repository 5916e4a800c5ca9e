// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static io.kvorum.s3.Nodes.DAY;
import static io.kvorum.s3.Nodes.bytes;
import static io.kvorum.s3.Nodes.keep;
import static io.kvorum.s3.Nodes.kept;
import static io.kvorum.s3.Nodes.open;
import static io.kvorum.s3.Nodes.put;
import static io.kvorum.s3.Nodes.random;
import static io.kvorum.s3.Nodes.restored;
import static io.kvorum.s3.Nodes.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.MvccStore;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.s3.MemoryServer.Call;
import io.kvorum.s3.MemoryServer.Fault;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each request of each call meets a fault in turn. Every listed moment then restores exactly. */
@Tag("slow")
@Timeout(1800)
@Execution(ExecutionMode.CONCURRENT)
class BucketFaultsTest {

  /** DENIED stands for a process that dies: all its later requests fail too. */
  private static final List<Fault> FAULTS =
      List.of(Fault.DENIED, Fault.AWAY, Fault.CUT, Fault.CUT_EARLY, Fault.REPEATED);

  enum Task {
    BACKUP,
    KEEP,
    PRUNE,
    CHECK,
    RESTORE
  }

  @TempDir Path dir;

  private final long seed =
      Long.getLong(
          "kvorum.seed",
          "random".equals(System.getProperty("kvorum.seed")) ? new Random().nextLong() : 1);
  private final NavigableMap<Long, String> history = new TreeMap<>();
  private final Set<String> verified = new HashSet<>();

  private Commit write(KvNode node, String value) {
    Commit commit = put(node, value);
    history.put(commit.timestamp(), value);
    return commit;
  }

  /* Two backups, commits before and after the second, and one that is not kept yet. */
  private void fill(KvNode node, Path folder) throws IOException {
    write(node, "first backup");
    try (LogArchiver backup = keep(node, folder)) {
      kept(backup, write(node, "early"));
      write(node, "second backup");
      backUpFirstGroup(node, folder);
      write(node, "late");
    }
    try (LogArchiver backup = keep(node, folder)) {
      write(node, "kept");
    }
    node.kv().putStream(bytes("large"), new ByteArrayInputStream(new byte[5 << 20]));
    write(node, "new");
  }

  private void run(Task task, KvNode node, Path folder) throws IOException {
    switch (task) {
      case BACKUP -> backUpFirstGroup(node, folder);
      case KEEP -> {
        try (LogArchiver backup = Archivers.ofFirstGroup(node, folder, DAY.multipliedBy(9))) {
          until(() -> backup.reached().index() >= 0 || backup.problem().isPresent());
          if (backup.problem().isPresent()) {
            throw backup.problem().orElseThrow();
          }
        }
      }
      case PRUNE -> BackupFolder.prune(folder, 1, Duration.ZERO);
      case CHECK -> assertThat(BackupFolder.verify(folder).problems()).isEmpty();
      case RESTORE -> assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("kept");
    }
  }

  @ParameterizedTest
  @EnumSource
  void everyListedMomentRestores(Task task) throws IOException {
    Random random = new Random(seed);
    try (MemoryServer server = new MemoryServer();
        S3Folder bucket = server.folder().open();
        KvNode node = open(dir.resolve("node"))) {
      Path folder = bucket.path();
      fill(node, folder);
      Map<String, MemoryServer.Item> before = new TreeMap<>(server.items);
      server.calls.clear();
      run(task, node, folder);
      List<Call> calls = List.copyOf(server.calls);
      assertThat(calls).hasSizeGreaterThan(10);
      for (int number = 0; number < calls.size(); number++) {
        Call call = calls.get(number);
        for (Fault fault : faults(call, random)) {
          server.calls.clear(); // their bodies would fill the heap
          server.items.clear();
          server.items.putAll(before);
          try {
            runWith(fault, number, task, node, server, folder);
          } catch (AssertionError | IOException | RuntimeException e) {
            throw new AssertionError(
                fault
                    + " at request "
                    + number
                    + ", "
                    + call.kind()
                    + " "
                    + call.key()
                    + ", seed "
                    + seed,
                e);
          }
        }
      }
    }
  }

  /* One by the seed; and a death before each change, which leaves each state between two. */
  private static Set<Fault> faults(Call call, Random random) {
    Set<Fault> faults = EnumSet.of(FAULTS.get(random.nextInt(FAULTS.size())));
    if (Integer.getInteger("kvorum.effort", 1) > 1) {
      faults.addAll(FAULTS);
    } else if (!call.isRead()) {
      faults.add(Fault.DENIED);
    }
    return faults;
  }

  private void runWith(
      Fault fault, int number, Task task, KvNode node, MemoryServer server, Path folder)
      throws IOException {
    long begun = node.kv().readTimestamp();
    AtomicInteger count = new AtomicInteger();
    server.rule =
        call -> {
          int own = count.getAndIncrement();
          return own == number || (fault == Fault.DENIED && own > number) ? fault : Fault.NONE;
        };
    try {
      run(task, node, folder);
    } catch (UnavailableException e) {
      assertThat(fault).as("only a lasting fault fails a call: %s", e).isEqualTo(Fault.DENIED);
    }
    server.rule = call -> Fault.NONE;
    if (fault == Fault.DENIED) {
      assertListedMomentsRestore(server, folder, Set.of("late", "kept"));
      server.age();
      run(task, node, folder);
    }
    boolean addsNew = task == Task.BACKUP || task == Task.KEEP;
    assertListedMomentsRestore(
        server, folder, Set.of("late", "kept", addsNew ? "new" : "second backup"));
    int backups = task == Task.PRUNE ? 1 : task == Task.BACKUP ? 3 : 2;
    // A quiet node writes an entry after some minutes. A repeated backup then has another state.
    boolean mayDiffer =
        task == Task.BACKUP && fault == Fault.DENIED && node.kv().readTimestamp() != begun;
    assertThat(BackupFolder.list(folder))
        .hasSizeBetween(backups, mayDiffer ? backups + 1 : backups);
    assertThat(server.items.keySet()).noneMatch(key -> key.matches("f/unfinished-.*"));
  }

  private void assertListedMomentsRestore(MemoryServer server, Path folder, Set<String> atLeast)
      throws IOException {
    StringBuilder state = new StringBuilder(new TreeSet<>(atLeast).toString());
    server.items.forEach(
        (key, item) -> state.append(key.endsWith("/LOCK") ? "" : key + item.etag()));
    if (!verified.add(state.toString())) {
      return;
    }
    BackupReport report = BackupFolder.verify(folder);
    assertThat(report.problems()).isEmpty();
    Set<Long> moments = new TreeSet<>();
    BackupFolder.list(folder).forEach(backup -> moments.add(backup.last().timestamp()));
    for (BackupReport.Span span : report.spans()) {
      moments.addAll(List.of(span.first(), span.last()));
      moments.addAll(history.subMap(span.first(), true, span.last(), true).keySet());
    }
    Set<String> values = new HashSet<>();
    for (long moment : moments) {
      String value = history.floorEntry(moment).getValue();
      assertThat(restored(folder, moment, dir)).isEqualTo(value);
      values.add(value);
    }
    assertThat(values).containsAll(atLeast);
  }

  /** The object begins before the backup that stays, and ends after it. */
  @Test
  @Tag("gate")
  void aPruneSparesTheObjectThatIsWrittenMeanwhile() throws IOException {
    try (MemoryServer server = new MemoryServer();
        S3Folder bucket = server.folder().commitInterval(Duration.ofMinutes(1)).open();
        KvNode node = open(dir.resolve("node"))) {
      Path folder = bucket.path();
      LogArchiver backup = keep(node, folder);
      kept(backup, put(node, "early"));
      put(node, "in the backup");
      backUpFirstGroup(node, folder);
      put(node, "after the backup");
      server.rule =
          call -> {
            if (call.is("PUT", "/unfinished-")) {
              backup.close();
            }
            return Fault.NONE;
          };
      assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).hasSize(1);
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("after the backup");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"CHECK", "RESTORE"})
  @Tag("gate")
  void aPruneMeanwhileIsNoDamage(Task task) throws IOException {
    try (MemoryServer server = new MemoryServer();
        S3Folder bucket = server.folder().open();
        KvNode node = open(dir.resolve("node"))) {
      Path folder = bucket.path();
      keep(node, folder).close();
      write(node, "kept");
      keep(node, folder).close();
      AtomicBoolean hasPruned = new AtomicBoolean();
      server.rule =
          call -> {
            if (call.is("GET", "/store/") && !hasPruned.getAndSet(true)) {
              backUpFirstGroup(node, folder);
              BackupFolder.prune(folder, 1, Duration.ZERO);
            }
            return Fault.NONE;
          };
      run(task, node, folder);
      // A client repeats a GET that takes long, and may then finish before the prune.
      until(() -> server.keys("DELETE", "/unfinished-").size() > 2);
    }
  }
}
