// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.testkit.powerloss.CrashState;
import io.kvorum.testkit.powerloss.DirectoryModel;
import io.kvorum.testkit.powerloss.RecordedRun;
import io.kvorum.testkit.powerloss.Recording;
import io.kvorum.testkit.powerloss.Survivors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a power loss leaves of the parts of large values. */
final class PartsCrashTest {

  @TempDir static Path folder;
  private static RecordedRun run;
  private static int next;

  @BeforeAll
  static void record() throws Exception {
    Recording.assumeAvailable();
    run = Recording.of(PartsChild.class, folder);
  }

  @Test
  void eachStoredPartIsThereAndNoneIsDamaged() throws IOException {
    assertThat(losses(run)).isZero();
  }

  @Test
  void control_withoutTheSyncOfTheirBytesPartsAreLost() throws IOException {
    assertThat(losses(ignoring(file -> file.endsWith(".tmp")))).isPositive();
  }

  @Test
  void control_withoutTheSyncOfTheirNamesPartsAreLost() throws IOException {
    assertThat(losses(ignoring(file -> file.endsWith("parts")))).isPositive();
  }

  private static RecordedRun ignoring(Predicate<String> files) throws IOException {
    return run.ignoringSyncsOf(files);
  }

  /**
   * How many parts are missing, though they were stored, or damaged, in the first state that lacks
   * any. The worst moment for a promise is right after it was made.
   */
  private static int losses(RecordedRun of) throws IOException {
    int losses = 0;
    for (int point : of.acknowledgementPoints()) {
      DirectoryModel model = point % 2 == 0 ? DirectoryModel.STRICT : DirectoryModel.ORDERED;
      for (Survivors survivors : List.of(Survivors.NONE, Survivors.PAGES)) {
        losses += losses == 0 ? losses(of.crashAt(point, model, survivors, point)) : 0;
      }
    }
    return losses;
  }

  private static int losses(CrashState state) throws IOException {
    Set<Integer> stored = new HashSet<>();
    for (byte[] ack : state.acknowledged()) {
      String text = new String(ack, UTF_8);
      int number = Integer.parseInt(text.substring(1));
      var _ = text.startsWith(PartsChild.STORED) ? stored.add(number) : stored.remove(number);
    }
    Path found = folder.resolve("found" + next++);
    state.materialize(found);
    Path directory = PartsChild.directory(found);
    BlobStore store = BlobStore.open(directory);
    int losses = 0;
    for (int number : stored) {
      losses += store.read(PartsChild.part(number)) == null ? 1 : 0;
    }
    for (String sha256 : store.find(name -> true)) {
      byte[] content = Files.readAllBytes(directory.resolve(sha256));
      boolean isSound =
          content.length > 0 && Blob.of(ByteBuffer.wrap(content)).sha256().equals(sha256);
      losses += isSound ? 0 : 1;
    }
    return losses;
  }
}
