// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.StoreCorruptException;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file {@code DIVERGED} in the directory of a replica that has applied other entries than its
 * group. It holds the finding as text. While it exists, the directory is neither started nor
 * recovered: the replica would serve wrong data until it has compared again.
 */
public record DivergenceNote(Path directory) {

  public Path file() {
    return directory.resolve("DIVERGED");
  }

  public boolean exists() {
    return Files.exists(file());
  }

  /** Durable on return. */
  public void write(String finding) throws IOException {
    DurableFiles.replace(file(), (finding + "\n").getBytes(UTF_8));
  }

  /** Throws the {@link #failure} if the note exists. */
  public void checkAbsent() throws IOException {
    if (exists()) {
      throw failure(new String(Files.readAllBytes(file()), UTF_8).strip());
    }
  }

  /** The finding, with the operator's next step. */
  public StoreCorruptException failure(String finding) {
    return new StoreCorruptException(
        finding
            + ". This replica's files are kept. If the other replicas still accept writes, stop"
            + " this node, move "
            + directory
            + " away and restart the node to fetch a copy of their data. To recover the group"
            + " from this replica's data instead, first delete "
            + file(),
        null);
  }
}
