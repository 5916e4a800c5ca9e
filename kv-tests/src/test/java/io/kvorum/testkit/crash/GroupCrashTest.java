// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.SyncMode;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.powerloss.Survivors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The crash matrix of a group of three: in each mode, during each activity, a follower, the leader,
 * or all three lose power. The group starts again by itself, has lost nothing that was
 * acknowledged, its replicas end in one state and their stores are sound.
 *
 * <p>Once around the table the victim changes with mode and activity. With more effort every victim
 * is hit in every cell. Additional groups are recorded until that is so.
 */
@Tag("slow")
final class GroupCrashTest {

  private static final long SEED = Seeds.of(GroupCrashTest.class);
  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);
  private static final List<Victim> VICTIMS = List.of(Victim.ALL, Victim.LEADER, Victim.FOLLOWER);
  private static final List<Survivors> SURVIVORS =
      List.of(Survivors.NONE, Survivors.PREFIX, Survivors.PAGES);
  private static final List<SyncMode> MODES = List.of(SyncMode.values());

  /** Recorded in each mode, at most. */
  private static final int MAX_GROUPS = 6;

  private static final CrashTable TABLE = new CrashTable();
  private static final Set<SyncMode> DONE = EnumSet.noneOf(SyncMode.class);
  private static final Set<SyncMode> DONE_MEMBERS = EnumSet.noneOf(SyncMode.class);

  /** What the controls change. */
  private static @Nullable GroupRun controlled;

  /** The mode that relies most on the Raft log. */
  @Test
  @Tag("gate")
  void nothingAcknowledgedIsLostWithoutAWal() throws Exception {
    nothingAcknowledgedIsLost(SyncMode.NOWAL);
  }

  @ParameterizedTest
  @EnumSource(names = "NOWAL", mode = EnumSource.Mode.EXCLUDE)
  void nothingAcknowledgedIsLost(SyncMode mode) throws Exception {
    Random random = new Random(SEED + mode.name().hashCode());
    List<String> wrong = new ArrayList<>();
    try (GroupRun run = GroupRun.record(mode, SEED)) {
      for (Activity activity : GroupRun.ACTIVITIES) {
        for (int i = 0; i < EFFORT && writesFiles(mode, activity); i++) {
          wrong.addAll(crash(run, mode, activity, i, random));
        }
      }
      GroupRun.Crash first = run.crashAt(0.5, SURVIVORS.get(MODES.indexOf(mode)), random);
      GroupRun start = run.startAfter(first);
      for (int i = 0; i < 2 * EFFORT; i++) {
        wrong.addAll(crash(start, mode, Activity.START, i, random));
      }
      start.close();
    }
    for (int i = 1; i < MAX_GROUPS && !untried(mode).isEmpty(); i++) {
      wrong.addAll(tryOthers(mode, SEED + i, random));
    }
    assertThat(wrong).isEmpty();
    DONE.add(mode);
  }

  /** A replica leaves the group, comes back to it, and a new one joins, while the others write. */
  @ParameterizedTest
  @EnumSource(SyncMode.class)
  void nothingAcknowledgedIsLostWhileTheMembersChange(SyncMode mode) throws Exception {
    Random random = new Random(SEED - mode.name().hashCode());
    List<String> wrong = new ArrayList<>();
    try (GroupRun run = GroupRun.recordMembers(mode, SEED)) {
      for (int i = 0; i < (EFFORT == 1 ? 1 : EFFORT * VICTIMS.size()); i++) {
        wrong.addAll(crash(run, mode, Activity.MEMBERS, i, random));
        wrong.addAll(crash(run, mode, Activity.JOIN, i, random));
      }
    }
    assertThat(wrong).isEmpty();
    DONE_MEMBERS.add(mode);
  }

  /* Not every group does everything, and a start is recorded only behind the first one. */
  private static List<String> tryOthers(SyncMode mode, long seed, Random random) throws Exception {
    System.out.println("another group, seed " + seed + ", for " + untried(mode));
    List<String> wrong = new ArrayList<>();
    try (GroupRun run = GroupRun.record(mode, seed)) {
      List<CrashTable.Cell> cells = untried(mode);
      cells.removeIf(cell -> cell.activity() == Activity.START);
      for (CrashTable.Cell cell : cells) {
        for (Survivors survivors : SURVIVORS) {
          wrong.addAll(crash(run, cell, survivors, random).orElse(List.of()));
        }
      }
    }
    return wrong;
  }

  /** What this mode has not met yet, of all that this effort asks for. */
  private static List<CrashTable.Cell> untried(SyncMode mode) {
    List<CrashTable.Cell> cells = new ArrayList<>();
    for (Victim victim : VICTIMS) {
      GroupRun.ACTIVITIES.stream()
          .filter(activity -> writesFiles(mode, activity))
          .forEach(activity -> cells.add(new CrashTable.Cell(victim, activity, mode)));
      cells.add(new CrashTable.Cell(victim, Activity.START, mode));
    }
    // A leader installs nothing, and nobody leads while the group starts.
    cells.remove(new CrashTable.Cell(Victim.LEADER, Activity.INSTALL, mode));
    cells.remove(new CrashTable.Cell(Victim.LEADER, Activity.START, mode));
    cells.removeIf(cell -> EFFORT > 1 ? TABLE.losses(cell) > 0 : isTried(mode, cell.activity()));
    return cells;
  }

  /** Without a log of RocksDB, applying a group writes no file. */
  private static boolean writesFiles(SyncMode mode, Activity activity) {
    return mode != SyncMode.NOWAL || activity != Activity.APPLY;
  }

  private static List<String> crash(
      GroupRun run, SyncMode mode, Activity activity, int round, Random random) throws Exception {
    int row = 1 + GroupRun.ACTIVITIES.indexOf(activity);
    int turn = row + MODES.indexOf(mode) + round;
    Survivors survivors = SURVIVORS.get((row + round) % SURVIVORS.size());
    for (int i = 0; i < VICTIMS.size(); i++) {
      Victim victim = VICTIMS.get((turn + i) % VICTIMS.size());
      Optional<List<String>> wrong =
          crash(run, new CrashTable.Cell(victim, activity, mode), survivors, random);
      if (wrong.isPresent()) {
        return wrong.get();
      }
    }
    return List.of();
  }

  /** What is wrong after one crash of that kind; empty when this group never came to it. */
  private static Optional<List<String>> crash(
      GroupRun run, CrashTable.Cell cell, Survivors survivors, Random random) throws Exception {
    GroupRun.Crash crash = run.crash(cell.victim(), cell.activity(), survivors, random);
    if (crash == null) {
      return Optional.empty();
    }
    String verdict = run.judge(crash);
    TABLE.add(cell, survivors, crash.state().lostBytes() > 0);
    return Optional.of(verdict.isEmpty() ? List.of() : List.of(verdict));
  }

  /** The control that must fail: without the fsyncs of the Raft log the judge finds a loss. */
  @Test
  void withoutTheSyncsOfTheLogALossIsFound() throws Exception {
    GroupRun deaf = controlled().withoutLogSyncs();
    // More commits than lie between two checkpoints, so one of them is in the log alone.
    assertALossIsFound(deaf, deaf.crashesBehindCommits(24));
  }

  /** The control that must fail: the log is purged for checkpoints that were never fsynced. */
  @Test
  void withoutTheSyncsOfCheckpointAndStoreALossIsFound() throws Exception {
    assertALateCrashLoses(controlled().withoutCheckpointSyncs());
  }

  /** The control that must fail: the log refers to parts of large values that are gone. */
  @Test
  void withoutTheSyncsOfPartsALossIsFound() throws Exception {
    assertALateCrashLoses(controlled().withoutPartSyncs());
  }

  private static GroupRun controlled() throws Exception {
    GroupRun run = controlled;
    if (run == null) {
      run = GroupRun.record(SyncMode.NOSYNC, SEED);
      controlled = run;
    }
    return run;
  }

  @AfterAll
  static void deleteControlled() throws IOException {
    if (controlled != null) {
      controlled.close();
    }
  }

  private static void assertALateCrashLoses(GroupRun deaf) throws Exception {
    assertALossIsFound(
        deaf,
        Stream.of(0.7, 0.8, 0.9)
            .map(at -> deaf.crashAt(at, Survivors.NONE, new Random(0)))
            .toList());
  }

  private static void assertALossIsFound(GroupRun deaf, List<GroupRun.Crash> crashes)
      throws Exception {
    String verdict = "";
    for (int i = 0; i < crashes.size() && verdict.isEmpty(); i++) {
      verdict = deaf.judge(crashes.get(i));
    }
    assertThat(verdict).as("after %d crashes", crashes.size()).isNotEmpty();
    System.out.println("the control found: " + verdict);
  }

  /** In each mode that has passed; one that failed has said so. */
  @AfterAll
  static void everyActivityWasTried() {
    System.out.println(TABLE);
    for (SyncMode mode : DONE) {
      assertThat(TABLE.lossy(mode)).as("states that lost something, " + mode).isPositive();
      for (Activity activity : GroupRun.ACTIVITIES) {
        assertThat(isTried(mode, activity))
            .as(mode + ", " + activity)
            .isEqualTo(writesFiles(mode, activity));
      }
      assertThat(isTried(mode, Activity.START)).as(mode + ", start").isTrue();
      assertThat(untried(mode)).as("cells that were not tried").isEmpty();
    }
    for (SyncMode mode : DONE_MEMBERS) {
      assertThat(isTried(mode, Activity.MEMBERS)).as(mode + ", members").isTrue();
      assertThat(isTried(mode, Activity.JOIN)).as(mode + ", join").isTrue();
    }
  }

  private static boolean isTried(SyncMode mode, Activity activity) {
    return VICTIMS.stream()
        .anyMatch(victim -> TABLE.losses(new CrashTable.Cell(victim, activity, mode)) > 0);
  }
}
