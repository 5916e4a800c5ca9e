// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static io.kvorum.s3.Nodes.DAY;
import static io.kvorum.s3.Nodes.KEY;
import static io.kvorum.s3.Nodes.PATIENCE;
import static io.kvorum.s3.Nodes.bytes;
import static io.kvorum.s3.Nodes.kept;
import static io.kvorum.s3.Nodes.open;
import static io.kvorum.s3.Nodes.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups in the bucket of a real server. */
@Tag("slow")
@Timeout(400)
@Execution(ExecutionMode.CONCURRENT) // they mostly wait for the next round of an archiver
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BucketBackupTest {

  private static final byte[] LARGE = bytes("large");

  private @Nullable S3Server started;

  @BeforeAll
  void start(@TempDir Path dir) throws IOException {
    started = S3Server.start(dir);
  }

  @AfterAll
  void stop() throws IOException {
    if (started != null) {
      started.close();
    }
  }

  private S3Server server() {
    return Objects.requireNonNull(started);
  }

  private static byte[] large(int seed) {
    return Nodes.random(5 << 20, seed);
  }

  private static Commit restore(Path folder, long upTo, Path dir) {
    return KvNode.builder().dataDir(dir).restore(folder, upTo);
  }

  private static byte[] readLarge(KvNode node) throws IOException {
    try (LargeValue value = Objects.requireNonNull(node.kv().openStream(LARGE))) {
      return value.readAllBytes();
    }
  }

  private static void assertRestores(Path folder, Commit first, Commit last) {
    BackupReport report = BackupFolder.verify(folder);
    assertThat(report.problems()).isEmpty();
    assertThat(report.spans())
        .anyMatch(span -> span.first() <= first.timestamp() && last.timestamp() <= span.last());
  }

  @Test
  void aSeedFoundsOnlyWhileItsFolderIsEmpty(@TempDir Path dir) {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (S3Folder folder = server().folder("founding").open()) {
      KvNode.Builder seed =
          KvNode.builder()
              .peer("n1", address)
              .seeds(address)
              .replicas(1)
              .checkBackupsBeforeFounding(folder.path());
      try (KvNode node = seed.dataDir(dir.resolve("lost")).start()) {
        node.kv().withTimeout(PATIENCE).put(KEY, KEY);
        var _ = node.backup(folder.path());
      }
      seed.dataDir(dir.resolve("new")).startTimeout(Duration.ofSeconds(15));
      assertThatThrownBy(() -> seed.start().close())
          .isInstanceOf(UnavailableException.class)
          .hasMessageContainingAll(folder.path() + " holds the backups", "kv restore");

      var _ = seed.restore(folder.path());
      try (KvNode node = seed.start()) {
        assertThat(node.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
      }
    }
  }

  @Test
  void anArchivedOldBackupIsNamedAndPassedOver(@TempDir Path dir) throws IOException {
    Requests requests = new Requests();
    try (S3Folder bucket = requests.open(server().folder("archived"));
        KvNode node = open(dir.resolve("node"))) {
      Path folder = bucket.path();
      var _ = node.kv().putStream(LARGE, new ByteArrayInputStream(large(1)));
      Path old = node.backup(folder).path();
      var _ = node.kv().put(KEY, bytes("second"));
      Backup second = node.backup(folder);

      requests.isArchived = key -> key.contains(second.path().getFileName() + "/");
      assertThatThrownBy(() -> restore(folder, MvccStore.LATEST, dir.resolve("none")))
          .isInstanceOf(UnavailableException.class);

      requests.isArchived = key -> key.contains(old.getFileName() + "/");
      var _ = node.kv().put(KEY, bytes("third"));
      Backup third = node.backup(folder);
      assertThat(BackupFolder.list(folder)).containsExactly(second, third);
      assertThat(restore(folder, MvccStore.LATEST, dir.resolve("new"))).isEqualTo(third.last());
      assertThat(BackupFolder.verify(folder).problems())
          .singleElement()
          .asString()
          .contains(old.toString());
      assertThat(BackupFolder.prune(folder, 2, Duration.ZERO)).containsExactly(old);
    }
  }

  @Test
  @Tag("gate")
  void eachMomentRestoresAndNothingIsSentTwice(@TempDir Path dir) throws IOException {
    Requests requests = new Requests();
    try (S3Folder bucket = requests.open(server().folder("moments"))) {
      Path folder = bucket.path();
      Commit first;
      Commit middle;
      Commit last;
      Backup second;
      try (KvNode node = open(dir.resolve("node"))) {
        first = node.kv().put(KEY, bytes("first"));
        LogArchiver backup = Archivers.ofFirstGroup(node, folder, DAY);
        var _ = kept(backup, first);
        first = BackupFolder.list(folder).get(0).last();
        var _ = node.kv().putStream(LARGE, new ByteArrayInputStream(large(1)));
        middle = kept(backup, node.kv().put(KEY, bytes("middle")));
        backup.close();
        var _ = node.kv().put(KEY, bytes("later"));
        second = backUpFirstGroup(node, folder);
        backup = Archivers.ofFirstGroup(node, folder, DAY);
        last = kept(backup, node.kv().put(KEY, bytes("last")));
        LogPosition at = second.last().position();
        assertThat(server().keys("moments/log/"))
            .as("a file begins at a backup that the log passes")
            .contains("moments/log/log-" + at.term() + "_" + at.index());
        assertThat(backup.problem()).isEmpty();
      }
      List<String> tables =
          server().keys("moments/").stream().filter(BucketBackupTest::isShared).toList();
      List<String> sent =
          requests.sent.stream()
              .filter(BucketBackupTest::isShared)
              .map(key -> key.replaceAll(".*/", ""))
              .toList();
      assertThat(sent)
          .doesNotHaveDuplicates()
          .anyMatch(name -> name.endsWith(".sst"))
          .anyMatch(name -> name.length() == 64);
      assertThat(tables).hasSizeGreaterThan(sent.size());
      assertThat(BackupFolder.list(folder)).hasSize(2).endsWith(second);
      assertThat(second.path().toString()).startsWith("s3://backups/moments/checkpoint-");
      assertRestores(folder, first, last);

      assertThat(restore(folder, middle.timestamp(), dir.resolve("middle"))).isEqualTo(middle);
      try (KvNode node = open(dir.resolve("middle"))) {
        assertThat(node.kv().get(KEY)).isEqualTo(bytes("middle"));
        assertThat(readLarge(node)).isEqualTo(large(1));
      }

      assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).hasSize(1);
      assertThat(server().keys("moments/checkpoint-"))
          .allMatch(key ->
              second.path().toString().endsWith(key.replaceAll("(checkpoint-[^/]*).*", "$1")));
      assertRestores(folder, second.last(), last);

      Path onDisk = dir.resolve("copy");
      for (String key : server().keys("moments/")) {
        Files.createDirectories(onDisk.resolve(key).resolveSibling("."));
        Files.copy(folder.resolveSibling(key), onDisk.resolve(key));
      }
      assertRestores(onDisk.resolve("moments"), second.last(), last);

      for (String key : List.of(tableOf(second, ".sst"), tableOf(second, ""))) {
        byte[] content = Files.readAllBytes(folder.resolveSibling(key));
        content[content.length / 2] ^= 1;
        server().put(key, content);
        assertThat(BackupFolder.verify(folder).problems()).anyMatch(text -> text.contains(key));
        assertThatThrownBy(() -> restore(folder, MvccStore.LATEST, dir.resolve("damaged")))
            .isInstanceOf(StoreCorruptException.class);
        content[content.length / 2] ^= 1;
        server().put(key, content);
      }
      server().delete(tableOf(second, ""));
      assertThat(BackupFolder.verify(folder).problems())
          .anyMatch(text -> text.contains("has only"));

      requests.isCut = true;
      assertThatThrownBy(() -> BackupFolder.verify(folder))
          .isInstanceOf(UnavailableException.class);
    }
  }

  @Test
  void aLongTableFileIsSentInParts(@TempDir Path dir) throws IOException {
    Requests requests = new Requests();
    try (S3Folder bucket = requests.open(server().folder("long"));
        KvNode node = open(dir.resolve("node"))) {
      for (int i = 0; i < 100; i++) {
        var _ = node.kv().put(bytes("filler" + i), Nodes.random(100_000, i));
      }
      Backup first = node.backup(bucket.path());
      Commit last = node.kv().put(KEY, KEY);
      Backup second = node.backup(bucket.path());
      assertThat(requests.joined)
          .singleElement()
          .asString()
          .contains(first.path().getFileName() + "/");
      assertThat(requests.sent).doesNotContainAnyElementsOf(requests.joined);
      assertRestores(bucket.path(), second.last(), last);
    }
  }

  private static boolean isShared(String key) {
    return key.endsWith(".sst") || key.contains("parts/");
  }

  /* The key of a table file, or without a suffix of a blob. */
  private String tableOf(Backup backup, String suffix) {
    String prefix = backup.path().toUri().getPath().substring(1);
    return server().keys(prefix + (suffix.isEmpty() ? "/parts/" : "/store/")).stream()
        .filter(key -> key.endsWith(suffix))
        .findFirst()
        .orElseThrow();
  }

  @Test
  @Tag("gate")
  void aBackupThatWasBrokenOffIsNotSeen(@TempDir Path dir) {
    Requests requests = new Requests();
    try (S3Folder bucket = requests.open(server().folder("broken"));
        S3Folder other = server().folder("broken").open();
        KvNode node = open(dir)) {
      var _ = node.kv().put(KEY, bytes("one"));
      Requests.Delay manifest = requests.delayNextWrite(key -> key.endsWith("/MANIFEST"));
      var failed = CompletableFuture.runAsync(() -> node.backup(bucket.path()));
      CompletableFuture.anyOf(manifest.begun(), failed).join();
      String half = manifest.awaitBegin().replace("MANIFEST", "");
      assertThat(BackupFolder.holdsBackups(other.path())).isFalse();
      assertThatThrownBy(() -> node.backup(other.path())).isInstanceOf(StoreLockedException.class);
      manifest.end().completeExceptionally(new IllegalStateException("the writer has died"));
      assertThatThrownBy(failed::join).hasRootCauseMessage("the writer has died");
      assertThat(server().keys(half)).isNotEmpty();

      Commit last = node.kv().put(KEY, bytes("two"));
      Backup backup = node.backup(other.path());
      assertThat(server().keys(half)).isEmpty();
      assertThat(BackupFolder.list(other.path())).containsExactly(backup);
      assertRestores(other.path(), backup.last(), last);
    }
  }

  /** The first writer stalls with a request on its way, and a second one takes its place. */
  @ParameterizedTest
  @ValueSource(strings = {"/END", "/log/log-"})
  void aDelayedWriteOfTheOldWriterReplacesNothing(String delayed, @TempDir Path dir)
      throws IOException {
    String prefix = "delayed" + delayed.length();
    Requests ofOld = new Requests();
    Requests ofNew = new Requests();
    try (S3Folder old = ofOld.open(server().folder(prefix));
        S3Folder next = ofNew.open(server().folder(prefix));
        KvNode node = open(dir)) {
      Commit one = node.kv().put(KEY, bytes("one"));
      LogArchiver stalled = Archivers.ofFirstGroup(node, old.path(), DAY);
      var _ = kept(stalled, one);
      Commit first = BackupFolder.list(old.path()).get(0).last();
      Requests.Delay delay = ofOld.delayNextWrite(key -> key.contains(delayed));
      var _ = node.kv().put(KEY, bytes("two"));
      String key = delay.awaitBegin();

      var _ = node.kv().put(KEY, bytes("three"));
      ofNew.isLater = true;
      LogArchiver successor = Archivers.ofFirstGroup(node, next.path(), DAY);
      Commit last = kept(successor, node.kv().put(KEY, bytes("four")));
      ofOld.isCut = true; // or its later writes would mend what this one has harmed
      delay.end().complete(null);
      until(() -> stalled.problem().isPresent());

      stalled.close();
      assertThat(successor.problem()).isEmpty();
      successor.close();

      assertThat(BackupFolder.list(next.path())).as("after the late %s", key).hasSize(1);
      assertThat(notedEnd(next.path())).isGreaterThanOrEqualTo(last.timestamp());
      assertRestores(next.path(), first, last);
    }
  }

  @Test
  @Tag("gate")
  void aWriterThatHasLostItsLeaseWritesNothing() throws IOException {
    Requests ofOld = new Requests();
    Requests ofNew = new Requests();
    try (S3Folder old = ofOld.open(server().folder("lease"));
        S3Folder next = ofNew.open(server().folder("lease"))) {
      BackupStorage first = BackupStorage.of(old.path());
      BackupStorage second = BackupStorage.of(next.path());
      BackupStorage.Lock lost = first.lock(old.path());
      first.replace(old.path().resolve("END"), bytes("old"));
      assertThatThrownBy(() -> second.lock(next.path())).isInstanceOf(StoreLockedException.class);

      ofNew.isLater = true;
      try (BackupStorage.Lock taken = second.lock(next.path())) {
        await()
            .atMost(PATIENCE)
            .untilAsserted(
                () -> assertThatThrownBy(lost::check).isInstanceOf(StoreLockedException.class));
        assertThatThrownBy(() -> first.replace(old.path().resolve("END"), bytes("late")))
            .isInstanceOf(StoreLockedException.class);
        assertThatThrownBy(() -> first.delete(old.path().resolve("END")))
            .isInstanceOf(StoreLockedException.class);
        lost.close();
        assertThatThrownBy(() -> first.lock(old.path())).isInstanceOf(StoreLockedException.class);
      }
      assertThat(Files.readString(next.path().resolve("END"))).isEqualTo("old");
      first.lock(old.path()).close();
    }
  }

  @Test
  void aWriterWhoseWallClockHasJumpedAsksForItsLease() throws IOException {
    AtomicLong wallMillis = new AtomicLong();
    Ticker ticker =
        (Ticker)
            Proxy.newProxyInstance(
                Ticker.class.getClassLoader(),
                new Class<?>[] {Ticker.class},
                (proxy, method, arguments) ->
                    method.getName().equals("epochMillis")
                        ? wallMillis.get()
                        : method.invoke(Ticker.SYSTEM, arguments));
    Scheduler host =
        new Scheduler("host", ticker, (task, nanos) -> new CompletableFuture<>(), new Random(1));
    try (S3Folder bucket = server().folder("suspended").open(host);
        BackupStorage.Lock lock = BackupStorage.of(bucket.path()).lock(bucket.path())) {
      wallMillis.addAndGet(60_000);
      lock.check(); // a mere step

      server().put("suspended/LOCK", bytes("held by another writer\n"));
      wallMillis.addAndGet(60_000);
      assertThatThrownBy(lock::check).isInstanceOf(StoreLockedException.class);
    }
  }

  @Test
  void aLeaseThatWasSlowToComeIsFreeWhenItsWriterHasEnded() throws IOException {
    Requests requests = new Requests();
    try (S3Folder bucket = requests.open(server().folder("slow"))) {
      BackupStorage storage = BackupStorage.of(bucket.path());
      Requests.Delay delay = requests.delayNextWrite(key -> key.endsWith("/LOCK"));
      var _ = delay.begun().thenRun(() -> delay.endIn(BucketLease.TERM.dividedBy(2)));

      storage.lock(bucket.path()).close();

      assertThat(Files.readString(bucket.path().resolve("LOCK"))).isEqualTo("free\n");
    }
  }

  @Test
  void aLeaseIsFreeWhenItsWriterHasEndedAfterALostAnswer() throws IOException {
    try (S3Folder bucket = server().folder("unanswered").open()) {
      Path object = bucket.path().resolve("LOCK");
      try (BackupStorage.Lock held = BackupStorage.of(bucket.path()).lock(bucket.path())) {
        server().put("unanswered/LOCK", bytes(Files.readString(object).replace("\n", "9\n")));
      }

      assertThat(Files.readString(object)).isEqualTo("free\n");
    }
  }

  @Test
  void anotherNodeTakesOverWhenTheKeeperIsLost(@TempDir Path dir) {
    Map<String, Requests> requests = new TreeMap<>();
    Map<String, ClusterBackup> backups = new TreeMap<>();
    List<S3Folder> folders = new ArrayList<>();
    try (S3Folder bucket = server().folder("cluster").open();
        LocalCluster cluster = LocalCluster.start(dir.resolve("nodes"), 3)) {
      Path folder = bucket.path();
      for (String id : cluster.ids()) {
        Requests own = new Requests();
        S3Folder ofNode = own.open(server().folder("cluster"));
        requests.put(id, own);
        folders.add(ofNode);
        backups.put(id, cluster.node(id).keepClusterBackups(ofNode.path(), DAY));
      }
      awaitKept(folder, cluster.awaitKv().put(KEY, bytes("one")));
      Commit first = BackupFolder.list(folder).get(0).last();
      List<String> keepers =
          backups.keySet().stream()
              .filter(id -> Objects.requireNonNull(backups.get(id)).isKeeper())
              .toList();
      assertThat(keepers).hasSize(1);

      Objects.requireNonNull(requests.remove(keepers.get(0))).isCut = true;
      cluster.stop(keepers.get(0));
      backups.remove(keepers.get(0));
      var _ = cluster.awaitKv().put(KEY, bytes("without a keeper"));
      server().put("cluster/first/log/LOCK", bytes("free\n")); // as the end of their terms would
      server().put("cluster/keeper/LOCK", bytes("free\n"));
      Commit last = cluster.awaitKv().put(KEY, bytes("two"));
      awaitKept(folder, last);
      Instant restorable = Instant.now();
      assertThat(backups.values()).filteredOn(ClusterBackup::isKeeper).hasSize(1);
      assertThat(BackupFolder.list(folder)).hasSize(1);
      assertRestores(folder, first, last);
      for (KvNode node : cluster.running()) {
        until(() -> Instant.now().minus(node.backupAge().orElseThrow()).isAfter(restorable));
      }

      requests.forEach(
          (id, own) -> own.isCut = !Objects.requireNonNull(backups.get(id)).isKeeper());
      until(() ->
          backups.values().stream().anyMatch(one -> !one.isKeeper() && one.problem().isPresent()));
    } finally {
      folders.forEach(S3Folder::close);
    }
  }

  private static void awaitKept(Path folder, Commit commit) {
    Path first = folder.resolve("first");
    until(() ->
        Files.exists(folder.resolve("NEWEST"))
            && Files.exists(first.resolve("END"))
            && notedEnd(first) >= commit.timestamp());
  }

  private static long notedEnd(Path folder) throws IOException {
    List<String> lines = Files.readAllLines(folder.resolve("END"));
    return Long.parseLong(lines.get(lines.size() - 2).split(" ", -1)[4]);
  }

  @Test
  void aStoreThatIsSpreadOrRestoredGoesOnInItsFolder(@TempDir Path dir) throws IOException {
    try (S3Folder bucket = server().folder("spread").open()) {
      Path folder = bucket.path();
      Commit before;
      try (LocalCluster cluster = LocalCluster.start(dir.resolve("node"), 1)) {
        KvNode node = cluster.awaitLeader();
        var _ = node.kv().put(KEY, bytes("first"));
        Backup old = node.backup(folder);
        Commit second = node.kv().put(KEY, bytes("second"));
        ClusterBackup backup = node.keepClusterBackups(folder, DAY, 1, Duration.ZERO);
        awaitKept(folder, second);
        before = node.kv().put(KEY, bytes("in one group"));
        awaitKept(folder, before);
        until(() -> server().keys(old.path().toUri().getPath().substring(1) + "/").isEmpty());
        assertThat(BackupFolder.list(folder)).hasSize(1);

        String leader = node.groups().add("b", cluster.group()).awaitLeader(PATIENCE);
        assertThat(leader).isEqualTo(node.id());
        node.groups().route(Routes.all(KvGroups.FIRST));
        node.groups().move(KeyRange.prefix(KEY), "b", PATIENCE);
        var _ = node.kv().put(KEY, bytes("moved"));
        backup.close();
        until(() -> !backup.isKeeper());
        var _ = node.backup(folder);
        assertThat(node.groups().get("b").backupAge()).isPresent();
      }
      assertThat(restore(folder, before.timestamp(), dir.resolve("before"))).isEqualTo(before);
      assertRestores(folder, before, before);
      assertThat(BackupFolder.prune(folder, 1, DAY)).isEmpty();
      assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).isNotEmpty();
      assertThat(BackupFolder.list(folder)).hasSize(2);

      var _ = restore(folder, MvccStore.LATEST, dir.resolve("after"));
      try (KvNode node = open(dir.resolve("after"))) {
        assertThat(node.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(bytes("moved"));
        String noted = Files.readString(folder.resolve("NEWEST"));
        ClusterBackup backup = node.keepClusterBackups(folder, DAY);

        until(() -> !noted.equals(Files.readString(folder.resolve("NEWEST"))));
        assertThat(backup.problem()).isEmpty();
      }
      assertThat(BackupFolder.verify(folder).problems()).isEmpty();
    }
  }

  @Test
  void aServerThatIgnoresConditionsIsRefused() {
    Requests requests = new Requests();
    requests.dropsConditions = true;
    try (S3Folder bucket = requests.open(server().folder("careless"))) {
      assertThatThrownBy(() -> BackupStorage.of(bucket.path()).lock(bucket.path()))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("ignores If-Match");
    }
  }

  @Test
  void aBucketThatIsSilentOrMissingShowsInTheAge(@TempDir Path dir) throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        S3Folder hanging =
            server().folder("a").endpoint("http://127.0.0.1:" + silent.getLocalPort()).open();
        S3Folder missing =
            S3Folder.builder("s3://missing")
                .endpoint(server().endpoint())
                .region(S3Server.REGION)
                .keys(S3Server.ACCESS_KEY, S3Server.SECRET_KEY)
                .open();
        KvNode node = open(dir)) {
      LogArchiver waiting = Archivers.ofFirstGroup(node, hanging.path(), DAY);
      try (Socket unanswered = silent.accept()) {
        Duration before = node.backupAge().orElseThrow();
        var _ = node.kv().put(KEY, bytes("goes on"));
        assertThat(node.kv().get(KEY)).isEqualTo(bytes("goes on"));
        until(() -> node.backupAge().orElseThrow().compareTo(before) > 0);
        silent.close();
      }
      until(() -> waiting.problem().isPresent());
      LogArchiver refused = Archivers.ofFirstGroup(node, missing.path(), DAY);
      until(() -> refused.problem().isPresent());
      assertThat(refused.problem().orElseThrow()).hasMessageContaining("no such bucket");
    }
  }
}
