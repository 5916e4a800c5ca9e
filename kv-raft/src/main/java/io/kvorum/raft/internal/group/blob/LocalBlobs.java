// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.fsm.wire.Blob;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The blobs that this process keeps. Thread-safe. */
public interface LocalBlobs {

  /** For a client, which has no directory: it reads each blob from a node, and keeps none. */
  LocalBlobs NONE =
      new LocalBlobs() {
        @Override
        public boolean has(Blob blob) {
          return false;
        }

        @Override
        public byte @Nullable [] read(Blob blob) {
          return null;
        }

        @Override
        public void store(Blob blob, ByteBuffer content) {
          // A client never counts towards a quorum.
        }
      };

  boolean has(Blob blob);

  byte @Nullable [] read(Blob blob);

  void store(Blob blob, ByteBuffer content);

  /** The error after which no blob can be stored until a restart. */
  default Optional<IOException> failure() {
    return Optional.empty();
  }
}
