// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreFailedException;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A directory of this host for a copy of a store, which is deleted at the close. */
public record Scratch(Path directory) implements AutoCloseable {

  /** A new directory among the temporary files. */
  public static Scratch temporary() throws IOException {
    return new Scratch(Files.createTempDirectory("kvorum-backup"));
  }

  @Override
  public void close() {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      throw new StoreFailedException(
          "could not delete " + directory + ": " + DiskError.reason(e), e);
    }
  }
}
