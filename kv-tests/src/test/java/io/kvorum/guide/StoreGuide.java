// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Cancellation;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The code of docs/guide/store.md. */
final class StoreGuide {

  /** An entry of a log that is the caller's own. */
  record Entry(LogPosition position, List<Mutation> changes, long ts) {}

  private StoreGuide() {}

  static List<byte @Nullable []> usual(Path dir, byte[] key, byte[] first, byte[] second) {
    byte[] now;
    byte[] then;
    // guide: usual
    try (MvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      store.put(key, first); // fsynced
      long before = store.lastCommitTs();
      store.put(key, second);

      now = store.get(key); // second
      then = store.getAt(key, before); // first
    }
    // guide ends
    return Arrays.asList(now, then);
  }

  static void replay(MvccStore store, List<Entry> log) {
    // guide: replay
    for (Entry entry : log) {
      if (entry.position().isAfter(store.appliedPosition())) {
        store.applyMutationsRaft(
            entry.position(), entry.changes(), List.of(), entry.ts(), entry.ts());
      }
    }
    // guide ends
  }

  static void keepOnlyThePresent(MvccStore store) {
    // guide: compact
    store.compact(store.lastCommitTs(), Cancellation.NEVER); // keeps no history
    // guide ends
  }

  static void copy(MvccStore store, Path file, MvccStore copy) throws IOException {
    // guide: snapshot
    try (MvccSnapshot snapshot = store.snapshot();
        OutputStream out = Files.newOutputStream(file)) {
      snapshot.writeTo(out);
    }
    try (InputStream in = Files.newInputStream(file)) {
      copy.restore(in);
    }
    // guide ends
  }

  static void keepOnThisNode(KvNode node, byte[] key, byte[] value) {
    // guide: local
    node.localStore().put(key, value);
    // guide ends
  }
}
