// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An undo and an import write past the register of owners, and their maps work afterwards. */
@Timeout(120)
final class RefilledMapsTest {

  @TempDir Path folder;
  private KvNode node;
  private String at = "";

  @BeforeEach
  void start() {
    node = KvNode.builder().dataDir(folder.resolve("data")).start();
    node.awaitLeader(Duration.ofSeconds(30));
    at = "--at=" + Objects.requireNonNull(node.members().get("n1")).address();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private KvMap<String, String> map(String prefix) {
    return node.kv().map(prefix, Codec.utf8(), Codec.utf8());
  }

  private static void run(String... words) {
    Run run = Run.of(words);
    assertThat(run.code()).as(run.err()).isZero();
  }

  private void undo(String prefix, long from, long until) {
    run("undo", at, "--prefix=" + prefix, "--timestamp=" + from, "--until=" + until, "--yes");
  }

  private static void assertRefused(ThrowingCallable call, String prefix) {
    assertThatThrownBy(call)
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining('"' + prefix + '"');
  }

  @Test
  void anUndoGivesAMapItsKeysBack() {
    long before = map("mail/bounces/").put("ann", "kept").timestamp();
    undo("mail/", before, map("mail/bounces/").clear().timestamp());

    assertRefused(map("mail/")::clear, "mail/bounces/");
    assertThat(map("mail/bounces/").asMap()).isEqualTo(Map.of("ann", "kept"));
  }

  @Test
  void anUndoAroundAMapThatTookThePlaceLetsBothGoOn() {
    long before = map("mail/").put("ann", "old").timestamp();
    long cleared = map("mail/").clear().timestamp();
    map("mail/bounces/").put("bob", "new");
    undo("mail/", before, cleared);

    map("mail/").put("cy", "");
    map("mail/bounces/").put("di", "");
    assertThat(map("mail/").get("ann")).isEqualTo("old");
    assertRefused(map("mail/")::clear, "mail/bounces/");
  }

  @Test
  void importedMapsGoOnAndAreProtectedFromTheirNextWrite() throws IOException {
    Path file = folder.resolve("maps.csv");
    Files.writeString(file, "key,value\nmail/ann,1\nmail/bounces/bob,2\nusers/ann,3\n");
    run("import", at, file.toString());

    assertThat(map("users/").asMap()).isEqualTo(Map.of("ann", "3"));
    map("users/").put("bob", "");
    assertRefused(() -> map("users/old/").put("ann", ""), "users/");
    map("mail/").put("cy", "");
    map("mail/bounces/").put("di", "");
    assertRefused(map("mail/")::clear, "mail/bounces/");
  }
}
