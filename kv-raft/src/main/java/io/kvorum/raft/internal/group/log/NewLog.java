// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.log;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;

/** Lays out the Raft directory of a restored or recovered replica, as Ratis expects it. */
public final class NewLog {

  private NewLog() {}

  /**
   * Writes a term and a checkpoint of the store, and no entry. The caller fsyncs the directories.
   */
  public static void begin(Path group, CheckpointableStore store) throws IOException {
    // Ratis looks its classes up with the context class loader of its first caller, for good.
    try (Daemons.LoaderScope loader = Daemons.use(Daemons.callersLoader(NewLog.class));
        RaftStorage storage =
            RaftStorage.newBuilder()
                .setDirectory(group.toFile())
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setLogCorruptionPolicy(CorruptionPolicy.getDefault())
                .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                .build()) {
      storage.initialize();
      // No replica of the old group has been in this term, so its log cannot pass for the new
      // group's log.
      long above = store.appliedPosition().term() + 1;
      storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(above, null));
      CheckpointExport.begin(
          store,
          storage.getStorageDir().getStateMachineDir().toPath(),
          storage.getStorageDir().getTmpDir().toPath());
    }
  }
}
