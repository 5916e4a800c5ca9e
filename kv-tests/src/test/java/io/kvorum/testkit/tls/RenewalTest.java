// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.net.tls.Tls;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.tls.TestAuthority.TlsFiles;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Certificates and authorities change while a group works. */
@Timeout(300)
@Tag("slow")
class RenewalTest {

  private static final int RENEWALS = 10;

  @TempDir Path folder;

  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicInteger calls = new AtomicInteger();

  @Test
  void noCallFailsWhileCertificatesAreRenewed() throws Exception {
    TestAuthority authority = new TestAuthority("0");
    TlsFiles files = authority.files(folder.resolve("tls"), authority.certify("127.0.0.1"));
    TlsOptions options = files.options();
    try (LocalCluster cluster = LocalCluster.start(folder, 3, builder -> builder.tls(options))) {
      cluster.awaitLeader();
      List<CompletableFuture<Void>> writers = new ArrayList<>();
      for (KvNode node : cluster.running()) {
        writers.add(CompletableFuture.runAsync(() -> write(node)));
      }
      for (int i = 1; i <= RENEWALS; i++) {
        // The next authority is believed beside the last one, until all have its certificates.
        TestAuthority next = i % 3 == 0 ? new TestAuthority("" + i) : authority;
        TlsFiles.write(files.authorities(), authority.pem() + next.pem());
        Instant end = Instant.now().plus(100 + i, ChronoUnit.DAYS).plusSeconds(60);
        X509Bundle renewed = next.certify(b -> b.notAfter(end), "127.0.0.1");
        files.write(renewed, authority.pem() + next.pem());
        files.write(renewed, next.pem());
        authority = next;

        assertThat(options.daysUntilExpiry()).isEqualTo(100 + i);
        Handshake handshake = new Handshake(authority, renewed);
        for (String id : cluster.ids()) {
          assertThat(handshake.with(cluster.address(id)).getSerialNumber())
              .isEqualTo(renewed.getCertificate().getSerialNumber());
        }
        awaitCalls(30);
      }
      ended.set(true);
      for (CompletableFuture<Void> writer : writers) {
        writer.join(); // fails with the first call that has failed
      }
      KvNode node = cluster.running().get(0);
      assertThat(node.statistics().certificateEnd())
          .hasValueSatisfying(expiry ->
              assertThat(Duration.between(Instant.now(), expiry).toDays())
                  .isEqualTo(100 + RENEWALS));
      // All connections made anew.
      cluster.restart(cluster.awaitFollower().id()).kv().put(bytes("after"), bytes("all"));
    }
  }

  @Test
  void aCertificateFromAClockAheadComesIntoForceOnceItIsValid() {
    TestAuthority authority = new TestAuthority("ours");
    TlsFiles files = authority.files(folder, authority.certify("kv-1"));
    TlsOptions options = files.options();
    Instant begin = Instant.now().plusSeconds(3);
    files.write(
        authority.certify(
            b -> b.notBefore(begin).notAfter(begin.plus(Duration.ofDays(200))), "kv-1"),
        authority.pem());

    await().atMost(Duration.ofSeconds(60)).until(() -> options.daysUntilExpiry() > 100);
  }

  @Test
  void aCertificateForAnotherHostWaitsUntilTheReplicaIsClosed() {
    TestAuthority authority = new TestAuthority("ours");
    TlsFiles files = authority.files(folder.resolve("tls"), authority.certify("127.0.0.1"));
    TlsOptions options = files.options();
    Tls tls = options.transport().tls();
    try (LocalCluster _ = LocalCluster.start(folder, 1, builder -> builder.tls(options))) {
      files.write(authority.certify("kv-2"), authority.pem());
      assertThat(tls.flaw("127.0.0.1")).isEmpty();
    }
    assertThat(tls.flaw("kv-2")).isEmpty();
  }

  private void write(KvNode node) {
    for (int i = 0; !ended.get(); i++) {
      byte[] key = bytes(node.id() + i % 100);
      node.kv().put(key, bytes("" + i));
      assertThat(node.kv().get(key)).isEqualTo(bytes("" + i));
      calls.incrementAndGet();
    }
  }

  private void awaitCalls(int more) {
    int enough = calls.get() + more;
    await().atMost(Duration.ofSeconds(30)).until(() -> calls.get() >= enough);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
