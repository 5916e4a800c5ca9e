// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import java.nio.file.Path;

/** The code of docs/guide/tls.md. */
final class TlsGuide {

  private TlsGuide() {}

  // guide: start
  static KvNode start(Path dir, String id, String group, Path tls) {
    TlsOptions options =
        TlsOptions.pem(tls.resolve("cert.pem"), tls.resolve("key.pem"), tls.resolve("ca.pem"))
            .allowJoin("kv-1.example.com", "kv-2.example.com", "kv-3.example.com")
            .allowAdmin("ops.example.com");
    return KvNode.builder().dataDir(dir).peer(id).group(group).tls(options).start();
  }
  // guide ends
}
