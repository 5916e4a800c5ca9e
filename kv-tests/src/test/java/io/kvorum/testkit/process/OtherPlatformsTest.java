// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.ReplicaCheck;
import io.kvorum.store.Platform;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node is written, checked and opened again, in a process that differs from this one. */
@Tag("slow")
class OtherPlatformsTest {

  @TempDir Path folder;

  @Test
  void withoutFlightRecorder() throws Exception {
    run("--limit-modules=java.se,jdk.unsupported,jdk.management");
  }

  /** Shows that Kvorum's choices for Windows fit together, not how Windows answers them. */
  @Test
  void withTheChoicesForWindows() throws Exception {
    Path leftover = leave("kvorum-rocksdb-1");
    Path foreign = leave("another-program");
    Path beingLoaded = Files.createDirectory(folder.resolve("kvorum-rocksdb-2"));

    run("-DasWindows=true");

    assertThat(leftover).doesNotExist();
    assertThat(foreign).exists();
    assertThat(beingLoaded).exists();
  }

  private Path leave(String name) throws IOException {
    Path old = Files.createDirectory(folder.resolve(name));
    Files.createFile(old.resolve("librocksdbjni-win64.dll"));
    return Files.setLastModifiedTime(old, FileTime.fromMillis(0));
  }

  private void run(String option) throws Exception {
    List<String> options = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", option);
    List<String> arguments = List.of(folder.resolve("node").toString());
    Path output = folder.resolve("output");
    Process process =
        new ProcessBuilder(JavaCommand.of(folder, options, Life.class.getName(), arguments))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(4, TimeUnit.MINUTES)).as("it ends").isTrue();
      assertThat(process.exitValue()).as("%s", Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  static final class Life {

    private Life() {}

    public static void main(String[] arguments) {
      if (Boolean.getBoolean("asWindows")) {
        String real = System.setProperty("os.name", "Windows 11");
        Platform chosen = Platform.CURRENT;
        System.setProperty("os.name", real); // the libraries must load their real native code
        assertThat(chosen).isEqualTo(Platform.WINDOWS);
      }
      Path dir = Path.of(arguments[0]);
      byte[] key = {1};
      try (KvNode node = open(dir)) {
        node.kv().put(key, key);
        node.checkpoint(Duration.ofMinutes(1));
      }
      assertThat(ReplicaCheck.check(dir)).isNotEmpty().allMatch(part -> part.report().isSound());
      try (KvNode node = open(dir)) {
        assertThat(node.kv().exists(key)).isTrue();
      }
    }

    private static KvNode open(Path dir) {
      KvNode node = KvNode.open(dir);
      node.awaitLeader(Duration.ofMinutes(1));
      return node;
    }
  }
}
