// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.check.StoreCheck;
import io.kvorum.store.rocks.StoredRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Compares the blobs of a node that is not running with their names and with its stores. */
public final class BlobCheck {

  private static final int MAX_PROBLEMS = 100;

  private BlobCheck() {}

  /**
   * Reads every blob.
   *
   * @param directory of the blobs
   * @param stores of all groups of the node, none of which is open
   * @return as keys the number of blobs, as versions the number of blobs that no store refers to
   */
  public static StoreCheck.Report check(Path directory, List<Path> stores) throws IOException {
    Map<String, Blob> wanted = new LinkedHashMap<>();
    for (Path store : stores) {
      try (StoredRecords records = StoredRecords.open(store)) {
        records.forEachState(
            BlobReads.records(),
            (key, value) ->
                BlobReads.blob(key, value).ifPresent(blob -> wanted.put(blob.sha256(), blob)));
      }
    }
    List<String> problems = new ArrayList<>();
    long found = 0;
    long unused = 0;
    for (Path file : DurableFiles.list(directory)) {
      String name = String.valueOf(file.getFileName());
      if (Blob.isHash(name)) {
        found++;
        unused += wanted.remove(name) == null ? 1 : 0;
        byte[] content = Files.readAllBytes(file);
        if (content.length == 0 || !Blob.of(ByteBuffer.wrap(content)).sha256().equals(name)) {
          problems.add("blob " + name + " is damaged: its hash does not match its name");
        }
      }
    }
    for (String name : wanted.keySet()) {
      problems.add("blob " + name + " is missing; a running node fetches it from another replica");
    }
    return new StoreCheck.Report(
        found, unused, problems.subList(0, Math.min(problems.size(), MAX_PROBLEMS)));
  }
}
