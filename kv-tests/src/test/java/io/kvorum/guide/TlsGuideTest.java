// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page about TLS shows, done. */
class TlsGuideTest {

  @TempDir Path folder;

  @Test
  void aReplicaStartsWithItsCertificate() throws Exception {
    X509Bundle certificate =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=n1")
            .addSanIpAddress("127.0.0.1")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Files.writeString(folder.resolve("cert.pem"), certificate.getCertificatePEM());
    Files.writeString(folder.resolve("key.pem"), certificate.getPrivateKeyPEM());
    Files.writeString(folder.resolve("ca.pem"), certificate.getCertificatePEM());
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    Path data = folder.resolve("data");
    KvNode.builder().dataDir(data).peer("n1", address).init(); // one node is enough here
    try (KvNode node = TlsGuide.settings(data, address, folder).peer("n1", address).start()) {
      byte[] key = "k".getBytes(UTF_8);
      var _ = node.kv().put(key, key);
      assertThat(node.kv().get(key)).isEqualTo(key);
      assertThat(node.statistics().certificateEnd()).isPresent();
    }
  }
}
