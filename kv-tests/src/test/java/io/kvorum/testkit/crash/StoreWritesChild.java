// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import io.kvorum.api.MvccStore;
import io.kvorum.api.SyncMode;
import io.kvorum.testkit.powerloss.Acknowledgements;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Plays {@link StoreWrite}s on one store for each mode: root, what is done {@link Wrong}, the
 * writes. For each store it acknowledges that it is open, then each write.
 */
final class StoreWritesChild {

  private StoreWritesChild() {}

  public static void main(String[] args) {
    List<StoreWrite> writes = Stream.of(args).skip(2).map(StoreWrite::parse).toList();
    try (Acknowledgements acks = Acknowledgements.open()) {
      for (SyncMode mode : SyncMode.values()) {
        Path directory = Path.of(args[0], mode.text());
        try (MvccStore store = StoreChild.open(directory, mode, Wrong.valueOf(args[1]))) {
          acks.record("open");
          for (int i = 0; i < writes.size(); i++) {
            writes.get(i).applyTo(store, i);
            acks.record("written");
          }
        }
      }
    }
  }
}
