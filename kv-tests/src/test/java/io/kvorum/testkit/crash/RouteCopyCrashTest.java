// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.SyncMode;
import io.kvorum.raft.internal.cluster.shard.routes.RouteCopyChild;
import io.kvorum.testkit.powerloss.CrashState;
import io.kvorum.testkit.powerloss.DirectoryModel;
import io.kvorum.testkit.powerloss.RecordedRun;
import io.kvorum.testkit.powerloss.Recording;
import io.kvorum.testkit.powerloss.Survivors;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The routes that a node has saved are there after a loss of power, in every sync mode. */
@Tag("slow")
final class RouteCopyCrashTest {

  @TempDir Path folder;

  @BeforeAll
  static void needsARecorder() {
    Recording.assumeAvailable();
  }

  @ParameterizedTest
  @EnumSource
  void aSavedVersionStays(SyncMode mode) throws Exception {
    assertThat(lost(mode, true)).isZero();
  }

  /** The control: writes that are not synced are lost. */
  @ParameterizedTest
  @EnumSource
  void control_anUnsyncedVersionIsLost(SyncMode mode) throws Exception {
    assertThat(lost(mode, false)).isPositive();
  }

  /* In how many crashes, each right after a version was saved, it is not found. */
  private int lost(SyncMode mode, boolean synced) throws Exception {
    RecordedRun run =
        Recording.of(RouteCopyChild.class, folder, mode.name(), Boolean.toString(synced));
    int lost = 0;
    for (int point : run.acknowledgementPoints()) {
      CrashState crash = run.crashAt(point, DirectoryModel.ORDERED, Survivors.NONE, 1);
      List<byte[]> saved = crash.acknowledged();
      long last = Long.parseLong(new String(saved.get(saved.size() - 1), UTF_8));
      Path found = folder.resolve("crash-at-" + point);
      crash.materialize(found);
      lost += RouteCopyChild.found(found, mode) < last ? 1 : 0;
    }
    return lost;
  }
}
