// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.backup.LogSource;
import io.kvorum.raft.internal.cluster.services.ReplicaAdmin;
import java.io.IOException;
import java.io.OutputStream;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Writes one replica into one file, as releases up to 0.11 did. The simulation has no folders of
 * backups. No large value may be written meanwhile.
 */
public final class BackupStreams {

  private BackupStreams() {}

  public static void write(KvNode node, OutputStream out) throws IOException {
    write(node.first(), out);
  }

  public static void write(KvGroup group, OutputStream out) throws IOException {
    CheckpointableStore store = group.replica().state().store();
    Set<Blob> wanted = new LinkedHashSet<>();
    long _ = BlobReads.visit(store, wanted::add);
    if (!wanted.isEmpty()) {
      LogSource source = ReplicaAdmin.of(group.hosted()).backups();
      out.write("KVPARTS1".getBytes(US_ASCII));
      for (Blob blob : wanted) {
        byte[] content = source.open(blob).readAllBytes();
        if (content.length > 0) {
          out.write(1);
          out.write(blob.encode());
          out.write(content);
        }
      }
      out.write(0);
    }
    try (MvccSnapshot snapshot = store.snapshot()) {
      snapshot.writeTo(out);
    }
  }
}
