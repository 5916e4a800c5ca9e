// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RehearsalTest {

  @TempDir Path dir;

  @Test
  @Tag("slow")
  void itHandsOverAndLeavesNeitherFilesNorThreads() {
    assertThat(Rehearsal.run(dir)).isTrue();

    assertThat(dir).isEmptyDirectory();
    await()
        .untilAsserted(
            () ->
                assertThat(Thread.getAllStackTraces().keySet())
                    .extracting(Thread::getName)
                    .noneMatch(name -> name.contains("kvorum-rehearsal-")));
  }

  @Test
  void withoutAFolderItIsLeftOut() {
    assertThat(Rehearsal.run(dir.resolve("absent"))).isFalse();
  }
}
