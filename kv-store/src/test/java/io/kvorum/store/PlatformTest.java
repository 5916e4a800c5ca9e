// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;

/** A ZIP file system stands in for Windows: it opens no directory, and has no links. */
class PlatformTest {

  @TempDir Path dir;

  @Test
  void onlyWindowsIsWindows() {
    assertThat(Platform.named("Windows Server 2025")).isEqualTo(Platform.WINDOWS);
    assertThat(Platform.named("Darwin")).isEqualTo(Platform.POSIX);
    assertThat(Platform.named("Linux")).isEqualTo(Platform.POSIX);
  }

  @Test
  void windowsOpensNoDirectoryToSyncIt() throws IOException {
    try (FileSystem zip = zip()) {
      Path folder = Files.createDirectory(zip.getPath("folder"));

      Platform.WINDOWS.sync(folder);

      assertThatThrownBy(() -> Platform.POSIX.sync(folder)).isInstanceOf(IOException.class);
    }
  }

  @Test
  void aSyncThroughAWritableHandleChangesAndMakesNoFile() throws IOException {
    Path file = Files.writeString(dir.resolve("file"), "content");

    Platform.WINDOWS.sync(file);

    assertThat(Files.readString(file)).isEqualTo("content");
    assertThatThrownBy(() -> Platform.WINDOWS.sync(dir.resolve("missing")))
        .isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void interruptsFailNoFsync() throws Exception {
    Path file = Files.writeString(dir.resolve("file"), "content");
    for (Platform platform : EnumSet.of(Platform.CURRENT, Platform.WINDOWS)) {
      FutureTask<Boolean> syncs =
          new FutureTask<>(() -> {
            for (int i = 0; i < 200; i++) {
              platform.sync(file);
            }
            Thread.currentThread().interrupt();
            platform.sync(file);
            return Thread.interrupted();
          });
      Thread thread = new Thread(syncs);
      thread.start();
      for (int i = 0; i < 200 && thread.isAlive(); i++) {
        thread.interrupt();
        LockSupport.parkNanos(50_000);
      }
      assertThat(syncs.get()).as("the flag is kept").isTrue();
    }
  }

  @Test
  @DisabledIfEnvironmentVariable(
      named = "KVORUM_WINE",
      matches = "true",
      disabledReason = "links: under Wine they are copies")
  void anAliasOnWindowsIsAHardLink() throws IOException {
    Path file = Files.writeString(dir.resolve("file"), "content");
    Path alias = dir.resolve("alias");

    Platform.WINDOWS.alias(file, alias);

    assertThat(Files.isSymbolicLink(alias)).isFalse();
    assertThat(Files.isSameFile(file, alias)).isTrue();
  }

  @Test
  void withoutLinksAnAliasIsACopy() throws IOException {
    try (FileSystem zip = zip()) {
      Path file = Files.writeString(zip.getPath("file"), "content");

      Platform.WINDOWS.alias(file, zip.getPath("alias"));

      assertThat(Files.readString(zip.getPath("alias"))).isEqualTo("content");
    }
  }

  @Test
  void theCodePageOfWindowsDoesNotLimitPaths() {
    assertThat(Platform.WINDOWS.takesUtf8Paths("Cp1252")).isTrue();
    assertThat(Platform.POSIX.takesUtf8Paths("Cp1252")).isFalse();
  }

  private FileSystem zip() throws IOException {
    return FileSystems.newFileSystem(dir.resolve("files.zip"), Map.of("create", "true"));
  }
}
