// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.s3.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands for backups take a bucket as they take a folder. */
@Tag("slow")
class BucketCommandsTest {

  private static final String FOLDER = "s3://" + S3Server.BUCKET + "/orders";

  private static Run run(List<String> options, String... command) {
    Run run = Run.of(Stream.concat(Stream.of(command), options.stream()).toArray(String[]::new));
    assertThat(run.out() + run.err()).doesNotContain(S3Server.ACCESS_KEY, S3Server.SECRET_KEY);
    return run;
  }

  private static List<String> options(S3Server server, Object secretKeyFile) {
    return List.of(
        "--s3-endpoint=" + server.endpoint(),
        "--s3-region=" + S3Server.REGION,
        "--s3-access-key=" + S3Server.ACCESS_KEY,
        "--s3-secret-key-file=" + secretKeyFile);
  }

  @Test
  void aNodeIsBackedUpCheckedPrunedAndRestored(@TempDir Path dir, @TempDir Path ofServer)
      throws IOException {
    try (S3Server server = S3Server.start(ofServer)) {
      List<String> s3 =
          options(
              server,
              Files.writeString(dir.resolve("key"), "\uFEFF" + S3Server.SECRET_KEY + "\r\n"));
      assertThat(run(s3, "check", FOLDER).err()).contains("there is no backup in " + FOLDER);
      try (KvNode node = KvNode.open(dir.resolve("data"))) {
        node.awaitLeader(Duration.ofSeconds(30));
        String at = "--at=" + Objects.requireNonNull(node.members().get("n1")).address();
        for (String value : List.of("one", "two")) {
          assertThat(Run.of("put", at, "k", value).code()).isZero();
          Run backup = run(s3, "backup", at, FOLDER);
          assertThat(backup.out()).as(backup.err()).startsWith(FOLDER + "/first/checkpoint-");
        }
        assertThat(Run.of("delete", at, "k").code()).isZero();
        Run undo = run(s3, "undo", at, "--prefix=k", "--backups", FOLDER, "--yes");
        assertThat(Run.of("get", at, "k").out().strip()).as(undo.err()).isEqualTo("two");
      }
      List<String> recover = Stream.concat(s3.stream(), Stream.of("--yes")).toList();
      Run compared = run(recover, "recover", dir + "/data", "--backups", FOLDER);
      assertThat(compared.out()).as(compared.err()).contains(FOLDER + "/first are not newer");
      assertThat(run(s3, "backups", "list", FOLDER).out()).hasLineCount(2);
      assertThat(run(s3, "backups", "prune", "--keep=1", FOLDER).out())
          .contains("1 deleted, 1 kept");
      assertThat(run(s3, "check", FOLDER).out())
          .contains("sound, 1 keys", FOLDER + ": restores 20");
      String copy = dir.resolve("copy").toString();
      assertThat(run(s3, "restore", FOLDER, copy).code()).isZero();
      assertThat(Run.of("get", "--dir", copy, "k").out().strip()).isEqualTo("two");

      assertThat(run(s3, "check", "--s3-ca=missing.pem", FOLDER).err()).contains("does not exist");
      assertThat(run(s3, "check", "--s3-encryption-key=a b", FOLDER).err()).contains("KMS key");

      Run refused =
          run(options(server, Files.writeString(dir.resolve("key"), "wrong")), "check", FOLDER);
      assertThat(refused.code()).isEqualTo(2);
      assertThat(refused.err()).contains("403");
      assertThat(run(options(server, S3Server.SECRET_KEY), "check", FOLDER).code()).isEqualTo(2);
      assertThat(run(s3, "check", copy).err()).contains("--s3-*");
    }
  }
}
