// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Linux: ulimit")
final class OpenFileLimitTest {

  @TempDir Path dir;

  @Test
  void tooManyOpenFilesAreNoDamage() throws IOException {
    Process child =
        new ProcessBuilder(
                "sh",
                "-c",
                "ulimit -n 400 && exec \"$@\"",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                dir.toString())
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(new String(child.getInputStream().readAllBytes(), UTF_8))
          .containsSubsequence(
              "before: Optional.empty", "cannot be verified now", "after: Optional.empty");
    } finally {
      child.destroyForcibly();
    }
  }

  /** Verifies a table file before, while and after it has used up its file descriptors. */
  static final class Main {

    private Main() {}

    public static void main(String[] args) throws IOException {
      try (RocksMvccStore store = RocksMvccStore.open(Path.of(args[0]), StoreOptions.defaults())) {
        store.put(new byte[] {1}, new byte[] {1});
        store.rewriteFiles(false);
        Path table = store.files().tables().get(0);
        System.out.println("before: " + store.files().damage(table));
        // No class can be loaded from a directory without a descriptor.
        var _ = List.of(StoreFailedException.class, DiskError.class);
        List<FileInputStream> open = new ArrayList<>();
        try {
          while (true) {
            open.add(new FileInputStream(table.toFile()));
          }
        } catch (FileNotFoundException e) {
          try {
            System.out.println("at the limit: " + store.files().damage(table));
          } catch (StoreFailedException refusal) {
            System.out.println(refusal.getMessage());
          }
        }
        for (FileInputStream each : open) {
          each.close();
        }
        System.out.println("after: " + store.files().damage(table));
      }
    }
  }
}
