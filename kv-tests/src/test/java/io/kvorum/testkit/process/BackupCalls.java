// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.backup.BackupFolder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Keeps, restores and recovers with the calls that 0.2 has. The arguments are a folder and steps,
 * each of which prints a line "STEP: RESULT".
 */
public final class BackupCalls {

  static final byte[] KEY = "key".getBytes(UTF_8);

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private BackupCalls() {}

  public static void main(String[] arguments) throws ReflectiveOperationException {
    Path folder = Path.of(arguments[0]);
    for (String step : List.of(arguments).subList(1, arguments.length)) {
      System.out.println(step + ": " + take(folder, step.split(" ", -1)));
    }
  }

  private static String take(Path folder, String[] words) throws ReflectiveOperationException {
    Path dir = folder.resolve(words[1]);
    switch (words[0]) {
      case "keep" -> {
        return "" + keep(builder(dir), folder.resolve("backups"), words[2]);
      }
      case "restore" -> {
        return ""
            + builder(dir).restore(folder.resolve(words[2]), Long.parseLong(words[3])).timestamp();
      }
      case "recover" -> {
        try (Recovery recovery = Recovery.open(dir)) {
          recovery.begin(words[2], "127.0.0.1:7101");
          return "done";
        }
      }
      case "read" -> {
        return read(builder(dir));
      }
      case "past" -> {
        try (KvNode node = builder(dir).start()) {
          byte[] unused = node.kv().get(KEY, ReadOptions.at(Long.parseLong(words[2])));
          return "answered";
        } catch (ReadTimestampCompactedException e) {
          return "refused";
        }
      }
      case "check" -> { // what kv check of 0.2 calls
        Object unused = BackupFolder.class.getMethod("checkCommits", Path.class).invoke(null, dir);
        return "sound";
      }
      default -> throw new InvalidArgumentException("unknown step " + words[0]);
    }
  }

  static KvNode.Builder builder(Path dir) {
    return KvNode.builder().dataDir(dir).requestTimeout(PATIENCE);
  }

  /** Writes a value while commits are kept, and returns its timestamp. */
  static long keep(KvNode.Builder builder, Path backups, String value) {
    try (KvNode node = builder.start()) {
      await().atMost(PATIENCE).until(() -> node.featureLevel() >= 2);
      try (var kept = node.keepBackups(backups, Duration.ofDays(1))) {
        await().atMost(PATIENCE).until(() -> kept.reached().index() >= 0);
        Commit commit = node.kv().put(KEY, value.getBytes(UTF_8));
        await().atMost(PATIENCE).until(() -> kept.reached().index() >= commit.position().index());
        return commit.timestamp();
      }
    }
  }

  static String read(KvNode.Builder builder) {
    try (KvNode node = builder.start()) {
      return new String(Objects.requireNonNull(node.kv().get(KEY)), UTF_8);
    }
  }
}
