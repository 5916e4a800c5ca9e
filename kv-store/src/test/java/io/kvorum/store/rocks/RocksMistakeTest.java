// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.rocks.db.FailStop;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mistakes that a caller can make only with the store on disk. The store goes on after each. */
final class RocksMistakeTest {

  private static final byte[] KEY = {1};

  @TempDir Path dir;
  private RocksMvccStore store;

  @BeforeEach
  void open() {
    store = RocksMvccStore.open(dir.resolve("store"), StoreOptions.defaults());
    store.put(KEY, KEY);
  }

  @AfterEach
  void goesOn() {
    try (RocksMvccStore closed = store) {
      store.put(new byte[] {2}, KEY);
      store.checkpoint(dir.resolve("store/afterwards"));
      store.installCheckpoint(dir.resolve("store/afterwards"));
      assertThat(store.get(KEY)).isEqualTo(KEY);
    }
  }

  @ParameterizedTest
  @NullAndEmptySource
  @ValueSource(strings = {"rocksdb.stats", "unknown", "rocksdb.num-files-at-level99"})
  void aPropertyThatIsNoNumberIsRefused(String name) {
    assertThatThrownBy(() -> store.property(name)).isInstanceOf(InvalidArgumentException.class);
    assertThat(store.property("rocksdb.estimate-num-keys")).isPositive();
  }

  @Test
  void aCheckpointAmongTheFilesOfTheStoreIsRefused() {
    for (String name : List.of("gen-000002", "gen-000001/000013.sst", "CURRENT.tmp")) {
      assertThatThrownBy(() -> store.checkpoint(dir.resolve("store/../store/" + name)))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("among the files of the store");
    }
  }

  /** RocksDB would take the path for one on the disk. */
  @Test
  void aPathInAnotherFileSystemIsRefused() throws IOException {
    try (FileSystem zip =
        FileSystems.newFileSystem(dir.resolve("a.zip"), Map.of("create", "true"))) {
      Path inside = zip.getPath(dir.resolve("inside").toString());
      Files.createDirectories(inside.getParent());
      assertThatThrownBy(() -> store.checkpoint(inside))
          .hasMessageContaining("default file system");
      assertThatThrownBy(() -> RocksMvccStore.open(inside, StoreOptions.defaults()))
          .isInstanceOf(InvalidArgumentException.class);
    }
    assertThat(dir.resolve("inside")).doesNotExist();
  }

  /** The directory can be made; the paths of the files in it are longer than Linux allows. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: its limit on paths")
  void aCheckpointThatFailsInItsDirectoryStopsNothing() throws IOException {
    int longest = 4_095;
    Path parent = dir.toAbsolutePath();
    while (parent.toString().length() < longest - 200) {
      parent = Files.createDirectory(parent.resolve("d".repeat(100)));
    }
    Path target = parent.resolve("c".repeat(longest - parent.toString().length() - 7));
    assertThatThrownBy(() -> store.checkpoint(target))
        .isExactlyInstanceOf(StoreFailedException.class)
        .hasMessageContaining("writing a checkpoint");
  }

  /** An error in this step leaves in doubt which generation is in force, and stops a store. */
  @Test
  void anInterruptDoesNotBreakOffTheSwitchToANewGeneration() throws IOException {
    try (StoreDirectory directory = StoreDirectory.lock(dir.resolve("other"))) {
      Path generation = Files.createDirectory(directory.next());
      directory.prepareSwitchTo(generation);
      Thread.currentThread().interrupt();
      try {
        directory.switchTo(generation);
      } finally {
        assertThat(Thread.interrupted()).isTrue();
      }
      assertThat(directory.current()).contains(generation);
    }
  }

  @Test
  void aListenerThatThrowsDoesNotHideTheFailure() {
    FailStop failStop = new FailStop(dir);
    failStop.onFailure(failure -> {
      throw new ArithmeticException("of the listener");
    });
    assertThat(failStop.damaged("a record"))
        .isInstanceOf(StoreCorruptException.class)
        .hasStackTraceContaining("of the listener");
  }
}
