// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.fsm.checkpoint.CheckpointCheck;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Backs up a store that no replica runs on. */
final class StoppedStores {

  private StoppedStores() {}

  static Backup backUp(CheckpointableStore store, Path folder) throws IOException {
    Path scratch = Files.createTempDirectory(folder.getParent(), "checkpoint");
    Path checkpoints = Files.createDirectory(scratch.resolve("sm"));
    CheckpointExport.begin(store, checkpoints, Files.createDirectory(scratch.resolve("tmp")));
    Path checkpoint = CheckpointCheck.checkpoints(checkpoints).get(0);
    CheckpointExport.Source source =
        new CheckpointExport.Source() {
          @Override
          public byte[] manifest() throws IOException {
            return Files.readAllBytes(checkpoint.resolve("MANIFEST"));
          }

          @Override
          public InputStream open(String path) throws IOException {
            return Files.newInputStream(checkpoint.resolve(path));
          }

          @Override
          public void close() {}
        };
    return BackupWriter.write(source, folder, Cancellation.NEVER, Scheduler.SYSTEM);
  }
}
