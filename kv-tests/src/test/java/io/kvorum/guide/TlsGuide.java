// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import java.nio.file.Path;

/** The code of docs/guide/security.md. */
final class TlsGuide {

  private TlsGuide() {}

  // guide: settings
  static KvNode.Builder settings(Path dir, String seeds, Path tls) {
    TlsOptions options =
        TlsOptions.pem(tls.resolve("cert.pem"), tls.resolve("key.pem"), tls.resolve("ca.pem"))
            .allowJoin("kv-1.example.com", "kv-2.example.com", "kv-3.example.com")
            .allowAdmin("ops.example.com");
    return KvNode.builder().dataDir(dir).seeds(seeds).replicas(3).tls(options);
  }
  // guide ends
}
