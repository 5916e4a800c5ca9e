// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.raft.KvNode;
import java.nio.file.Path;

/** The code of docs/guide/cluster.md. */
final class ClusterGuide {

  private ClusterGuide() {}

  // guide: settings
  /** The same for every node, at every start. Add tls(...), and call start(). */
  static KvNode.Builder settings(Path dir, String seeds) {
    return KvNode.builder().dataDir(dir).seeds(seeds).replicas(3);
  }
  // guide ends
}
