// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.GeneratedValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv undo} from backups, over groups, and over TLS. */
@Tag("slow")
@Timeout(300)
final class UndoFromBackupsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final GeneratedValue LARGE = new GeneratedValue(1, 5 << 20);

  @TempDir Path folder;
  private final String address = "127.0.0.1:" + FreePorts.choose(1).get(0);

  @Test
  void aMomentBeyondTheRetentionComesFromTheBackups() throws IOException {
    Path backups = folder.resolve("backups");
    Path temp = Files.createDirectory(folder.resolve("temp"));
    try (KvNode node = start(builder().retention(Duration.ofSeconds(1)), 4);
        LogArchiver kept = Archivers.ofFirstGroup(node, backups, Duration.ofDays(1))) {
      ReplicatedKv kv = node.kv();
      await().atMost(PATIENCE).until(() -> kept.reached().index() >= 0);
      kv.put(bytes("m/ttl"), bytes("t"), Duration.ofHours(1));
      kv.putStream(bytes("m/large"), LARGE.stream());
      var expiry = kv.expiryOf(bytes("m/ttl"));
      Commit clear;
      try (Lease lease = Lease.open(kv, PATIENCE)) {
        lease.register(kv.map("m/", Codec.utf8(), Codec.utf8()), "announced", "here");
        clear = kv.deletePrefix(bytes("m/"));
      }
      await().atMost(PATIENCE).until(() -> !clear.position().isAfter(kept.reached()));
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThatThrownBy(
                      () -> kv.get(bytes("m/ttl"), ReadOptions.at(clear.timestamp() - 1)))
                  .isInstanceOf(ReadTimestampCompactedException.class));
      List<String> undo =
          List.of(
              "undo",
              "--at=" + address,
              "--prefix=m/",
              "--yes",
              "--temp-dir=" + temp,
              "--timestamp=" + (clear.timestamp() - 1),
              "--until=" + clear.timestamp());

      assertThat(Run.of(words(undo)).err())
          .contains("no longer in the cluster's history", "--backups");
      Run run = Run.of(words(undo, "--backups=" + backups));

      assertThat(run.out()).as(run.err()).contains("left out    m/announced", "Done: 2 keys");
      assertThat(run.err()).doesNotContain("another cluster", "the backups end");
      assertThat(kv.expiryOf(bytes("m/ttl"))).isPresent().isEqualTo(expiry);
      assertLarge(kv, "m/large");
      assertThat(temp).isEmptyDirectory();
    }
  }

  @Test
  void aNodeThatHasCopiedItsDataBringsNoEndedAnnouncementBack() {
    Path backups = folder.resolve("backups");
    String later = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (KvNode old = start(builder().checkpointBytes(1 << 20), 4)) {
      KvMap<String, String> shop = old.kv().map("m/", Codec.utf8(), Codec.utf8());
      long moment;
      try (Lease lease = Lease.open(old.kv(), PATIENCE)) {
        lease.register(shop, "instance", "host-b");
        shop.put("currency", "EUR");
        moment = old.backup(backups).last().timestamp();
      }
      shop.remove("currency");
      long mistake = old.appliedPosition().index();
      await()
          .atMost(PATIENCE)
          .until(() -> {
            old.kv().put(bytes("filler"), new byte[512 << 10]);
            old.checkpoint(PATIENCE);
            return old.logBacklog().firstIndex() > mistake;
          });

      try (KvNode added = builder().dataDir(folder.resolve("added")).peer("n2", later).start()) {
        await().atMost(PATIENCE).until(() -> added.ready().isYes());
        List<String> undo = List.of("undo", "--at=" + later, "--prefix=m/", "--yes");
        Run refused = Run.of(words(undo, "--timestamp=" + moment));
        assertThat(refused.code()).isNotZero();
        assertThat(refused.err()).contains("ended with a lease", "--backups");
        assertThat(shop.asMap()).isEmpty();
        String file = folder.resolve("export.jsonl").toString();
        assertThat(Run.of("export", file, "--at=" + later, "--timestamp=" + moment).err())
            .contains("ended with a lease");

        assertThat(Run.of(words(undo, "--timestamp=" + moment, "--backups=" + backups)).code())
            .isZero();
        assertThat(shop.asMap()).containsOnlyKeys("currency");

        long sinceTheCopy = old.kv().readTimestamp();
        shop.remove("currency");
        assertThat(Run.of(words(undo, "--timestamp=" + sinceTheCopy)).code()).isZero();
        assertThat(shop.asMap()).containsOnlyKeys("currency");
      }
    }
  }

  @Test
  void theMomentIsHeldWhileTheCommandRunsAndTheStatusSaysSo() throws IOException {
    Duration retention = Duration.ofSeconds(10);
    try (KvNode node = builder().retention(retention).start()) {
      ReplicatedKv kv = node.kv();
      assertThat(Run.of("status", "--at", address).out()).contains("oldest_snapshot: none");
      kv.putStream(bytes("m/large"), LARGE.stream());
      long before = kv.delete(bytes("m/large")).timestamp() - 1;
      Runnable hesitation =
          () -> {
            await()
                .during(retention.plusSeconds(5))
                .atMost(PATIENCE)
                .until(() -> kv.put(bytes("other"), bytes("1")) != null);
            assertThat(kv.exists(bytes("m/large"), ReadOptions.at(before))).isTrue();
            assertThat(Run.of("status", "--at", address).out())
                .containsPattern("oldest_snapshot: of 20.*, open for \\d+ s on .+");
          };

      Run run =
          Run.answering(
              "yes\n",
              hesitation,
              "undo",
              "--at=" + address,
              "--prefix=m/",
              "--timestamp=" + before);

      assertThat(run.code()).as(run.err()).isZero();
      assertLarge(kv, "m/large");
    }
  }

  @Test
  void anAnnouncementWhoseLeaseHasEndedIsNeitherExportedNorBroughtBack() throws Exception {
    String moment;
    try (KvNode node = builder().start()) {
      var live = node.kv().map("m/", Codec.utf8(), Codec.utf8());
      try (Lease lease = Lease.open(node.kv(), PATIENCE)) {
        lease.register(live, "stopped", "host-b");
        live.put("plain", "EUR");
        moment = "--timestamp=" + node.kv().readTimestamp();
      }
      live.remove("plain");
    }
    try (KvNode node = builder().start()) {
      Path file = folder.resolve("past.jsonl");
      Run export = Run.of("export", "--at=" + address, "--prefix=m/", moment, file.toString());
      Run undo = Run.of("undo", "--at=" + address, "--prefix=m/", moment, "--yes");

      assertThat(file).as(export.err()).content(UTF_8).contains("EUR").doesNotContain("host-b");
      assertThat(undo.out()).as(undo.err()).contains("left out    m/stopped");
      assertThat(node.kv().map("m/", Codec.utf8(), Codec.utf8()).keys().stream())
          .containsExactly("plain");
    }
  }

  @Test
  void aPrefixOverGroupsComesBackOverTls() throws Exception {
    Path certificate = folder.resolve("cert.pem");
    Path key = folder.resolve("key.pem");
    certify(certificate, key, "IP:127.0.0.1");
    List<String> reach =
        List.of(
            "--at=" + address,
            "--tls-cert=" + certificate,
            "--tls-key=" + key,
            "--tls-ca=" + certificate);
    List<String> undo = List.of(words(List.of("undo", "--prefix=m/", "--yes"), words(reach)));
    Path backups = folder.resolve("backups");
    try (KvNode node =
            start(
                builder().tls(TlsOptions.pem(certificate, key, certificate).allowJoin("127.0.0.1")),
                4);
        AuditLines audit = new AuditLines()) {
      ReplicatedKv kv = node.kv();
      List.of("m/", "m/a", "m/b", "m/c").forEach(name -> kv.put(bytes(name), bytes(name)));
      kv.putStream(bytes("m/b-large"), LARGE.stream());
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.cluster().createGroup("second", PATIENCE);
      node.cluster().createGroup("apart", PATIENCE);
      node.groups().move(KeyRange.prefix(bytes("m/b")), "second", PATIENCE);
      node.backup(backups);
      kv.put(bytes("m/b-late"), bytes("between two restore points"));
      var whole = kv.scan(KeyRange.all(), 100);
      try (KvorumClient client =
          KvorumClient.builder()
              .seeds(address)
              .requestTimeout(PATIENCE)
              .tls(TlsOptions.pem(certificate, key, certificate))
              .start()) {
        client.kv().deletePrefixAsync(bytes("m/")).join();
      }
      assertThat(audit.of("delete-prefix"))
          .singleElement()
          .asString()
          .contains("aPrefixOverGroupsComesBack", "certificate=127.0.0.1");
      String[] span = audit.undoOptions("delete-prefix");
      assertThat(span).as("other writes may lie between its commits").hasSize(1);
      node.backup(backups);

      for (List<String> source : List.of(List.<String>of(), List.of("--backups=" + backups))) {
        Run run = Run.of(words(undo, words(source, span)));
        assertThat(run.out()).as(run.err()).contains("Done: 6 keys");
        assertThat(kv.scan(KeyRange.all(), 100)).isEqualTo(whole);
        assertLarge(kv, "m/b-large");
        kv.deletePrefix(bytes("m/"));
      }

      List<String> export = List.of(words(List.of("export"), words(reach)));
      assertThat(Run.of(words(export, folder + "/all")).err())
          .contains("[apart] have no routes and are not read");
      assertThat(Run.of(words(export, "--group=second", folder + "/part")).err())
          .contains("other groups hold");
    }
    assertThat(
            Run.of("export", "--dir=" + folder.resolve("node"), "--prefix=x", folder + "/dir")
                .err())
        .contains("[apart] have no routes");
  }

  @Test
  void anImportOverGroupsIsRevertedFromTheHistoryAndFromBackups() throws IOException {
    Path backups = folder.resolve("backups");
    Path file = Files.writeString(folder.resolve("bad.csv"), "key,value\nm/a,x\nm/b,x\nm/b2,x\n");
    try (KvNode node = start(builder(), 4)) {
      ReplicatedKv kv = node.kv();
      kv.put(bytes("m/a"), bytes("a"), Duration.ofHours(1));
      kv.put(bytes("m/b"), bytes("b"));
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.cluster().createGroup("second", PATIENCE);
      node.groups().move(KeyRange.prefix(bytes("m/b")), "second", PATIENCE);
      var whole = kv.scan(KeyRange.all(), 100);
      var expiry = kv.expiryOf(bytes("m/a"));

      for (List<String> source : List.of(List.<String>of(), List.of("--backups=" + backups))) {
        Run imported = Run.of("import", "--at=" + address, file.toString());
        node.backup(backups);
        Run run = Run.pasted(imported.err(), "undo", words(source, "--yes"));

        assertThat(run.out()).as(run.err()).contains("Done: 3 keys");
        assertThat(kv.scan(KeyRange.all(), 100)).isEqualTo(whole);
        assertThat(kv.expiryOf(bytes("m/a"))).isEqualTo(expiry);
      }
    }
  }

  @Test
  void backupsThatEndBeforeTheMomentRevertNoEarlierWrite() {
    try (KvNode node = start(builder(), 4)) {
      Path old = folder.resolve("backups");
      node.backup(old);
      node.kv().put(bytes("m/good"), bytes("after the backup"));
      long bad = node.kv().put(bytes("m/bad"), bytes("x")).timestamp();

      Run run =
          Run.of(
              words(
                  List.of("undo", "--at=" + address, "--prefix=m/", "--yes", "--backups=" + old),
                  "--timestamp=" + (bad - 1),
                  "--until=" + bad));

      assertThat(node.kv().exists(bytes("m/good"))).isTrue();
      assertThat(run.code()).isEqualTo(2);
      assertThat(run.err()).contains("leave out --until");
    }
  }

  static void certify(Path certificate, Path key, String host) throws InterruptedException {
    String words =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN="
            + host
            + " -addext subjectAltName="
            + host;
    try {
      Process openssl =
          new ProcessBuilder(
                  words(
                      List.of(words.split(" ", -1)),
                      "-keyout",
                      key.toString(),
                      "-out",
                      certificate.toString()))
              .start();
      assertThat(openssl.waitFor()).isZero();
    } catch (IOException e) {
      assumeTrue(false, "openssl is not installed");
    }
  }

  private KvNode.Builder builder() {
    return KvNode.builder()
        .dataDir(folder.resolve("node"))
        .peer("n1", address)
        .seeds(address)
        .replicas(1)
        .requestTimeout(PATIENCE);
  }

  private static KvNode start(KvNode.Builder builder, int level) {
    KvNode node = builder.start();
    await().atMost(PATIENCE).until(() -> node.featureLevel() >= level);
    return node;
  }

  private static void assertLarge(ReplicatedKv kv, String key) throws IOException {
    try (LargeValue value = Objects.requireNonNull(kv.openStream(bytes(key)))) {
      LARGE.check(value);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String[] words(List<String> first, String... rest) {
    return Stream.concat(first.stream(), Stream.of(rest)).toArray(String[]::new);
  }
}
