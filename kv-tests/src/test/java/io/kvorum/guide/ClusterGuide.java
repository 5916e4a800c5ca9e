// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.raft.KvNode;
import java.nio.file.Path;

/** The code of docs/guide/cluster.md and docs/operating.md. */
final class ClusterGuide {

  private ClusterGuide() {}

  // guide: settings
  /** The same for every node, at every start. Add tls(...), and call start(). */
  static KvNode.Builder settings(Path dir, String seeds) {
    return KvNode.builder().dataDir(dir).seeds(seeds).replicas(3);
  }

  // guide ends

  // guide: shutdown
  /** Pass this thread to Runtime.getRuntime().addShutdownHook. */
  static Thread shutdownHook(Runnable stopService, KvNode node) {
    return new Thread(() -> {
      stopService.run(); // first your server, workers, feeds, mirrors and lease
      node.close();
    });
  }
  // guide ends
}
