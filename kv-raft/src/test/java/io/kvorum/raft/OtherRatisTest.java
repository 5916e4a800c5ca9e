// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.ratis.server.impl.ServerImplUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group works on a Ratis that lacks the private fields which the shortcuts use. */
@Tag("slow")
class OtherRatisTest {

  private static final List<String> FIELDS =
      List.of("stateMachineUpdater", "serverExecutor", "cacheEviction");

  @TempDir Path dir;

  @Test
  void itWritesThroughAChangeOfItsLeaderAndSaysWhatItLacks() throws Exception {
    String output =
        OwnJvm.run(
            dir,
            Duration.ofMinutes(3),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            withRenamedFields() + File.pathSeparator + OwnJvm.CLASS_PATH,
            Child.class.getName(),
            dir.resolve("nodes").toString());
    assertThat(output)
        .contains(
            "an entry may be applied 100 ms late",
            "each answer of a follower changes threads",
            "each group keeps a thread for its cache");
  }

  /* A name of the same length leaves a class file valid. */
  private Path withRenamedFields() throws Exception {
    Path classes = dir.resolve("classes");
    var jar = ServerImplUtils.class.getProtectionDomain().getCodeSource().getLocation().toURI();
    try (ZipFile zip = new ZipFile(new File(jar))) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (entry.getName().endsWith(".class")) {
          String content = new String(zip.getInputStream(entry).readAllBytes(), ISO_8859_1);
          for (String field : FIELDS) {
            String length = "\0" + (char) field.length();
            content = content.replace(length + field, length + "_" + field.substring(1));
          }
          Path file = classes.resolve(entry.getName());
          Files.createDirectories(file.getParent());
          Files.writeString(file, content, ISO_8859_1);
        }
      }
    }
    return classes;
  }

  static final class Child {
    private Child() {}

    public static void main(String[] args) throws IOException {
      try (ThreeNodes three = new ThreeNodes(Path.of(args[0]))) {
        List<KvNode> nodes = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
          nodes.add(three.start(i, 3));
        }
        nodes.forEach(node -> node.groups().add("further", three.members(3)));
        writeAndRead(nodes, "before");
        String leader = nodes.get(0).awaitLeader(ThreeNodes.PATIENCE);
        nodes.remove(Integer.parseInt(leader.substring(1)) - 1).close();
        writeAndRead(nodes, "after");
      }
    }

    private static void writeAndRead(List<KvNode> nodes, String value) {
      List<CompletableFuture<?>> puts = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        puts.add(nodes.get(i % nodes.size()).kv().putAsync(bytes("k" + i), bytes(value)));
      }
      puts.forEach(CompletableFuture::join);
      for (int i = 0; i < 300; i++) {
        assertThat(nodes.get((i + 1) % nodes.size()).kv().get(bytes("k" + i)))
            .isEqualTo(bytes(value));
      }
    }
  }
}
