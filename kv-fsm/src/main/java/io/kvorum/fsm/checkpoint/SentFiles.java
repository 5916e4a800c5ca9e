// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.internal.codec.Hashes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;

/**
 * Compares the bytes that are sent to a follower with the checkpoint's manifest. The follower does
 * that only when it has given up its own checkpoints and log. One thread at a time.
 */
public final class SentFiles {

  private final Checkpoint checkpoint;
  private final MessageDigest sha256 = Hashes.sha256();
  private int file;

  SentFiles(Checkpoint checkpoint) {
    this.checkpoint = checkpoint;
  }

  /**
   * Takes the next bytes of the files of {@link HeldCheckpoint#snapshot}, in their order.
   *
   * @throws IOException if these bytes end a damaged file, and must not be sent
   */
  public void verify(ByteBuffer bytes, boolean endsFile) throws IOException {
    List<CheckpointManifest.Entry> files = checkpoint.manifest().files();
    if (file < files.size()) { // the manifest follows them, and always has an MD5
      sha256.update(bytes);
      if (endsFile) {
        files.get(file++).check(checkpoint.dir(), sha256);
      }
    }
  }
}
