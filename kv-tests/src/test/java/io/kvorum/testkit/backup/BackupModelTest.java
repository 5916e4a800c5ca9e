// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays random steps on three nodes, of which one hosts a group without routes. Whenever the check
 * passes, a restore must give the state of the model. All differences are reported together.
 */
@Tag("slow")
@Timeout(900)
class BackupModelTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final String SIDE = "side";
  private static final Duration PATIENCE = Duration.ofSeconds(45);
  private static final Duration DAY = Duration.ofDays(1);

  private enum Step {
    BACKUP,
    BACKUP_AT_A_SURVIVOR,
    CHANGE_OF_KEEPER,
    PRUNE,
    LOST_GROUP,
    OLD_DISKS,
    RESTORE
  }

  @TempDir Path folder;

  private final long seed = Seeds.of(BackupModelTest.class);
  private final Random random = new Random(seed);
  private final List<String> addresses =
      FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();
  private final NavigableMap<Integer, KvNode> nodes = new TreeMap<>();
  private final List<String> differences = new ArrayList<>();

  // The model: the value of the store from each commit on, and that of the side group.
  private final NavigableMap<Long, String> store = new TreeMap<>();
  private String side = "";

  private int sideHost = 2;
  private int disks;
  private int names;

  @AfterEach
  void stopAll() {
    List.copyOf(nodes.keySet()).forEach(this::stop);
  }

  @Test
  void aRestoreGivesTheStateThatTheCheckNames() throws IOException {
    settings(0).init();
    startAll();
    var _ = node(sideHost).groups().add(SIDE, "n2=" + addresses.get(2)).awaitLeader(PATIENCE);
    write();
    keepWhile(this::write);

    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < Integer.getInteger("kvorum.effort", 1); i++) {
      steps.addAll(List.of(Step.values()));
    }
    Collections.shuffle(steps, random);
    for (Step step : steps) {
      write();
      switch (step) {
        case BACKUP -> backUp(anyNode(), backups());
        case BACKUP_AT_A_SURVIVOR -> backUpAtASurvivor();
        case CHANGE_OF_KEEPER -> changeKeeper();
        case PRUNE ->
            keepWhile(() -> BackupFolder.prune(backups(), 1 + random.nextInt(2), Duration.ZERO));
        case LOST_GROUP -> loseGroup();
        case OLD_DISKS -> startOldDisks();
        case RESTORE -> restoreCluster();
      }
      compareAnyMoment(step);
    }
    assertThat(differences).as("seed %d, steps %s", seed, steps).isEmpty();
  }

  private void backUp(KvNode node, Path to) {
    try {
      node.backup(to);
    } catch (KvException | InvalidArgumentException e) {
      differences.add("a healthy cluster takes no backup: " + e);
      return;
    }
    compareNewest("a single backup", to);
  }

  private void backUpAtASurvivor() {
    int survivor = (sideHost + 1 + random.nextInt(2)) % 3;
    stop(survivor);
    write();
    stopAll();
    Path own = fresh("single");
    KvNode alone = start(survivor);
    if (catchThrowable(() -> alone.backup(own)) == null) {
      compareNewest("a backup without a majority", own);
    }
    startAll();
  }

  private void changeKeeper() {
    keepWhile(this::write);
    write();
    keepWhile(this::write);
    compareNewest("a change of keeper", backups());
  }

  private void loseGroup() {
    keepWhile(
        node((sideHost + 1) % 3),
        () -> {
          stop(sideHost);
          writeStore();
        });
    if (!BackupFolder.verify(backups()).problems().toString().contains(SIDE)) {
      differences.add("the check does not name a lost group");
    }
    compareNewest("a lost group", backups());
    if (catchThrowable(() -> anyNode().backup(fresh("single"))) == null) {
      differences.add("a single backup succeeds without a lost group");
    }
    startAll();
    keepWhile(this::write);
  }

  private void startOldDisks() throws IOException {
    stopAll();
    Path old = fresh("old");
    Folders.copy(disks(), old);
    startAll();
    keepWhile(this::write);
    stopAll();
    Path current = Files.move(disks(), fresh("current"));
    Files.move(old, disks());
    startAll();
    Path probe = fresh("probe"); // a store that goes on would spoil the folder
    Folders.copy(backups(), probe);
    try (ClusterBackup _ = anyNode().keepClusterBackups(probe, DAY)) {
      differences.add("old disks are accepted beside newer backups");
    } catch (InvalidArgumentException e) {
      assertThat(e).hasMessageContaining("old copies");
    }
    stopAll();
    Files.move(disks(), fresh("refused"));
    Files.move(current, disks());
    startAll();
  }

  private void restoreCluster() {
    keepWhile(this::write);
    stopAll();
    disks++;
    settings(0).restore(backups());
    sideHost = 0;
    startAll();
    keepWhile(this::write);
    compareNewest("a restored cluster", backups());
  }

  private void keepWhile(Runnable work) {
    keepWhile(anyNode(), work);
  }

  private void keepWhile(KvNode node, Runnable work) {
    try (BackupKeeper keeper = (BackupKeeper) node.keepClusterBackups(backups(), DAY)) {
      await().atMost(PATIENCE).until(() -> keeper.hasBegun() && keeper.problem().isEmpty());
      work.run();
    }
  }

  private void write() {
    writeStore();
    side = "side " + ++names;
    node(sideHost).groups().get(SIDE).kv().withTimeout(PATIENCE).put(KEY, side.getBytes(UTF_8));
  }

  private void writeStore() {
    for (int i = random.nextInt(3); i >= 0; i--) {
      String value = "store " + ++names;
      store.put(
          anyNode().kv().withTimeout(PATIENCE).put(KEY, value.getBytes(UTF_8)).timestamp(), value);
    }
  }

  private void compareNewest(String after, Path source) {
    List<String> found = restore(source, MvccStore.LATEST);
    List<String> acknowledged = List.of(store.lastEntry().getValue(), side);
    if (!found.equals(acknowledged)) {
      differences.add("after " + after + ", a restore has " + found + " for " + acknowledged);
    }
  }

  private void compareAnyMoment(Step after) {
    BackupReport report = BackupFolder.verify(backups());
    if (!report.isSound()) {
      differences.add("after " + after + ", the check fails: " + report.problems());
      return;
    }
    BackupReport.Span span = report.spans().get(random.nextInt(report.spans().size()));
    List<Long> moments = new ArrayList<>(List.of(span.first(), span.last()));
    moments.addAll(store.subMap(span.first(), span.last()).keySet());
    long moment = moments.get(random.nextInt(moments.size()));
    String found = restore(backups(), moment).getFirst();
    if (!found.equals(store.floorEntry(moment).getValue())) {
      differences.add("after " + after + ", commit " + moment + " restores as " + found);
    }
  }

  /** The values of the store and of the side group. */
  private List<String> restore(Path source, long upTo) {
    Path dir = fresh("trial");
    KvNode.builder().dataDir(dir).restore(source, upTo);
    return List.of(valueIn(dir.resolve("store")), valueIn(dir.resolve("groups/side/store")));
  }

  private static String valueIn(Path directory) {
    try (MvccStore restored = RocksMvccStore.open(directory, StoreOptions.defaults())) {
      byte[] value = restored.getAt(KEY, MvccStore.LATEST);
      return value == null ? "nothing" : new String(value, UTF_8);
    }
  }

  private KvNode.Builder settings(int number) {
    return KvNode.builder()
        .dataDir(disks().resolve("n" + number))
        .cluster("orders-" + disks)
        .peer("n" + number, addresses.get(number))
        .seeds(String.join(",", addresses))
        .requestTimeout(Duration.ofSeconds(8));
  }

  private void startAll() {
    for (int number = 0; number < 3; number++) {
      var _ = start(number);
    }
    await()
        .atMost(PATIENCE)
        .until(() ->
            nodes.values().stream()
                .allMatch(node -> node.ready().isYes() && node.members().size() == 3));
  }

  private KvNode start(int number) {
    return nodes.computeIfAbsent(number, missing -> settings(number).start());
  }

  private void stop(int number) {
    node(number).close();
    nodes.remove(number);
  }

  private KvNode node(int number) {
    return Objects.requireNonNull(nodes.get(number));
  }

  private KvNode anyNode() {
    return List.copyOf(nodes.values()).get(random.nextInt(nodes.size()));
  }

  private Path disks() {
    return folder.resolve("disks-" + disks);
  }

  private Path backups() {
    return folder.resolve("backups");
  }

  private Path fresh(String name) {
    return folder.resolve(name + "-" + ++names);
  }
}
