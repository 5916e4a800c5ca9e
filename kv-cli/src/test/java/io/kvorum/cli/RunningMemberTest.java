// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.KvNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands for keys and files, through a member that runs. */
@Timeout(120)
final class RunningMemberTest {

  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir Path folder;
  private KvNode node;
  private String at = "";

  @BeforeEach
  void start() {
    node =
        KvNode.builder()
            .dataDir(folder.resolve("data"))
            .storeOptions(StoreOptions.defaults().withMaxValueBytes(1_000))
            .start();
    node.awaitLeader(Duration.ofSeconds(30));
    at = "--at=" + Objects.requireNonNull(node.members().get("n1")).address();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void expiriesTravelAndLocksNever() throws IOException {
    Commit put = node.kv().put(bytes("brief"), bytes("1"), HOUR);
    long end = LogTime.millisOf(put.timestamp()) + HOUR.toMillis();
    put(bytes("lasting"), "2");
    try (Lease lease = Lease.open(node.kv(), HOUR);
        var _ = lease.lock("billing", HOUR)) {
      await().until(() -> node.featureLevel() >= 3);
      lease.register(node.kv().map("services/", Codec.utf8(), Codec.utf8()), "a", "up");
      assertThat(kv("export", "--without-expiries", file("plain.jsonl")).err())
          .contains("1 entries were left out, because keys below kvorum.lock/ are locks")
          .contains("1 entries were left out, because they are announced")
          .contains("exported 2 entries");
      for (String name : List.of("all.jsonl", "all.tsv")) {
        assertThat(kv("export", file(name)).err()).doesNotContain("expire");
      }
    }
    assertThat(Files.readString(folder.resolve("plain.jsonl")))
        .isEqualTo("{\"key\":\"brief\",\"value\":\"1\"}\n{\"key\":\"lasting\",\"value\":\"2\"}\n");
    assertThat(Files.readAllLines(folder.resolve("all.tsv")))
        .containsExactly(
            "\"key\"\tvalue\texpire_at",
            "\"brief\"\t\"1\"\t\"" + Instant.ofEpochMilli(end) + '"',
            "\"lasting\"\t\"2\"\t\"\"");
    for (String name : List.of("all.jsonl", "all.tsv")) {
      assertThat(kv("delete", "brief", "lasting").code()).isZero();
      assertThat(kv("import", file(name)).err().strip()).isEqualTo("kv: imported 2 entries");
      assertThat(expireAt("brief")).isEqualTo(LogTime.ofMillis(end));
      assertThat(expireAt("lasting")).isZero();
    }
  }

  @Test
  void anImportLeavesOutLocksAndExpiredEntries() throws IOException {
    put(bytes("over"), "stays");
    long nanoseconds = System.currentTimeMillis() * 1_000_000;
    Instant likeNanoseconds = Instant.ofEpochMilli(LogTime.millisOf(nanoseconds));
    Files.writeString(
        folder.resolve("old.csv"),
        "key,value,expire_at\nkvorum.lock/seat/a,1,\nover,2,2020-01-01T00:00Z\nfar,3,"
            + likeNanoseconds);
    assertThat(kv("import", file("old.csv")).err())
        .contains("line 2: left out", "1 entries were left out, because they have expired")
        .contains("imported 1 entries");
    assertThat(kv("scan").out().lines()).containsExactly("far\t3", "over\tstays");
    assertThat(expireAt("far")).isPositive();
  }

  @Test
  void theLimitOfTheMemberIsCheckedFirst() throws IOException {
    Files.writeString(
        folder.resolve("long.csv"),
        "key,value\n" + "a,1\n".repeat(5_000) + "b," + "x".repeat(1_001));
    Run run = kv("import", file("long.csv"));
    assertThat(run.code()).isEqualTo(2);
    assertThat(run.err()).contains("line 5002: the value has 1001 bytes; a value may have 1000");
    assertThat(kv("scan").out()).isEmpty();
  }

  @Test
  void base64IsGuardedInASpreadsheet() throws IOException {
    assertThat(kv("put", "--values=base64", "k", "+w==").code()).isZero();
    assertThat(kv("export", "--values=base64", file("all.csv")).code()).isZero();
    assertThat(Files.readAllLines(folder.resolve("all.csv"))).endsWith("\"k\",\"'+w==\",\"\"");
    assertThat(kv("delete", "k").code()).isZero();
    assertThat(kv("import", file("all.csv")).err().strip()).isEqualTo("kv: imported 1 entries");
    assertThat(node.kv().get(bytes("k"))).containsExactly(0xfb);
  }

  @Test
  void aKeyIsTypedAsItWasPrinted() {
    byte[] key = {'i', 'd', '/', (byte) 0x80, 0, '\\'};
    put(key, "1");
    String printed = kv("scan").out().split("\t", -1)[0];
    assertThat(kv("put", printed, "2").code()).isZero();
    assertThat(node.kv().get(key)).isEqualTo(bytes("2"));
    assertThat(kv("get", printed).out().strip()).isEqualTo("2");
    assertThat(kv("scan", "--prefix", "id/\\x80").err()).contains("--escaped");
    assertThat(kv("scan", "--escaped", "--prefix", "id/\\x80").out()).startsWith(printed);
    assertThat(kv("delete", printed).err()).contains("as the key that is printed so");
    assertThat(kv("scan").out()).isEmpty();
  }

  @Test
  void aBackslashStaysABackslashUnlessEscapesAreAskedFor() {
    assertThat(kv("put", "C:\\new", "a\\n").err()).contains("is taken as it stands");
    assertThat(node.kv().get(bytes("C:\\new"))).isEqualTo(bytes("a\\n"));
    assertThat(kv("get", "C:\\new").err()).isEmpty();
    assertThat(kv("put", "--escaped", "C:\\new", "a\\n").err()).isEmpty();
    assertThat(kv("delete", "C:\\new").err()).contains("is taken as it stands");
    assertThat(node.kv().get(bytes("C:\\new"))).isNull();
    assertThat(node.kv().get(bytes("C:\new"))).isEqualTo(bytes("a\n"));

    assertThat(kv("put", "--", "k", "-Verbose").code()).isZero();
    assertThat(kv("put", "n", "-5").code()).isZero();
    assertThat(kv("scan", "--from=k").out().lines()).containsExactly("k\t-Verbose", "n\t-5");
  }

  @Test
  @Tag("slow")
  @Tag("gate")
  void aLargeValueIsStreamedAndNothingElseIsSaid() throws Exception {
    String text = "\ud83d\ude00\u00fc.".repeat(400_000); // characters lie across the pieces
    var _ = node.kv().putStream(bytes("large"), new ByteArrayInputStream(bytes(text)));
    assertThat(kv("get", "large").out().equals(text + System.lineSeparator())).isTrue();
    String base64 = Base64.getEncoder().encodeToString(bytes(text));
    String json = "{\"key\":\"large\",\"value_base64\":\"" + base64 + "\"}";
    assertThat(kv("get", "--json", "large").out().strip().equals(json)).isTrue();
    Run raw = Run.alone(folder, "", "get", at, "--raw", "large");
    assertThat(raw.out().equals(text)).isTrue();
    assertThat(raw.err()).doesNotContain("INFO", "kv: ");

    node.close();
    Run stopped = Run.of("get", "--dir", file("data"), "large");
    assertThat(stopped.code()).isEqualTo(2);
    assertThat(stopped.err()).contains("only a running replica can read");
  }

  /** As a replica with TLS treats a caller without. */
  @Test
  void aConnectionThatIsClosedAtOnceSuggestsTls() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      Thread closer = new Thread(() -> closeAll(server));
      closer.start();
      String there = "--at=127.0.0.1:" + server.getLocalPort();
      assertThat(Run.of("get", there, "k").err()).contains("if it uses TLS, add --tls-cert");
      assertThat(Run.of("members", there).err()).contains("if it uses TLS, add --tls-cert");
    }
  }

  private static void closeAll(ServerSocket server) {
    while (!server.isClosed()) {
      try (Socket connection = server.accept()) {
        var _ = connection.getInputStream().read();
      } catch (IOException e) {
        // The test is over, or the caller has gone.
      }
    }
  }

  private Run kv(String command, String... arguments) {
    return Run.of(
        Stream.concat(Stream.of(command, at), Stream.of(arguments)).toArray(String[]::new));
  }

  private String file(String name) {
    return folder.resolve(name).toString();
  }

  private void put(byte[] key, String value) {
    var _ = node.kv().write(List.of(Mutation.put(key, bytes(value))));
  }

  private long expireAt(String key) {
    try (MvccCursor cursor = node.kv().openCursor(KeyRange.only(bytes(key)))) {
      assertThat(cursor.next()).as(key).isTrue();
      return cursor.expireAt();
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
