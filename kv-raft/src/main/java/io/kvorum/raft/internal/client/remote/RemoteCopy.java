// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.fsm.checkpoint.CheckpointExport;
import java.io.InputStream;

/** A checkpoint of a replica elsewhere. */
final class RemoteCopy implements CheckpointExport.Source {

  /** A file of a few bytes that each checkpoint has. */
  private static final String SMALL_FILE = "store/CURRENT";

  private final RemoteReplica replica;
  private final long number;
  private final byte[] manifest;
  private final Runnable release;

  RemoteCopy(RemoteReplica replica, long number, byte[] manifest) {
    this.replica = replica;
    this.number = number;
    this.manifest = manifest;
    this.release = replica.keepOpen(number, () -> RemoteReplica.part(number, SMALL_FILE, 0));
  }

  @Override
  public byte[] manifest() {
    return manifest;
  }

  @Override
  public InputStream open(String path) {
    return new PagedStream(
        offset -> replica.ask(RemoteReplica.part(number, path, offset)).getContent(), () -> {});
  }

  @Override
  public void close() {
    release.run();
  }
}
